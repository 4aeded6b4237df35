package pipeline

import (
	"weir/topology/statefile"
	"weir/views/status"
)

// fullDiskBytes is the free space below which a view server's next write is likely to fail.
const fullDiskBytes = 1 << 20

// serveFaults sets the probes that the status uses to find faults, except those set by serveStatuses.
func (w *wiring) serveFaults() {
	p := &w.status.Probes
	p.Reporter, p.Tasks = w.deps.Reporter, w.tasks.Status
	if w.deps.Settings != nil {
		p.HasWrongKey = w.deps.Settings.HasWrongKey
	}
	p.IsDiskFull = func() bool { // the broker of weir up gives up earlier
		return w.deps.Groups.Blocked() || statefile.FreeBytes(w.cfg.ViewsDir()) < fullDiskBytes
	}
	if p.AreStatusesBehind != nil {
		p.Leads = w.leads
	}
}

// Faults returns the faults that only this server can see.
func (s *Server) Faults() []status.Fault { return s.parts.status.OwnFaults() }
