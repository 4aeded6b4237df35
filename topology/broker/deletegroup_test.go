package broker

import (
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestDeletedGroupStaysDeletedAfterACrash(t *testing.T) {
	c := onEmbedded(t)
	offsetsAfterCrash := func() int {
		c.crash()
		return len(must(c.adm.FetchOffsets(c.ctx, c.name))(t)[c.name])
	}
	var offsets kadm.Offsets
	offsets.AddOffset(c.name, 0, 5, -1)
	offsets.AddOffset(c.name, 1, 7, -1)
	if err := c.adm.CommitAllOffsets(c.ctx, c.name, offsets); err != nil {
		t.Fatal(err)
	}
	c.expect("join", c.member("a").join()(), nil)
	if _, err := c.adm.DeleteGroup(c.ctx, c.name); !errors.Is(err, kerr.NonEmptyGroup) {
		t.Fatalf("deleting a group with a member: %v", err)
	}
	if n := offsetsAfterCrash(); n != 2 {
		t.Fatalf("%d of 2 offsets are left after a refused deletion", n)
	}
	must(c.adm.DeleteGroup(c.ctx, c.name))(t)
	if n := offsetsAfterCrash(); n != 0 {
		t.Errorf("%d offsets of the deleted group are back", n)
	}
}
