package push

import (
	"testing"
	"time"

	"weir/topology/rule"
	"weir/views"
	"weir/views/internal/marks"
	"weir/views/verdict"
)

func TestDecidingOneOrderStartsNoScan(t *testing.T) {
	now, judge := time.Now(), &verdict.Judge{Rules: new(rule.Current)}
	for entity, want := range map[string]bool{marks.Mark{Order: "o"}.Entry().Entity: false, "order:o": false,
		"card:c": true} {
		r := newRecording(&Recorder{cfg: RecorderConfig{Judge: judge}}, new(views.Feed))
		r.needsScan, r.scanAt, r.rules = false, now.Add(time.Hour), judge.Rules.Load()
		r.listed.Note(entity)
		if r.collect(now); r.needsScan != want {
			t.Errorf("%s: needsScan is %t", entity, r.needsScan)
		}
	}
}
