package imports

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"weir/internal/files/join"
	"weir/internal/files/preset"
	"weir/internal/sheet"
)

// File is a file to import.
type File struct {
	Path string // where to read it
	Name string // what to call it in messages

	isOptional bool // if it isn't a table, it is left out instead of failing the import
	isWrapped  bool // its JSON records may be anywhere in a wrapper, which only the reader of exports finds

	// These are set for a JSON file of events that the configured sources don't read.
	parser  Parser
	preset  string
	assumed []string
}

const maxFiles = 1000

var errPipe = errors.New("an export is read several times, so it can't come from a pipe; save it as a file first")

// extensions lists the files that are taken from a folder. Some can't be read, but deserve an explanation.
var extensions = []string{".csv", ".tsv", ".txt", ".xlsx", ".xlsm", ".xls", ".ods", ".json", ".ndjson", ".jsonl", ".gz",
	".zst", ".bz2"}

// filesAt returns the files at the given paths. A folder stands for the exports directly in it.
func filesAt(paths []string) (files []File, _ error) {
	for _, path := range paths {
		info, err := os.Stat(path)
		switch {
		case path == "-" || err == nil && !info.IsDir() && !info.Mode().IsRegular():
			return nil, fmt.Errorf("%s: %w", path, errPipe)
		case err != nil:
			return nil, fmt.Errorf("cannot read the file: %w", err)
		case !info.IsDir():
			files = append(files, File{Path: path, Name: path})
			continue
		}
		entries, err := os.ReadDir(path)
		if err != nil {
			return nil, fmt.Errorf("cannot read the folder: %w", err)
		}
		before := len(files)
		for _, e := range entries {
			name, extension := filepath.Join(path, e.Name()), strings.ToLower(filepath.Ext(e.Name()))
			isHidden := strings.HasPrefix(e.Name(), ".") || strings.HasPrefix(e.Name(), "~$") // Excel's lock files
			if !e.IsDir() && !isHidden && slices.Contains(extensions, extension) {
				files = append(files, File{Path: name, Name: name, isOptional: extension == ".txt"})
			}
		}
		if len(files) == before {
			return nil, fmt.Errorf("%s has no CSV, Excel or JSON files; subfolders aren't searched", path)
		}
	}
	if len(files) > maxFiles {
		return nil, fmt.Errorf("%d files are too many; import at most %d at a time", len(files), maxFiles)
	}
	return files, nil
}

// fitting returns the mappings that apply to a table, with presets resolved.
func fitting(t *sheet.Table, mappings []join.Mapping) (fit []join.Mapping) {
	for _, m := range mappings {
		if resolved, err := preset.Resolve(m, t.Header); err == nil { // otherwise the preset is for another export
			fit = append(fit, resolved...)
		}
	}
	return slices.DeleteFunc(fit, func(m join.Mapping) bool { return m.Fits(t) != nil })
}
