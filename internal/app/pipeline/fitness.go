package pipeline

import (
	"errors"

	"weir/views/election"
	"weir/views/verdict/push"
)

// serveFitness adds the check that decides whether this server should lead. Server.Run attaches it to all tasks.
func (w *wiring) serveFitness() {
	w.fitness = election.NewFitness(w.checkFitness, w.deps.Logger)
	w.fitness.IsExcused = w.tables.Facts.HadOutage
	w.status.Probes.FailingDuty = w.fitness.FailingDuty
	w.register(w.fitness)
	w.tasks.Add("fitness to lead", w.fitness.Run)
}

// checkFitness returns why this server can do none of a leader's work, and why it can't do some of it.
func (w *wiring) checkFitness() (fatal, partial error) {
	fatal, partial = w.tables.CheckFitness()
	if p := &w.status.Probes; p.IsDiskFull() { // the copies work until their next write
		partial = errors.New("the disk of the data folder is full")
	} else if p.HasWrongKey != nil && p.HasWrongKey() {
		partial = errors.New("this server's key can't open the stored secrets of connections or receivers")
	}
	return fatal, partial
}

// serveFreshness gives the routes the reasons for a stale answer that the tables' progress doesn't show.
func (w *wiring) serveFreshness() {
	w.routes.KafkaAway = w.status.KafkaAway
	w.serveLoading()
	if judge := w.served.Verdicts; judge != nil {
		w.routes.StatusesLag = push.NewProbe(w.tables, judge).StatusesLag
	}
}
