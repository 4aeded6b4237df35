package metric

import (
	"fmt"
	"strings"

	"github.com/cespare/xxhash/v2"

	"weir/internal/domain/field"
	"weir/internal/domain/table"
)

// Shape identifies the metric definition under which a row or delta was counted. Storing it with the data keeps rows
// readable after the definition changes, and lets instances with different definitions share a table.
//
// Rows written by older versions have the zero Shape. History supplies the real one.
type Shape struct {
	Labels  uint64 // one byte per label, lowest byte first: its field.Field.Label
	Meaning uint32 // hash of what is counted and how; never 0
	Own     string // comma-separated names of the labels that are custom fields or computed, in order
}

// ownLabel is the label number shared by all custom fields and computed labels. Their names are in Shape.Own.
const ownLabel = 0xff

// shapeOf returns the shape of a metric with the given labels and meaning.
func shapeOf(labels []string, meaning string) Shape {
	s := Shape{Meaning: hashOf(meaning)}
	for i, name := range labels {
		n := field.LabelNumber(name)
		switch {
		case n > 0:
		case s.Own == "":
			n, s.Own = ownLabel, name
		default:
			n, s.Own = ownLabel, s.Own+","+name
		}
		s.Labels |= uint64(n) << (8 * i)
	}
	return s
}

// hashOf returns a nonzero hash of text.
func hashOf(text string) uint32 { return max(1, uint32(xxhash.Sum64String(text))) }

// CellShape returns the shape stored in a decoded cell.
func CellShape(c *table.Cell) Shape { return Shape{c.Labels, c.Meaning, c.OwnLabels} }

// RowShape returns the shape of a row or delta. The declared argument is the metric's current definition, or nil if it
// has none.
func (h *History) RowShape(key string, declared *Metric, c *table.Cell) Shape {
	if c.Meaning != 0 {
		return CellShape(c)
	}
	name, win, _, labels, _ := cutKey(key)
	if declared != nil && strings.HasPrefix(win, sessionPrefix) { // session keys hold the shopper, not labels
		return declared.shape
	}
	n := 0
	if labels != "" {
		n = 1 + strings.Count(labels, ",")
	}
	return h.ShapeOf(name, declared, n, Shape{})
}

// Mark stores the shape in c.
func (s Shape) Mark(c *table.Cell) { c.Labels, c.Meaning, c.OwnLabels = s.Labels, s.Meaning, s.Own }

// count returns the number of labels.
func (s Shape) count() (n int) {
	for rest := s.Labels; rest != 0; rest >>= 8 {
		n++
	}
	return n
}

// index returns the position of the named label, or -1 if the shape doesn't have it.
func (s Shape) index(name string) int {
	own := s.Own
	for i := range s.count() {
		n, is := int(s.Labels>>(8*i)&0xff), ""
		if n == ownLabel {
			is, own, _ = strings.Cut(own, ",")
		} else {
			is = field.LabelName(uint8(n))
		}
		if is == name {
			return i
		}
	}
	return -1
}

// Apart returns the key to use for this shape when the given key is already taken by a row of a different shape. It
// appends a slash and a hash of the shape.
func (s Shape) Apart(key string) string {
	plain, _ := CutShape(key)
	return fmt.Sprintf("%s/%08x", plain, hashOf(fmt.Sprint(s.Labels, s.Meaning)+s.Own))
}

// recentSuffix marks the key of a small row that buffers updates to a large one. Apart never produces this suffix, and
// CutShape removes it.
const recentSuffix = "/00000000"

// RecentKey returns the key of the row that buffers updates to the given row. It returns false for rows that are always
// updated directly: sliding windows, open sessions, and rows whose key was made by Apart.
func (s *Set) RecentKey(key string) (string, bool) {
	if _, w, _, ok := s.row(key); !ok || w == nil || !w.Fixed() {
		return "", false
	}
	_, apart := CutShape(key)
	return key + recentSuffix, !apart
}

func isRecent(key string) bool {
	_, apart := CutShape(key)
	return apart && strings.HasSuffix(key, recentSuffix)
}

// CutRecent is the inverse of RecentKey. It reports false if key doesn't belong to a buffer row.
func CutRecent(key string) (string, bool) {
	if !isRecent(key) {
		return key, false
	}
	return key[:len(key)-len(recentSuffix)], true
}

// LargeRowBytes is the size at which a row's updates start going to a buffer row (see RecentKey).
const LargeRowBytes = 512

const apartLength = len("/01234567")

// CutShape removes the suffix added by Apart or RecentKey, and reports whether there was one. The result can be passed
// to ParseKey.
func CutShape(key string) (plain string, apart bool) {
	at := len(key) - apartLength
	if at <= 0 || key[at] != '/' || strings.Trim(key[at+1:], "0123456789abcdef") != "" {
		return key, false
	}
	if _, _, _, labels, ok := cutKey(key[:at]); !ok || strings.Contains(labels, "/") {
		return key, false // not a suffix, just a label value that looks like one
	}
	return key[:at], true
}
