package detect

import (
	"weir/topology/sheet"
	"weir/topology/sheet/join"
)

// Answers holds the user's answers about the files. An empty field is unanswered.
type Answers struct {
	Currency    string // for amounts whose currency the file doesn't name
	DateOrder   string // day-first or month-first
	DecimalMark string // ".", "," or sheet.BothMarks
	TimeZone    string // for times that have no zone
	Money       string // major, or minor if amounts are in cents
	ShopZone    string // assumed without TimeZone, unless the table says UTC

	ShopCurrency string   // what a symbol such as $ means, if it can
	Accept       []string // the values of --accept

	// Columns overrides the source of a field. A key is a field, for each table that has the column, or "TABLE:field".
	// An empty source means that the field has none.
	Columns map[string]string

	// Assume gives each open question its default answer, and lists that among the assumptions.
	Assume bool
}

// Question is something that the files leave open, and that changes the result.
type Question struct {
	Flag    string   // the flag that answers it, without dashes, such as currency, time-zone or column
	Text    string   // a full sentence that names the file and an example value
	Choices []string // likely answers, with the default first; a currency may also be any other code
	Table   string   // the name of the first table that leaves it open
}

// Proposal says how to read a set of tables.
type Proposal struct {
	Tables    []Reading  // one for each table, in the order given
	Questions []Question // until they are answered, the mappings use their defaults
}

// Reading says how to read one table. Exactly one of Mappings, IsEvents and LeftOut is set.
type Reading struct {
	Table    *sheet.Table
	Rows     int64  // the number of data rows
	Preset   string // the export that the header matches, or ""
	Mappings []join.Mapping
	IsEvents bool     // the rows are events that only the setting "sources" can read
	IsLog    bool     // the rows say what happened to their orders, and not what state they are in
	LeftOut  string   // why the table can't be used
	IsLoss   bool     // the table is left out although it seems to hold sales or payments
	IsUnsure bool     // the rows are taken for orders only in order to ask for their columns
	Assumed  []string // what was assumed, in lowercase sentences without a full stop
	Unread   []string // the columns that no mapping reads
	Sample   *Sample  // the rows that the reading rests on; up to 48 MB for all tables
}

// Inputs returns each mapping with its table, for join.Run.
func (p *Proposal) Inputs() (inputs []join.Input) {
	for _, r := range p.Tables {
		for _, m := range r.Mappings {
			inputs = append(inputs, join.Input{Table: r.Table, Mapping: m})
		}
	}
	return inputs
}
