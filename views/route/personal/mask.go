package personal

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"weir/internal/domain/expr"
	"weir/internal/domain/field"
	"weir/internal/domain/metric"
)

// Mask replaces strings with masks that only the server can decrypt. The same string always gets the same mask, so
// users can distinguish customers and follow links.
type Mask struct {
	// Renames, if set, returns replacements for names that quote personal data, or nil if there are none.
	Renames func() *strings.Replacer
	// Erasures returns the hashes of recent erasures, and whether there has ever been one. IsStored reports whether an
	// order, feature or alert has a value. Without both, an old mask can bring an erased value into the audit log.
	Erasures func() (marks map[string]int64, ever bool, err error)
	IsStored func(ctx context.Context, value string) bool

	mac   []byte
	block cipher.Block

	isClosed bool    // Reveal leaves masks as they are
	opened   *opened // nil unless the Mask belongs to one request
}

// opened is what the Mask of one request has revealed.
type opened struct {
	mu       sync.Mutex
	values   map[string]bool
	inSearch atomic.Bool // one of them was in the parameter q
}

// note records a revealed value. The receiver may be nil.
func (o *opened) note(value string) {
	if o == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.values == nil {
		o.values = map[string]bool{}
	}
	o.values[value] = true
}

// New returns a Mask whose key is derived from a secret that the view servers share. If secret is empty, the key is
// random and its masks are valid only in this process.
func New(secret string) (*Mask, error) {
	key := make([]byte, 64)
	if _, err := rand.Read(key); err != nil {
		return nil, err
	}
	if secret != "" {
		var err error
		if key, err = hkdf.Key(sha256.New, []byte(secret), nil, "weir personal data", len(key)); err != nil {
			return nil, err
		}
	}
	block, err := aes.NewCipher(key[32:])
	return &Mask{mac: key[:32], block: block}, err
}

// ForRequest returns a copy of m for one request. The copy reveals masks only if mayReveal is set.
func (m *Mask) ForRequest(mayReveal bool) *Mask {
	return &Mask{Renames: m.Renames, mac: m.mac, block: m.block, isClosed: !mayReveal, opened: new(opened)}
}

// HasRevealed reports whether a request's Mask has revealed a value. If so, errors must not quote the request.
func (m *Mask) HasRevealed() bool { return len(m.Revealed()) > 0 }

// Revealed returns the values that a request's Mask has revealed, sorted. The Mask may be nil.
func (m *Mask) Revealed() []string {
	if m == nil || m.opened == nil {
		return nil
	}
	m.opened.mu.Lock()
	defer m.opened.mu.Unlock()
	return slices.Sorted(maps.Keys(m.opened.values))
}

// HasMaskedSearch reports whether RevealFilters has found a mask in the request's q. The Mask may be nil.
func (m *Mask) HasMaskedSearch() bool { return m != nil && m.opened != nil && m.opened.inSearch.Load() }

type maskKey struct{}

// With returns a copy of ctx that marks the request's response for masking with m.
func With(ctx context.Context, m *Mask) context.Context { return context.WithValue(ctx, maskKey{}, m) }

// From returns the Mask to apply to the request's response, or nil if the user may see personal data.
func From(ctx context.Context) *Mask {
	m, _ := ctx.Value(maskKey{}).(*Mask)
	return m
}

const (
	maskPrefix = "~"
	tagBytes   = 8
)

// tag returns the authentication tag of text. As in RFC 5297, the tag also serves as the IV, so equal strings get equal
// masks.
func (m *Mask) tag(text []byte) []byte {
	h := hmac.New(sha256.New, m.mac)
	h.Write(text)
	return h.Sum(nil)[:tagBytes]
}

func (m *Mask) crypt(tag, text []byte) []byte {
	out := make([]byte, len(text))
	start := make([]byte, aes.BlockSize)
	copy(start, tag)
	cipher.NewCTR(m.block, start).XORKeyStream(out, text)
	return out
}

// Hide returns the mask for text. The empty string stays empty.
func (m *Mask) Hide(text string) string {
	if text == "" {
		return ""
	}
	tag := m.tag([]byte(text))
	return maskPrefix + base64.RawURLEncoding.EncodeToString(append(tag, m.crypt(tag, []byte(text))...))
}

var masks = regexp.MustCompile(maskPrefix + `[A-Za-z0-9_-]{12,}`)

// filters lists the parameters that search for people or their cards, devices and so on, apart from where. In any other
// parameter, a mask is treated as plain text.
var filters = []string{"entity", "q", "prefix", "cursor", "about"}

// MaskedSearch is the parameter that RevealFilters adds if q had a mask. The search must then match only personal ids.
// If it also found the order whose id is the same text, its result would show what the mask stands for.
const MaskedSearch = "q_had_mask"

// RevealFilters replaces the masks in a request's filter parameters with their real values, and reports whether it
// found any. If so, error messages must not echo the request. A mask stays closed where it stands for something that
// responses show in plain text, such as a coupon or an order's id.
func (m *Mask) RevealFilters(params map[string][]string) (found bool) {
	found = m.revealConditions(params["where"])
	for _, name := range filters {
		for i, text := range params[name] {
			if kind, _, _ := strings.Cut(text, ":"); name != "entity" || IsKind(kind) {
				if params[name][i] = m.Reveal(text, &found); name == "q" && params[name][i] != text {
					m.noteMaskedSearch(params)
				}
			}
		}
	}
	return found
}

// noteMaskedSearch records that q had a mask: in the parameters, and for HasMaskedSearch.
func (m *Mask) noteMaskedSearch(params map[string][]string) {
	params[MaskedSearch] = []string{"true"}
	if m.opened != nil {
		m.opened.inSearch.Store(true)
	}
}

var equality = regexp.MustCompile(`^\s*(?:own_)*([\w.]+)\s*!?:`)

// revealConditions reveals, in place, the masks that conditions compare with personal fields, and reports whether there
// were any. It escapes the values, or the text after a comma would become a condition of its own.
func (m *Mask) revealConditions(where []string) (found bool) {
	if !slices.ContainsFunc(where, masks.MatchString) {
		return false
	}

	conditions := field.SplitWhere(where)
	for i, text := range conditions {
		written, _, _ := strings.Cut(text, ":")
		if name := equality.FindStringSubmatch(text); name != nil &&
			(name[1] == field.Customer || metric.IsPersonalLabel(name[1]) || metric.IsPersonalLabel(written)) {
			conditions[i] = masks.ReplaceAllStringFunc(text, func(mask string) string {
				return expr.Escape(m.Reveal(mask, &found))
			})
		}
	}
	if found {
		clear(where)
		where[0] = strings.Join(conditions, ",")
	}
	return found
}

// Reveal replaces each valid mask in text with its real value. It sets *found to true if there was at least one.
func (m *Mask) Reveal(text string, found *bool) string {
	if m.isClosed {
		return text
	}
	return masks.ReplaceAllStringFunc(text, func(mask string) string {
		data, err := base64.RawURLEncoding.DecodeString(mask[len(maskPrefix):])
		if err != nil || len(data) <= tagBytes {
			return mask
		}
		plain := m.crypt(data[:tagBytes], data[tagBytes:])
		if subtle.ConstantTimeCompare(m.tag(plain), data[:tagBytes]) != 1 {
			return mask
		}
		*found = true
		m.opened.note(string(plain))
		return string(plain)
	})
}

// RevealWhole returns the value of a text that is exactly one mask, or empty. For any other text, it returns the text
// and false. With text around a mask, a user could test what the hidden value starts or ends with.
func (m *Mask) RevealWhole(text string) (value string, isMask bool) {
	value = m.Reveal(text, new(bool))
	if m.Hide(value) != text {
		return text, false
	}
	return value, true
}
