package bench

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"
)

// soakLimits holds the resource limits of a scenario. Zero means no limit.
type soakLimits struct {
	cpu     float64 // fraction of a core
	memory  int64   // resident bytes at the end
	written float64 // bytes per minute
}

const mega = 1 << 20

// soakLimit holds the limits that docs/performance.md states for ten orders per second.
var soakLimit = map[string]soakLimits{
	SoakLive:  {cpu: 0.05, memory: 150 * mega, written: 8 * mega},
	SoakIdle:  {cpu: 0.01, memory: 80 * mega},
	SoakMonth: {memory: 150 * mega},
}

// span returns the time between the first and the last sample.
func (s Soak) span() time.Duration { return s.last().At - s.Samples[0].At }

func (s Soak) last() Sample { return s.Samples[len(s.Samples)-1] }

// CPU returns the average CPU usage, as a fraction of one core.
func (s Soak) CPU() float64 {
	return (s.last().CPU - s.Samples[0].CPU).Seconds() / s.span().Seconds()
}

// WrittenPerMinute returns the average number of bytes written to disk per minute.
func (s Soak) WrittenPerMinute() float64 {
	return float64(s.last().Written-s.Samples[0].Written) / s.span().Minutes()
}

// Memory returns the median resident memory over the last tenth of the run, so that the timing of garbage collections
// doesn't affect it.
func (s Soak) Memory() int64 {
	tail := s.Samples[len(s.Samples)*9/10:]
	var all []int64
	for _, t := range tail {
		all = append(all, t.Resident)
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// exceeded returns a message for each limit that s exceeds.
func (s Soak) exceeded() (out []string) {
	l := soakLimit[s.Scenario]
	if l.cpu > 0 && s.CPU() > l.cpu {
		out = append(out, fmt.Sprintf("%s: %.1f%% of a core, limit %.0f%%", s.Scenario, 100*s.CPU(), 100*l.cpu))
	}
	if l.memory > 0 && s.Memory() > l.memory {
		out = append(out, fmt.Sprintf("%s: %d MB of memory, limit %d MB", s.Scenario, s.Memory()/mega, l.memory/mega))
	}
	if l.written > 0 && s.WrittenPerMinute() > l.written {
		out = append(out, fmt.Sprintf("%s: %.1f MB written per minute, limit %.0f MB",
			s.Scenario, s.WrittenPerMinute()/mega, l.written/mega))
	}
	return out
}

// Exceeded returns a message for each limit that the first binary exceeds.
func Exceeded(all []Soak) (out []string) {
	for _, s := range all {
		if s.Binary == all[0].Binary {
			out = append(out, s.exceeded()...)
		}
	}
	return out
}

// PrintSoak writes a table of all runs.
func PrintSoak(w io.Writer, all []Soak) error {
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "scenario\tbinary\ttime\tCPU (one core)\tmemory\tpeak\twritten per minute\ton disk\t")
	for _, s := range all {
		fmt.Fprintf(t, "%s\t%s\t%v\t%.1f%%\t%d MB\t%d MB\t%.1f MB\t%.1f MB\t\n",
			s.Scenario, filepath.Base(s.Binary), s.span().Round(time.Second),
			100*s.CPU(), s.Memory()/mega, s.Peak/mega, s.WrittenPerMinute()/mega, float64(s.last().Stored)/mega)
	}
	return t.Flush()
}

// WriteSoakCSV writes all samples as CSV.
func WriteSoakCSV(w io.Writer, all []Soak) error {
	if _, err := fmt.Fprintln(w, "scenario,binary,seconds,cpu_seconds,resident_bytes,written_bytes,stored_bytes"); err != nil {
		return err
	}
	for _, s := range all {
		for _, p := range s.Samples {
			if _, err := fmt.Fprintf(w, "%s,%s,%.1f,%.2f,%d,%d,%d\n", s.Scenario, filepath.Base(s.Binary),
				p.At.Seconds(), p.CPU.Seconds(), p.Resident, p.Written, p.Stored); err != nil {
				return err
			}
		}
	}
	return nil
}
