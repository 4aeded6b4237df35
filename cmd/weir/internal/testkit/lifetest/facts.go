package lifetest

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"time"
)

// checkFacts verifies that the store of facts has each day's figures as the streaming metrics do, without a rebuild.
func (l *life) checkFacts() {
	for _, metric := range []string{"orders", "gmv", "revenue", "refunds"} {
		stream, facts := l.daily(metric, ""), l.daily(metric, "&source=facts")
		if !maps.Equal(facts, stream) {
			l.Errorf("%s differs:\nfacts  %v\nstream %v", metric, facts, stream)
		}
	}
	if s := l.status().Facts; s == nil || !s.Complete || s.Rebuilds > 0 {
		l.Errorf("the store of facts is %+v", s)
	}
}

// daily returns a metric's values other than 0, by day and currency.
func (l *life) daily(metric, params string) map[entry]int64 {
	var answer struct {
		Meta   struct{ Partial bool }
		Series []struct {
			Labels struct{ Currency string }
			Points []struct {
				Start time.Time
				Value json.Number
			}
		}
	}
	l.weir.get("/v1/metrics/"+metric+"?window=1d&by=currency&from=now-60d"+params, &answer)
	if answer.Meta.Partial {
		l.Errorf("%s%s is partial", metric, params)
	}
	values := map[entry]int64{}
	for _, s := range answer.Series {
		for _, p := range s.Points {
			if amount, _ := p.Value.Int64(); amount != 0 {
				values[entry{metric, l.shop.dayOf(p.Start), s.Labels.Currency}] += amount
			}
		}
	}
	return values
}

// filesOfFactsWith returns the files of the store of facts that contain a text.
func (l *life) filesOfFactsWith(text string) (paths []string) {
	dir := filepath.Join(l.weir.data, "views", "facts")
	must(l.T, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(text)) {
			paths = append(paths, path)
		}
		return err
	}))
	return paths
}
