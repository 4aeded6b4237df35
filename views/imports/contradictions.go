package imports

import (
	"context"
	"slices"
	"time"

	"weir/internal/files/crosscheck"
	"weir/topology/sheet/detect"
)

// crosscheck compares the readings with the tables' values. It sets the survey's questions, which are the detector's
// and then the contradictions, and the alternatives of each guess.
func (s *survey) crosscheck(ctx context.Context, open []detect.Question, a *Answers) error {
	var tables []crosscheck.Table
	for i, r := range s.readings {
		// A known export only needs a look where the user has overruled its preset, or has to answer a question.
		if r.Preset == "" || len(a.Columns) > 0 || len(open) > 0 {
			tables = append(tables, crosscheck.Table{Table: r.Table, Mappings: r.Mappings, IsGuess: s.isGuess(&r),
				Sample: r.Sample})
		}
		s.readings[i].Sample = nil // an upload keeps only the smaller sample of the checks
	}
	samples, err := crosscheck.Read(ctx, tables, len(s.readings), crosscheck.Answers{Columns: a.Columns,
		Currency: a.Currency, TimeZone: a.TimeZone, Money: a.Money, DecimalMark: a.DecimalMark,
		HasStatuses: len(a.Statuses) > 0, Accept: a.Accept}, time.Now())
	if err != nil {
		return err
	}
	for _, q := range open {
		next := crosscheck.Question{Table: q.Table, Text: q.Text}
		for _, choice := range q.Choices {
			next.Options = append(next.Options, crosscheck.Option{Flag: "--" + q.Flag, Answer: choice, Samples: []string{}})
		}
		s.open = append(s.open, next)
	}
	s.samples = samples
	s.ask()
	s.alternatives = map[string]map[string][]Option{}
	for _, t := range tables {
		if t.IsGuess {
			s.alternatives[t.Name] = map[string][]Option{}
			for field, options := range samples.Alternatives(t.Name) {
				s.alternatives[t.Name][field] = optionsOf(options)
			}
		}
	}
	return nil
}

// ask sets the survey's questions.
func (s *survey) ask() {
	s.questions = []Question{}
	for _, from := range s.samples.Questions(s.open) {
		q := Question{Flag: from.Options[0].Flag, Text: from.Text, Choices: []string{}, Options: optionsOf(from.Options),
			isAboutSums: from.IsAboutSums}
		if i := slices.IndexFunc(s.open, func(open crosscheck.Question) bool { return open.Text == q.Text }); i >= 0 {
			q.Flag = s.open[i].Options[0].Flag
		}
		last := q.Options[len(q.Options)-1]
		q.canWait = last.Flag == "--accept" && (last.Answer == "shipped" || last.Answer == "later")
		if isAboutCurrency(q) {
			q.Text += " Any other code works too, as in --currency KRW."
		}
		hasColumn := slices.ContainsFunc(q.Options, func(o Option) bool { return o.Flag == "--column" })
		for i, o := range q.Options {
			if o.Flag == q.Flag {
				q.Choices = append(q.Choices, o.Answer)
			}
			if o.Flag == "--currency" && hasColumn { // whoever passes over the column of currencies has seen it
				q.Options[i].Also = []Flag{{"--accept", "currency"}}
			}
		}
		s.questions = append(s.questions, q)
	}
}

// isGuess reports whether the detector has made a table's mappings without a preset.
func (s *survey) isGuess(r *detect.Reading) bool {
	return len(r.Mappings) > 0 && r.Preset == "" && slices.Contains(s.detected, r.Table)
}

func optionsOf(from []crosscheck.Option) (options []Option) {
	for _, o := range from {
		next := Option{Flag: o.Flag, Answer: o.Answer, Summary: o.Summary, Samples: o.Samples}
		for _, more := range o.Also {
			next.Also = append(next.Also, Flag{more.Flag, more.Answer})
		}
		options = append(options, next)
	}
	return options
}
