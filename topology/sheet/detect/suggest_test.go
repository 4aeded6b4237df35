package detect

import (
	"testing"

	"weir/topology/sheet/join"
)

func TestAFieldWithoutItsObjectIsProposed(t *testing.T) {
	if got := suggestField("device_id", join.Fields()); got != "; did you mean client.device_id?" {
		t.Error(got)
	}
}
