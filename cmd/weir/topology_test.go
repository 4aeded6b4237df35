package main

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"weir/topology"
)

func TestTopologyListsEveryTopicThatWeirTopicsDoes(t *testing.T) {
	printed := func(args ...string) string {
		r := weir(t, invocation{args: append(args, "--prefix", "eu-"), env: []string{"WEIR_ACCESS_SIGN_IN=true"}})
		if r.code != 0 {
			t.Fatal(r.err)
		}
		return r.out
	}
	declared := regexp.MustCompile(`topicName: (\S+)`).FindAllStringSubmatch(
		printed("topics", "--format", "strimzi", "--brokers", vacant(t)), -1)
	var g topology.Graph
	if err := json.Unmarshal([]byte(printed("topology", "--format", "json")), &g); err != nil {
		t.Fatal(err)
	}
	if len(g.Topics) != len(declared) {
		t.Errorf("weir topology has %d topics, and weir topics %d", len(g.Topics), len(declared))
	}

	text, mermaid := printed("topology"), printed("topology", "--format", "mermaid")
	for _, match := range declared {
		name := strings.Trim(match[1], `"`)
		isInGraph := slices.ContainsFunc(g.Edges, func(e topology.Edge) bool { return e.From == name || e.To == name })
		if !isInGraph || !strings.Contains(text, "\n"+name+" ") || !strings.Contains(mermaid, `"`+name+`"`) {
			t.Errorf("%s is missing from an output, or nothing uses it", name)
		}
	}
	forwards := topology.Edge{From: "eu-weir-orders", To: "eu-weir-forwarded", Kind: topology.Writes}
	if !slices.Contains(g.Edges, forwards) {
		t.Errorf("the graph lacks %+v", forwards)
	}
}
