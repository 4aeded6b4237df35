package train

import (
	"context"
	"slices"

	"weir/views/dataset"
	"weir/views/suggest"
)

// refit fits a model that has held again, on all labels, and returns the one to use.
//
// Both models' scores estimate the chance of fraud, so the tested threshold keeps its meaning. It rises only if the new
// model would hit clearly more of the test period's good orders than the report says.
func (r *Training) refit(ctx context.Context, tested *fitted, s *dataset.Split, o Options) (*fitted, error) {
	if s.Final == nil {
		return tested, nil
	}
	f, err := fit(ctx, s.Final.Table, s.Final.Rows, func(step string, done, total int64) {
		if o.Progress != nil {
			o.Progress(step+" on all labels", done, total)
		}
	})
	if err != nil {
		return nil, err
	}
	test := f.score(s.Test)
	i := slices.IndexFunc(thresholds, func(threshold float64) bool {
		own, promised := figures(test, from(threshold)), &r.Measured.Figures
		return threshold >= tested.threshold && own.GoodShare.Value <= promised.GoodShare.High &&
			own.Recall.High >= promised.Recall.Low
	})
	if i < 0 {
		r.Warnings = append(r.Warnings, "The file has the tested model. One that was fitted on all labels did clearly "+
			"worse on the test period, so fraud may have changed since.")
		return tested, nil
	}
	f.threshold = thresholds[i]
	r.Final = &FinalModel{FinalFit: suggest.FinalFitOf(s.Final), Threshold: f.threshold, Inputs: f.inputs}
	return f, nil
}
