package outputs

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"weir/internal/domain/table"
)

var twoStamps = []stamp{{Output: 1, Topic: 2, Hash: 3, Revision: 4}, {Output: 5, IsUnsent: true}}

func TestStampsAreADeclaredFieldOfBothRows(t *testing.T) {
	type row interface {
		proto.Message
		MarshalVT() ([]byte, error)
		UnmarshalVT([]byte) error
	}
	for _, r := range []row{&table.Order{Country: "DE"}, &table.Cell{Count: 7}} {
		body, _ := r.MarshalVT()
		if err := r.UnmarshalVT(withStamps(body, twoStamps)); err != nil || len(r.ProtoReflect().GetUnknown()) > 0 {
			t.Fatalf("%T has unknown fields: %v, %v", r, r, err)
		}

		stored, _ := r.MarshalVT()
		if rest, stamps := cutStamps(stored); !bytes.Equal(rest, body) || !slices.Equal(stamps, twoStamps) {
			t.Errorf("%T came back as %x with %v", r, rest, stamps)
		}
	}
}

func TestAReusedOrderLeavesStoredStampsAlone(t *testing.T) {
	stored := withStamps(nil, twoStamps)
	var o table.Order
	if err := o.UnmarshalVTUnsafe(stored); err != nil {
		t.Fatal(err)
	}
	o.ResetVT()
	if err := o.UnmarshalVT(withStamps(nil, []stamp{{Output: 9}})); err != nil {
		t.Fatal(err)
	}

	if _, stamps := cutStamps(stored); !slices.Equal(stamps, twoStamps) {
		t.Errorf("the stored row now has %v", stamps)
	}
}
