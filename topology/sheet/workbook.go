package sheet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"
)

func workbookInFile(ctx context.Context, file *os.File, size int64, name string) ([]*Table, error) {
	notes, err := checkArchive(ctx, file, size)
	if err != nil {
		return nil, err
	}
	return sheetsOf(ctx, name, notes, nil, func(o excelize.Options) (*excelize.File, error) {
		return excelize.OpenFile(file.Name(), o)
	})
}

func workbookInStream(ctx context.Context, src io.Reader, known func(string) bool) ([]*Table, error) {
	content, err := io.ReadAll(io.LimitReader(src, maxWorkbookBytes+1))
	if err != nil {
		return nil, err
	}
	notes, err := checkArchive(ctx, bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}
	return sheetsOf(ctx, "", notes, known, func(o excelize.Options) (*excelize.File, error) {
		return excelize.OpenReader(bytes.NewReader(content), o)
	})
}

// opener opens a workbook. Each pass opens it again, so that no temporary file outlives the pass.
type opener func(excelize.Options) (*excelize.File, error)

// sheetsOf returns the tables in a workbook. The first has the given notes, and those on sheets that are left out.
func sheetsOf(ctx context.Context, name string, notes []string, known func(string) bool, open opener) (
	tables []*Table, err error,
) {
	defer catch(&err)
	book, err := openWorkbook(open)
	if err != nil {
		return nil, err
	}
	defer book.Close()
	sheets := book.GetSheetList()
	if len(sheets) > maxSheets {
		return nil, fmt.Errorf("the workbook has more than %d sheets; save those that you need as CSV", maxSheets)
	}
	why := ErrEmpty
	for _, sheet := range sheets {
		t, err := book.table(ctx, sheet, known, open)
		switch {
		case err == nil:
			t.Name = name + "!" + sheet
			tables = append(tables, t)
		case errors.Is(err, ErrNoHeader) || errors.Is(err, errHidden) || errors.Is(err, errOneColumn):
			why = fmt.Errorf("sheet %q: %w", sheet, err)
			notes = append(notes, fmt.Sprintf("sheet %q isn't read: %v", sheet, err))
		case errors.Is(err, excelize.ErrSheetNameLength):
			return nil, fmt.Errorf("sheet %q: its name is longer than Excel allows; shorten it, or save it as CSV", sheet)
		case !errors.Is(err, ErrEmpty):
			return nil, fmt.Errorf("sheet %q: %w", sheet, err)
		}
	}
	if len(tables) == 0 {
		return nil, why
	}
	tables[0].Notes = append(tables[0].Notes, notes...)
	return tables, nil
}

// catch turns a panic of excelize into an error, so that an uploaded file can't stop a server.
func catch(err *error) {
	if cause := recover(); cause != nil {
		*err = damagedWorkbook(cause)
	}
}

var errHidden = errors.New("it is hidden; unhide it to have it read")

type workbook struct {
	*excelize.File
	epoch float64 // days to add to a serial number; workbooks from old Macs count from 1904
}

// Prefixes that mark a cell's serial number, from Unicode's private use area.
const (
	dateMark     = "\ue000"
	dateTimeMark = "\ue001"
	clockMark    = "\ue002"
)

// openWorkbook opens a workbook and replaces its number formats in memory. When excelize streams rows, it returns only
// text, formatted for display. With these formats, that text is the plain number, with a mark if it is a date or time.
func openWorkbook(open opener) (*workbook, error) {
	f, err := open(excelize.Options{UnzipSizeLimit: maxUnpackedBytes, UnzipXMLSizeLimit: spillBytes})
	if err != nil {
		if f != nil {
			f.Close()
		}
		return nil, damagedWorkbook(err)
	}
	book := &workbook{File: f}
	if props, err := f.GetWorkbookProps(); err == nil && props.Date1904 != nil && *props.Date1904 {
		book.epoch = 1462
	}
	if f.Styles == nil || f.Styles.CellXfs == nil {
		return book, nil
	}
	codes := map[int]string{}
	if f.Styles.NumFmts != nil {
		for _, format := range f.Styles.NumFmts.NumFmt {
			codes[format.NumFmtID] = format.FormatCode
		}
	}
	styles := len(f.Styles.CellXfs.Xf)
	formats := map[string]*int{"": new(-1)} // excelize doesn't format a number whose format it can't find
	for _, mark := range []string{dateMark, dateTimeMark, clockMark} {
		style, err := f.NewStyle(&excelize.Style{CustomNumFmt: new(`"` + mark + `"0.00000000`)})
		if err != nil {
			f.Close()
			return nil, fmt.Errorf("cannot read the workbook's formats (%w); save its sheets as CSV", err)
		}
		formats[mark] = f.Styles.CellXfs.Xf[style].NumFmtID
	}
	for i := range styles {
		style, mark := &f.Styles.CellXfs.Xf[i], ""
		if style.NumFmtID != nil {
			mark = markOf(*style.NumFmtID, codes[*style.NumFmtID])
		}
		style.NumFmtID = formats[mark]
	}
	return book, nil
}

// literals matches the parts of a number format that say nothing about the value's type.
var literals = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*\]|general|am/pm|;.*`)

// markOf returns the mark for a number format, or "" if it isn't for dates or times. The code is empty for the built-in
// formats of ECMA-376, part 1, section 18.8.30.
func markOf(id int, code string) string {
	if code == "" {
		switch {
		case id == 22:
			return dateTimeMark
		case id >= 18 && id <= 21, id == 32, id == 33, id >= 45 && id <= 47:
			return clockMark
		case id >= 14 && id <= 17, id >= 27 && id <= 36, id >= 50 && id <= 58:
			return dateMark
		}
		return ""
	}
	code = literals.ReplaceAllString(strings.ToLower(code), "")
	hasDate, hasClock := strings.ContainsAny(code, "yd"), strings.ContainsAny(code, "hs")
	switch {
	case strings.ContainsAny(code, "#?") || strings.Contains(code, "0") && !strings.Contains(code, "s.0"):
		return "" // a number with an unquoted currency, such as 0.00 USD
	case hasDate && hasClock:
		return dateTimeMark
	case hasDate:
		return dateMark
	case hasClock:
		return clockMark
	}
	return ""
}

var groupedText = regexp.MustCompile(`^\D*[1-9]\d{0,2}(\.\d\d0|(\.\d{3}){2,})\D*$`)

// table finds the header of a sheet.
func (b *workbook) table(ctx context.Context, sheet string, known func(string) bool, open opener) (*Table, error) {
	rows, err := b.rows(sheet)
	if err != nil {
		return nil, err
	}
	defer rows.close()
	sample := firstRows(rows)
	best := findHeader(sample, known)
	isVisible, _ := b.GetSheetVisible(sheet) // can't fail: the sheet exists
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case rows.err != nil:
		return nil, rows.err
	case best.index < 0:
		return nil, whyNoHeader(sample)
	case !isVisible:
		return nil, errHidden
	}
	header := sample[best.index]
	t, err := newTable(header, sample[:best.index], 0)
	if err != nil {
		return nil, err
	}
	t.HasGroupedText = slices.ContainsFunc(sample, func(r Row) bool {
		return slices.ContainsFunc(r.Cells, groupedText.MatchString)
	})
	t.open = func(context.Context) (source, error) {
		book, err := openWorkbook(open)
		if err != nil {
			return nil, err
		}
		rows, err := book.rows(sheet)
		if err != nil {
			book.Close()
			return nil, err
		}
		rows.above, rows.ownsBook = header.Line, true
		return rows, nil
	}
	return t, nil
}

// sheetRows streams the rows of a sheet.
type sheetRows struct {
	book     *workbook
	ownsBook bool
	sheet    string
	rows     *excelize.Rows
	line     int64
	above    int64 // rows to skip
	err      error

	raw     *excelize.Rows // a second pass, started when a number has more digits than excelize formats
	rawLine int64
}

func (b *workbook) rows(sheet string) (*sheetRows, error) {
	rows, err := b.Rows(sheet)
	return &sheetRows{book: b, sheet: sheet, rows: rows}, err
}

func (s *sheetRows) close() {
	s.rows.Close()
	if s.raw != nil {
		s.raw.Close()
	}
	if s.ownsBook {
		s.book.Close()
	}
}

func (s *sheetRows) next() (_ Row, err error) {
	defer catch(&err)
	for s.err == nil && s.rows.Next() {
		s.line++
		var cells []string
		if cells, s.err = s.rows.Columns(); s.err != nil || s.line <= s.above {
			continue
		}
		if slices.ContainsFunc(cells, IsRoundedID) {
			s.err = s.restoreDigits(cells)
		}
		size := 0
		for i, cell := range cells {
			cells[i] = s.book.value(cell)
			size += len(cell)
		}
		if size > maxRowBytes {
			return Row{Line: s.line, Err: TooLargeError{maxRowBytes}}, s.err
		}
		return Row{Line: s.line, Cells: cells}, s.err
	}
	if s.err == nil {
		s.err = s.rows.Error()
	}
	if s.err != nil {
		return Row{}, s.err
	}
	return Row{}, io.EOF
}

// restoreDigits replaces rounded numbers by the digits that the file has.
func (s *sheetRows) restoreDigits(cells []string) (err error) {
	if s.raw == nil {
		if s.raw, err = s.book.Rows(s.sheet); err != nil {
			return err
		}
	}
	var raw []string
	for ; s.rawLine < s.line && s.raw.Next() && err == nil; s.rawLine++ {
		raw, err = s.raw.Columns(excelize.Options{RawCellValue: true})
	}
	for i, cell := range cells {
		if i < len(raw) && IsRoundedID(cell) {
			cells[i] = raw[i]
		}
	}
	return err
}

// value returns a cell's text, with a marked serial number as ISO 8601.
func (b *workbook) value(cell string) string {
	if len(cell) <= len(dateMark) || cell[0] != dateMark[0] {
		return clean(cell)
	}
	mark := cell[:len(dateMark)]
	days, err := strconv.ParseFloat(cell[len(mark):], 64)
	switch {
	case err != nil:
		return clean(cell)
	case days == 0 && mark != clockMark:
		return "" // a formula that refers to an empty cell
	case days < 1:
		return fromSerial(days).Format(time.TimeOnly)
	case mark == dateMark:
		return strings.TrimSuffix(fromSerial(days+b.epoch).Format(time.DateTime), midnight)
	}
	return fromSerial(days + b.epoch).Format(time.DateTime)
}
