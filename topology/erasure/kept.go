package erasure

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"weir/topology/logic"
)

// A Keeper is a processor that needs its marks for longer than MarksLast. The orders group does, because an import can
// bring an erased customer's orders back years later. The progress row lists only recent marks, and reserved rows can't
// be scanned, so the older ones are listed in numbered pages, oldest first.
type Keeper interface {
	// KeepsMarksFor returns how long after an erasure a partition needs its marks.
	KeepsMarksFor(p logic.Partition) (time.Duration, error)
}

// marksPerPage keeps a page's row small.
const marksPerPage = 1_000

// page has the erasure times of older marks in Unix ms, by fingerprint.
type page map[string]int64

func pageKey(number int) string { return fmt.Sprint("\x00erased-page/", number) }

// readPage returns an empty page in place of a corrupt one. Its marks then stay, which erases more rather than less.
func readPage(p logic.Partition, number int) (page, error) {
	stored, err := p.Get(pageKey(number))
	marks := page{}
	if json.Unmarshal(stored, &marks) != nil {
		clear(marks)
	}
	return marks, err
}

func (marks page) store(p logic.Partition, number int) error {
	if len(marks) == 0 {
		return p.Delete(pageKey(number))
	}
	row, err := json.Marshal(marks)
	if err != nil {
		return err
	}
	return p.Set(pageKey(number), row)
}

// keep lists a mark on the last page.
func (at *Progress) keep(p logic.Partition, fingerprint string, ms int64) error {
	marks, err := readPage(p, at.LastPage)
	if err != nil {
		return err
	}
	if len(marks) >= marksPerPage {
		at.LastPage++
		marks = page{}
	}
	marks[fingerprint] = ms
	return marks.store(p, at.LastPage)
}

// expirePages deletes the listed marks of erasures before a time.
func (at *Progress) expirePages(p logic.Partition, before time.Time) error {
	for ; ; at.FirstPage++ {
		marks, err := readPage(p, at.FirstPage)
		if err != nil {
			return err
		}

		listed := len(marks)
		for fingerprint, ms := range marks {
			if ms < before.UnixMilli() {
				delete(marks, fingerprint)
				err = errors.Join(err, deleteMark(p, fingerprint, ms))
			}
		}
		if len(marks) < listed {
			err = errors.Join(err, marks.store(p, at.FirstPage))
		}
		if err != nil || len(marks) > 0 || at.FirstPage == at.LastPage {
			return err
		}
	}
}

// deleteMark deletes a mark, unless a later erasure has renewed it.
func deleteMark(p logic.Partition, fingerprint string, ms int64) error {
	key := MarkKeyOf(fingerprint)
	stored, err := p.Get(key)
	if _, at, ok := ParseMark(key, stored); err != nil || ok && at.UnixMilli() > ms {
		return err
	}
	return p.Delete(key)
}
