package push

import (
	"slices"
	"testing"

	"weir/topology/lists"
)

func TestEveryTargetSeesAListChange(t *testing.T) {
	stored := new(lists.Table)
	source := FromTables(nil, nil, stored).(*tables)
	first, _ := source.listFeed()
	second, stop := source.listFeed()
	stored.Put(lists.Entry{List: "block", Entity: "card:a"})
	stop()
	stored.Put(lists.Entry{List: "block", Entity: "card:b"})
	if got, _ := first.Take(); len(got) != 2 {
		t.Errorf("the first target got %q", got)
	}
	if got, _ := second.Take(); !slices.Equal(got, []string{"card:a"}) {
		t.Errorf("the second target got %q", got)
	}
}
