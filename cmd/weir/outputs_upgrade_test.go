package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/lib/tasks"
	"weir/topology"
	"weir/views/faults"
)

// joinAsOlder adds a member to a group that names no format, like an instance of 66e49f6.
func joinAsOlder(t *testing.T, kafka, group string) (leave func()) {
	t.Helper()
	joined := make(chan struct{}, 1)
	cl, err := kgo.NewClient(kgo.SeedBrokers(kafka), kgo.ConsumerGroup(group), kgo.ConsumeTopics(topology.Orders),
		kgo.OnPartitionsAssigned(func(context.Context, *kgo.Client, map[string][]int32) { tasks.Wake(joined) }))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Close)
	select {
	case <-joined:
	case <-time.After(patience):
		t.Fatal("couldn't join " + group)
	}
	return cl.LeaveGroup
}

func TestOutputsWaitForTheLastOlderInstance(t *testing.T) {
	const refusal = `(?s)nothing was changed.*an older version of weir runs on .*hours, states; upgrade every`
	d := newDesk(t)
	outputs := d.file("outputs.yaml", testOutputs)
	plain := d.file("plain.yaml", "metrics: [{name: plain, on: order.created, value: count}]\n")

	leave := joinAsOlder(t, d.kafka, topology.GroupMetrics)
	d.metrics(exitRefused, refusal, "apply", outputs)
	if out, code := d.run("", "apply", outputs); code != exitRefused || !regexp.MustCompile(refusal).MatchString(out) {
		t.Errorf("weir apply: exit code %d: %s", code, out)
	}
	d.metrics(0, "revision 1 is now active", "apply", plain)
	leave()
	d.metrics(0, "revision 2 is now active", "apply", outputs)

	// It can't compile a revision with outputs, so it would miss any other change too. Removals lead out of that.
	joinAsOlder(t, d.kafka, topology.GroupOrders)
	d.metrics(exitRefused, refusal, "apply", d.file("more.yaml",
		"metrics: [{name: more, on: order.created, value: count}]\n"))
	all := d.metrics(0, "name: states", "export")
	d.metrics(0, "removed +output +states", "apply", "--prune",
		d.file("fewer.yaml", all[:strings.LastIndex(all, "  - ")]))
	d.metrics(0, "removed +output +hours", "rollback", "1")
	d.metrics(exitRefused, refusal, "rollback", "2")
}

// olderFaults returns the subjects of the faults about an older version.
func (r *running) olderFaults() (subjects []string) {
	s, _ := r.status()
	for _, f := range s.Faults {
		if f.Cause == faults.Older {
			subjects = append(subjects, f.Subject)
		}
	}
	return subjects
}

func TestOutputsInARollingUpgrade(t *testing.T) {
	if os.Getenv("WEIR_CRASH") == "" {
		t.Skip("too slow for make test; run `make crash`")
	}
	const output = "outputs: [{name: hours, metrics: [orders, gmv], by: [country], window: 1h, topic: hours, " +
		"from: stored}]"
	old := releasedBinary(t, released, "WEIR_RELEASED")
	o := newOperator(t, "")
	o.config = strings.Replace(o.config, "idle: 1s", "idle: 1h", 1) // see outputSettings
	m := newMarket(t, o.kafka)
	sellWith := func(binary string) {
		o.process.stop()
		o.process = startVersion(t, binary, "process", o.config, "process", "--instance", "a", "--data", o.data)
		o.process.says(`generation started.*group=weir-orders`)
		m.sell(30)
		o.serve.awaitAnswer("", fmt.Sprint("/v1/orders/o-", len(m.sold)-1), `"customer_id"`)
	}
	change := func(method, body string) (int, string) {
		request, err := http.NewRequestWithContext(t.Context(), method,
			o.serve.api+"/v1/metric-definitions/hours?author=ann", strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Content-Type", "application/yaml")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return response.StatusCode, string(text)
	}
	isAdded := func() bool {
		code, _ := change(http.MethodPut, output)
		return code == http.StatusOK
	}

	sellWith(old)
	code, body := change(http.MethodPut, output)
	if code != http.StatusUnprocessableEntity || !strings.Contains(body, "older version of weir runs on a,") {
		t.Fatalf("beside the older instance: %d %s", code, body)
	}
	sellWith("")
	o.serve.wait("the output's admission", isAdded)
	o.serve.eventually("hours", m.hoursDiffer)
	if found := o.serve.olderFaults(); len(found) > 0 {
		t.Errorf("the upgrade alone gives faults about %v", found)
	}

	// The fault outlasts the older instance, until its fix has brought the missing events back.
	hasFault := func() bool { return slices.Equal(o.serve.olderFaults(), []string{"hours"}) }
	sellWith(old)
	o.serve.wait("the fault", hasFault)
	sellWith("")
	o.serve.stop()
	o.serve = startServe(t, o.config)
	o.serve.wait("the fault after the next upgrade", hasFault)

	change(http.MethodDelete, "")
	o.serve.wait("the output's admission", isAdded)
	m.mayRepeat = true
	o.serve.eventually("hours", m.hoursDiffer)
	o.serve.wait("the end of the fault", func() bool { return len(o.serve.olderFaults()) == 0 })
}
