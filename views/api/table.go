package api

import (
	"bufio"
	"encoding/csv"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"weir/views/csvtext"
)

// The forms that a list can be had in.
const (
	contentJSON   = "application/json"
	contentCSV    = "text/csv"
	contentNDJSON = "application/x-ndjson"
	contentExcel  = contentCSV + "; charset=utf-8; header=present; dialect=excel" // only by format=excel
)

// Formats is the parameter of all lists that can be had as tables.
type Formats struct {
	Format string `query:"format" enum:"json,csv,excel,ndjson" doc:"response format; defaults to the Accept header (application/json, text/csv or application/x-ndjson). excel is CSV for spreadsheets, with money in major units and strings protected from conversion. With table formats, meta is sent in headers" example:"json"`
}

// tabular is a body that can be written row by row.
type tabular interface {
	columns() []string
	// each calls row with the cells of a line of CSV and what is a line of NDJSON, until it fails.
	each(row func(cells []any, line any) error) error
	// next is the cursor of the page after; "": this is the last one.
	next() string
}

// nextHeader has the cursor of the page after where the body is a table.
const nextHeader = "Weir-Next-Cursor"

// writeTable streams the rows. An error ends it: the client is gone.
func (a *answer) writeTable(r *http.Request) {
	h := a.Header()
	h.Set("Content-Type", a.format)
	if next := a.table.next(); next != "" {
		h.Set(nextHeader, next)
	}
	if a.format != contentNDJSON {
		h.Set("Content-Type", contentCSV+"; charset=utf-8; header=present")
		h.Set("Content-Disposition", `attachment; filename="weir-`+fileName(path.Base(r.URL.Path))+`.csv"`)
	}
	a.ResponseWriter.WriteHeader(http.StatusOK)
	out := bufio.NewWriterSize(a.ResponseWriter, 32<<10)
	defer out.Flush()
	if a.format == contentNDJSON {
		enc := json.NewEncoder(out)
		enc.SetEscapeHTML(false)
		_ = a.table.each(func(_ []any, line any) error { return enc.Encode(line) })
		return
	}
	writeCSV(out, a.table, a.format == contentExcel)
}

// writeCSV writes a table for programs, or for Excel: without exponents, since amounts are in major units there.
func writeCSV(out io.Writer, t tabular, excel bool) {
	write, mark := csvCell, ""
	if excel {
		write, mark = excelCell, csvtext.Mark
	}
	w := csv.NewWriter(out)
	defer w.Flush()
	names := slices.DeleteFunc(slices.Clone(t.columns()), func(name string) bool {
		return excel && strings.HasSuffix(name, "exponent")
	})
	for i, name := range names {
		names[i] = csvtext.Harmless(name) // a question names its own columns
	}
	names[0] = mark + names[0]
	if w.Write(names) != nil {
		return
	}
	line := make([]string, 0, len(names))
	_ = t.each(func(cells []any, _ any) error {
		line = line[:0]
		for _, v := range cells {
			if _, ok := v.(decimals); !ok || !excel {
				line = append(line, write(v))
			}
		}
		return w.Write(line)
	})
}

var unsafeInFileNames = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

func fileName(text string) string {
	return unsafeInFileNames.ReplaceAllString(text[:min(len(text), 64)], "_")
}
