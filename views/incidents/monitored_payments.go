package incidents

import (
	"net/url"
	"time"

	"weir/views/query"
)

const successRate = "payment_success_rate"

// countPayments adds the failed payments and their errors to the incident of a monitor on payments. The incident stands
// without them, so it leaves out what it can't read, such as minutes that have expired.
func (k *checker) countPayments(in *Incident, where []string, src query.Metrics, at, now time.Time) {
	if in.Metric != successRate && in.Metric != failedPayments {
		return
	}
	count := func(metric string) int64 {
		q, err := k.Catalogue.Parse(metric, url.Values{"window": {query.WindowAll}, "where": where,
			"from": {timeParam(in.Since)}, "to": {timeParam(at.Add(time.Minute - 1).Truncate(time.Minute))}})
		if err != nil {
			return 0
		}
		a, err := query.Run(q, src, now)
		if err != nil || len(a.Series) == 0 || len(a.Series[0].Points) == 0 {
			return 0
		}
		return a.Series[0].Points[0].Count
	}
	if in.Actual.Failed = count(failedPayments); in.Actual.Failed > 0 {
		in.Actual.Of = count(successRate)
		in.Errors, _ = k.declineCodes(where, in.Since, nil, src, at, now)
	}
}
