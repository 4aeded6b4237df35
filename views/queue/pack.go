package queue

import (
	"encoding/binary"
	"reflect"
	"strings"
	"sync/atomic"
	"unique"
	"weak"
)

// packed is a decided case in compact form. Decided cases far outnumber open ones, and few are ever read again.
// The format stays in memory, so it simply follows the fields of cases.Case.
type packed struct {
	data  string
	texts []unique.Handle[string] // its strings with spaces, in order. Most are sentences that other cases have too
	since uint64                  // the case hasn't changed since this State.Version
	// whole avoids unpacking a large case again for each of its alerts, until the next garbage collection.
	whole atomic.Pointer[weak.Pointer[Entry]]
}

const largeBytes = 4 << 10 // of packed.data

// A string is one of these tags, or tagEarlier plus the index of an equal string earlier in the case.
const (
	tagInline = iota // followed by its length and bytes
	tagText          // the next of packed.texts
	tagEarlier
)

// pack returns a copy of an entry whose case is packed.
func (e *Entry) pack(version uint64) *Entry {
	p := packer{earlier: map[string]int{"": 0}}
	p.put(reflect.ValueOf(e.Case))
	small := *e
	small.Case, small.Decisions, small.packed = nil, nil, &packed{data: string(p.data), texts: p.texts, since: version}
	return &small
}

// unpacked returns an entry with its case and decisions. The entry may be nil.
func (e *Entry) unpacked() *Entry {
	if e == nil || e.packed == nil {
		return e
	}
	if recent := e.packed.whole.Load(); recent != nil {
		if whole := recent.Value(); whole != nil {
			return whole
		}
	}
	whole, u := *e, unpacker{e.packed.data, e.packed.texts, make([]string, 1, 32)}
	whole.Case, whole.packed = nil, nil
	u.get(reflect.ValueOf(&whole.Case).Elem())
	if whole.Decisions = decisionsOn(whole.Case); len(e.packed.data) > largeBytes {
		e.packed.whole.Store(new(weak.Make(&whole)))
	}
	return &whole
}

// mayHave reports whether one of a case's entities may have an id. It rules out most cases without unpacking them.
func (e *Entry) mayHave(id string, bit uint64) bool {
	return e.idBits&bit != 0 && (e.packed == nil || isText(id) || strings.Contains(e.packed.data, id))
}

func isText(s string) bool { return strings.Contains(s, " ") }

type packer struct {
	data    []byte
	texts   []unique.Handle[string]
	earlier map[string]int
}

func (p *packer) number(n int64) { p.data = binary.AppendVarint(p.data, n) }

// flag writes a bool, and returns it.
func (p *packer) flag(is bool) bool {
	if is {
		p.number(1)
	} else {
		p.number(0)
	}
	return is
}

func (p *packer) put(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		p.string(v.String())
	case reflect.Bool:
		p.flag(v.Bool())
	case reflect.Pointer:
		p.put(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			p.put(v.Field(i))
		}
	case reflect.Slice:
		if p.flag(!v.IsNil()) {
			p.number(int64(v.Len()))
			for i := range v.Len() {
				p.put(v.Index(i))
			}
		}
	case reflect.Map:
		if p.flag(!v.IsNil()) {
			p.number(int64(v.Len()))
			for key, value := range v.Seq2() {
				p.put(key)
				p.put(value)
			}
		}
	default:
		p.number(v.Int())
	}
}

func (p *packer) string(s string) {
	if i, ok := p.earlier[s]; ok {
		p.number(tagEarlier + int64(i))
		return
	}
	if p.earlier[s] = len(p.earlier); isText(s) {
		p.number(tagText)
		p.texts = append(p.texts, unique.Make(s))
		return
	}
	p.number(tagInline)
	p.number(int64(len(s)))
	p.data = append(p.data, s...)
}

// unpacker consumes what a packer wrote.
type unpacker struct {
	data    string
	texts   []unique.Handle[string]
	earlier []string
}

func (u *unpacker) number() int64 {
	n, size := binary.Varint([]byte(u.data[:min(len(u.data), binary.MaxVarintLen64)]))
	u.data = u.data[size:]
	return n
}

func (u *unpacker) get(v reflect.Value) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(u.string())
	case reflect.Bool:
		v.SetBool(u.number() != 0)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		u.get(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			u.get(v.Field(i))
		}
	case reflect.Slice:
		if u.number() != 0 {
			n := int(u.number())
			v.Set(reflect.MakeSlice(v.Type(), n, n))
			for i := range n {
				u.get(v.Index(i))
			}
		}
	case reflect.Map:
		if u.number() != 0 {
			v.Set(reflect.MakeMap(v.Type()))
			for range u.number() {
				key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
				u.get(key)
				u.get(value)
				v.SetMapIndex(key, value)
			}
		}
	default:
		v.SetInt(u.number())
	}
}

func (u *unpacker) string() (s string) {
	switch tag := u.number(); tag {
	case tagInline:
		n := u.number()
		s, u.data = strings.Clone(u.data[:n]), u.data[n:]
	case tagText:
		s, u.texts = u.texts[0].Value(), u.texts[1:]
	default:
		return u.earlier[tag-tagEarlier]
	}
	u.earlier = append(u.earlier, s)
	return s
}
