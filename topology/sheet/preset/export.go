package preset

import (
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"github.com/goccy/go-yaml"

	"weir/topology/sheet/join"
)

// export describes one kind of file. Everywhere, it names a column by its usual spelling.
type export struct {
	Name  string `yaml:"name"`
	Title string `yaml:"title"`
	// A header is this export's if it has AtLeast of the Marks, and none of the columns in Never. Marks are names that
	// other files are unlikely to have, so that one missing column doesn't matter and a lookalike isn't claimed. A mark
	// that is listed twice counts twice. Other spellings count only if IsTranslated, because most are common words.
	Marks   []string `yaml:"marks"`
	AtLeast int      `yaml:"at_least"`
	Never   []string `yaml:"never"`
	// IsTranslated means that the export is written in the account's language.
	IsTranslated bool `yaml:"translated"`
	// Refusal says which export to use instead of this one, which has no mappings.
	Refusal string `yaml:"refusal"`
	// Needs lists the columns without which the numbers would be wrong. An entry may have alternatives: "A | B".
	Needs []string `yaml:"needs"`
	// Spellings lists a column's other names: older ones, and those in other languages. Case never matters.
	Spellings map[string][]string `yaml:"spellings"`
	// Derived defines extra columns. The first choice whose condition holds gives the value.
	Derived map[string][]choice `yaml:"derived"`
	// SubOrders names the derived columns for join.Mapping.Parent. Mark has a value in the rows of sub-orders.
	SubOrders *struct{ ID, Parent, Mark string } `yaml:"sub_orders"`
	// PackedItems means that a row may hold all lines of its order; see items.go.
	PackedItems bool           `yaml:"packed_items"`
	Mappings    []join.Mapping `yaml:"mappings"`
	Notes       []note         `yaml:"notes"`
}

// inputs returns the columns that a derived column reads, itself or through others.
func (e *export) inputs(name string) (columns []string) {
	for _, c := range e.Derived[name] {
		names := slices.AppendSeq(slices.AppendSeq(slices.Clone(c.Of), maps.Keys(c.If.Where)), maps.Keys(c.If.Except))
		for _, input := range names {
			columns = append(append(columns, input), e.inputs(input)...)
		}
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// condition selects rows. Where and Except work as in a mapping. Lacks names a column that the file must not have.
type condition struct {
	Where  map[string][]string `yaml:"where"`
	Except map[string][]string `yaml:"except"`
	Lacks  string              `yaml:"lacks"`
}

// choice is a value for a derived column: Value, or the first of the columns in Of that isn't empty, or the result of
// a function for these columns.
type choice struct {
	If    condition `yaml:",inline"`
	Value string    `yaml:"value"`
	Of    []string  `yaml:"of"`
	Call  string    `yaml:"call"`
}

// note is a limit of the export that the user should know. It applies if any row meets its condition.
type note struct {
	If   condition `yaml:",inline"`
	Text string    `yaml:"text"`
}

//go:embed exports/*.yaml
var files embed.FS

// exports returns all exports, in the order in which they are tried. The files are part of the binary, so an error in
// them is a bug.
var exports = sync.OnceValue(func() (all []*export) {
	names, _ := fs.Glob(files, "exports/*.yaml")
	for _, name := range names {
		data, err := files.ReadFile(name)
		var some []*export
		if err == nil {
			err = yaml.UnmarshalWithOptions(data, &some, yaml.Strict())
		}
		if err != nil {
			panic(fmt.Sprintf("invalid preset %s: %v", name, err))
		}
		all = append(all, some...)
	}
	return all
})
