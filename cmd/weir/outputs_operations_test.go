package main

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"weir/internal/testkit/tier"
	"weir/topology"
)

// newOutputOperator starts an installation with testOutputs, which have sent a first hour.
func newOutputOperator(t *testing.T, settings string) (*operator, *market) {
	tier.Slow(t)
	o := newOperator(t, settings)
	o.process.stop()
	o.config = strings.Replace(o.config, "idle: 1s", "idle: 1h", 1) // see outputSettings
	o.start()

	applyOutputs(t, o.kafka, testOutputs)
	m := newMarket(t, o.kafka)
	m.sell(60)
	m.expectAll(o.serve)
	return o, m
}

func TestOutputsSendNothingTwiceAfterARepartition(t *testing.T) {
	o, m := newOutputOperator(t, "")
	m.sell(60)
	o.run("kafka: Add partitions", "weir topics repartition", "--partitions", "5")
	m.cl = dial(t, o.kafka)
	m.sell(60)
	m.expectAll(o.serve)
}

func TestOutputsContinueAfterARestore(t *testing.T) {
	o, m := newOutputOperator(t, "")
	m.mayRepeat = true
	m.sell(60)
	o.backUpAndRestore(func() {
		o.start()
		m.sell(60)
		m.expectAll(o.serve)
		o.process.stop()
		o.awaitNoMembers(topology.GroupOrders)
		o.awaitNoMembers(topology.GroupMetrics)
		o.deleteTopic("order-states") // as on a new cluster
	})
	m.cl = dial(t, o.kafka)
	m.sell(60)
	m.expectAll(o.serve)
}

func TestOutputsContinueAfterARebuildOfTheMetrics(t *testing.T) {
	o, m := newOutputOperator(t, "")
	m.mayRepeat = true
	m.sell(60)
	o.deleteTables(topology.GroupMetrics)
	m.hour = m.hour.Add(-time.Hour) // the window that was open
	m.sell(60)
	o.start()
	m.expectAll(o.serve)
}

func TestARebuildOfTheOrdersLeavesEarlierWindowsAlone(t *testing.T) {
	o, m := newOutputOperator(t, "max_future: 3h\n")
	m.mayRepeat = true
	sent := len(readCommitted(t, m.cl, "hours"))
	o.deleteTables(topology.GroupOrders, topology.GroupMetrics, topology.GroupEntities)
	lost := kadm.Offsets{}
	lost.AddOffset(topology.Orders, 0, 10, -1)
	if _, err := o.adm.DeleteRecords(t.Context(), lost); err != nil {
		t.Fatal(err)
	}
	o.start()

	// This order is in the next whole window, which is sent after all that the sources still had.
	m.hour = time.Now().UTC().Truncate(time.Hour).Add(time.Hour)
	m.sell(1)
	o.serve.eventually("hours", m.hoursDiffer)
	o.serve.eventually("states", m.statesDiffer)
	if n := len(readCommitted(t, m.cl, "hours")); n != sent+1 {
		t.Errorf("%d records followed the rebuild, want 1", n-sent)
	}
}

func TestAtLeastOnceARefusedRecordIsNeitherLostNorCountedTwice(t *testing.T) {
	o, m := newOutputOperator(t, "guarantee: at_least_once\n")
	m.mayRepeat = true
	for output, topic := range map[string]string{"hours": "hours", "states": "order-states"} {
		m.limitRecords(topic, "70")
		m.sell(60)
		o.serve.awaitOutputFault(output, "too large")
		m.sell(60)
		m.limitRecords(topic, "1048588")
		m.expectAll(o.serve)
	}

	o.deleteTopic("order-states")
	m.sell(60)
	o.serve.eventually("hours", m.hoursDiffer)
	m.cl = dial(t, o.kafka)
	m.expectAll(o.serve)
	o.process.neverFailed()
}
