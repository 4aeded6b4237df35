package tuning

import (
	"strconv"
	"strings"
)

// mapping is a range of the process's addresses.
type mapping struct{ start, end uintptr }

// cleanMappings returns the read-only mappings of a file that still equal it, given the text of /proc/self/smaps. The
// loader and debuggers can change such pages, and releasing those would lose the changes.
func cleanMappings(smaps, path string) (clean []mapping) {
	var candidate *mapping
	for line := range strings.Lines(smaps) {
		fields := strings.Fields(line)
		if len(fields) < 2 {
			continue
		}

		switch name := fields[0]; {
		case !strings.HasSuffix(name, ":"):
			candidate = nil
			if !strings.Contains(fields[1], "w") && strings.HasSuffix(line, " "+path+"\n") {
				candidate = parseMapping(name)
			}
		case (name == "Anonymous:" || name == "Swap:") && fields[1] != "0":
			candidate = nil
		case name == "VmFlags:" && candidate != nil: // a mapping's last line
			clean = append(clean, *candidate)
		}
	}
	return clean
}

// parseMapping parses a range such as 00400000-0339f000. It returns nil if the text isn't one.
func parseMapping(text string) *mapping {
	from, to, _ := strings.Cut(text, "-")
	start, startErr := strconv.ParseUint(from, 16, strconv.IntSize)
	end, endErr := strconv.ParseUint(to, 16, strconv.IntSize)
	if startErr != nil || endErr != nil {
		return nil
	}
	return &mapping{uintptr(start), uintptr(end)}
}
