package broker

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// recordDeletedGroups deletes a group's offsets from groups.log along with the group. kfake only drops them from
// memory, so they would be back after a crash, and a group that was meant to start over would skip records.
func recordDeletedGroups(h *handlers, dir string) {
	groups := private(h.state("groups"), "gs")
	h.add(kmsg.DeleteGroups, func(req kmsg.Request) (_ kmsg.Response, err error) {
		closed := h.onLoop(context.Background(), func() {
			for _, name := range req.(*kmsg.DeleteGroupsRequest).Groups {
				g := lookup(groups, name)
				if g.IsValid() && g.FieldByName("members").Len()+g.FieldByName("consumerMembers").Len() == 0 {
					err = cmp.Or(err, recordDeletedOffsets(h, dir, name, g.FieldByName("commits")))
				}
			}
		})
		return nil, cmp.Or(closed, err)
	})
}

// recordDeletedOffsets writes through kfake's own handle, so that the entries are synced like all others.
func recordDeletedOffsets(h *handlers, dir, group string, offsets reflect.Value) (err error) {
	var out []byte
	for topic, partitions := range offsets.Seq2() {
		for p := range partitions.Seq() {
			entry := commitJSON{Type: "delete", Group: group, Topic: topic.String(), Partition: int32(p.Int())}
			if out, err = appendEntry(out, entry); err != nil {
				return err
			}
		}
	}
	if len(out) == 0 {
		return nil
	}
	log := h.state("groupsLogFile")
	if log.IsNil() {
		opened := h.state("fs").MethodByName("OpenFile").Call([]reflect.Value{
			reflect.ValueOf(filepath.Join(dir, groupsFile)),
			reflect.ValueOf(os.O_CREATE | os.O_APPEND | os.O_WRONLY), reflect.ValueOf(os.FileMode(0o644)),
		})
		if err, failed := opened[1].Interface().(error); failed {
			return err
		}
		log.Set(opened[0])
	}
	_, err = log.Interface().(io.Writer).Write(out)
	return err
}
