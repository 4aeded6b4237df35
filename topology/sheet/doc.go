// Package sheet reads tables as people save them: CSV in its many dialects and encodings, and Excel workbooks. It is
// weir's only reader of tables. The format is detected from the content, never from the file's name.
//
//	sheet.go     tables, rows and limits; opens a file or a stream
//	decode.go    decompresses, and names the formats that can't be read
//	encoding.go  tells UTF-8 from Windows-1252
//	csv.go       splits text into rows of cells
//	unwrap.go    undoes the quoting of a spreadsheet that took whole lines for cells
//	archive.go   checks that a zip archive is a sound workbook within the limits
//	workbook.go  reads the sheets of a workbook as rows of cells
//	json.go      finds the records of a JSON file
//	flatten.go   turns those records into rows
//	header.go    finds the header and the delimiter
//	body.go      fits rows to the header, and recognizes totals, footers and repeated headers
//	value.go     reads a cell as a time, a number or a country
//	zone.go      reads a cell as a time zone
package sheet
