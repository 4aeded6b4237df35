package topology

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"weir/topology/client"
)

// Role is what a topic is for.
type Role string

// The roles.
const (
	Source   Role = "source"   // the shop writes, weir reads
	Internal Role = "internal" // from group to group
	State    Role = "table"    // the newest record of each key counts: a group's rows, or what all processes follow
	Output   Role = "output"   // for whoever wants it
)

// TopicNode is a topic in the graph.
type TopicNode struct {
	Name string `json:"name"`
	Role Role   `json:"role" enum:"source,internal,table,output"`
	Key  string `json:"key"`
}

// GroupNode is a group in the graph: what it reads and writes, and the table that it keeps.
type GroupNode struct {
	Name   string   `json:"name"`
	Key    string   `json:"key"`
	Does   string   `json:"does"`
	Reads  []string `json:"reads"`
	Writes []string `json:"writes"`
	Table  string   `json:"table" doc:"empty if the group has no table"`
}

// ServerNode is the view server in the graph: the tables that it follows and the topics that it writes.
type ServerNode struct {
	Follows []string `json:"follows"`
	Writes  []string `json:"writes"`
}

// Graph is the way of events through topics and groups, in the order of the journey.
type Graph struct {
	Topics []TopicNode `json:"topics"`
	Groups []GroupNode `json:"groups"`
	Server ServerNode  `json:"server"`
	Edges  []Edge      `json:"edges"`
}

// ServerName is what edges call the view server.
const ServerName = "view server"

// Edge is one way that records go: from a topic into a group or the view server, or from there into a topic.
type Edge struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Kind     string `json:"kind" enum:"reads,writes,keeps,follows" doc:"keeps: a group's table; follows: the view server's copy of it"`
	Feedback bool   `json:"feedback,omitempty" doc:"true for edges that carry analysts' decisions back upstream"`
}

// The kinds of edges.
const (
	Reads   = "reads"
	Writes  = "writes"
	Keeps   = "keeps"
	Follows = "follows"
)

func (g *Graph) connect() {
	for _, group := range g.Groups {
		for _, t := range group.Reads {
			g.Edges = append(g.Edges, Edge{From: t, To: group.Name, Kind: Reads})
		}
		for _, t := range group.Writes {
			g.Edges = append(g.Edges, Edge{From: group.Name, To: t, Kind: Writes})
		}
		if group.Table != "" {
			g.Edges = append(g.Edges, Edge{From: group.Name, To: group.Table, Kind: Keeps})
		}
	}
	for _, t := range g.Server.Follows {
		g.Edges = append(g.Edges, Edge{From: t, To: ServerName, Kind: Follows})
	}
	for _, t := range g.Server.Writes {
		g.Edges = append(g.Edges, Edge{From: ServerName, To: t, Kind: Writes, Feedback: true})
	}
}

// EntityKey is the Key of groups with one row per customer, card, address or other entity.
const EntityKey = "kind:id"

const (
	metricKey = "metric/window/start/labels"
	aliasKey  = "field:value"
)

// Describe returns the graph under an installation's names. sources are its input topics; with none, the canonical three.
// Groups intake read those of rekeyed. aliases tells that group aliases finds the order of events that don't name it.
func Describe(n Names, rekeyed []string, aliases bool, sources ...TopicNode) Graph {
	if len(sources) == 0 {
		sources = []TopicNode{{Orders, Source, "order_id"}, {Payments, Source, "order_id"}, {Shipments, Source, "order_id"}}
	}
	var g Graph
	var reads []string // of group orders
	for _, s := range sources {
		if slices.Contains(rekeyed, s.Name) {
			s.Key = "any"
		} else {
			reads = append(reads, s.Name)
		}
		g.Topics = append(g.Topics, s)
	}
	outputs := []string{n.In(Forwarded), n.In(DeadLetters)}
	if aliases {
		outputs = append(outputs, n.In(References))
	}
	for _, s := range rekeyed {
		g.Topics = append(g.Topics, TopicNode{n.IntakeTable(s), State, "none"})
		g.Groups = append(g.Groups, GroupNode{n.Intake(s), "any", "routes each event to its order's partition",
			[]string{s}, outputs, n.IntakeTable(s)})
	}
	if aliases {
		g.add(n, GroupNamed(GroupAliases), nil)
	}
	if len(rekeyed) > 0 {
		g.Topics, reads = append(g.Topics, TopicNode{n.In(Forwarded), Internal, "order_id"}), append(reads, n.In(Forwarded))
	}
	g.Topics = append(g.Topics, TopicNode{n.In(Rules), State, "rule"}, TopicNode{n.In(MetricBook), State, "metric"})
	for _, group := range StandardGroups() {
		if group.Name == GroupOrders {
			g.add(n, group, reads)
		} else {
			g.add(n, group, nil)
		}
	}
	g.Topics = append(g.Topics, TopicNode{n.In(DeadLetters), Output, "unchanged"})
	g.Server.Writes = []string{n.In(Commands)}
	g.connect()
	return g
}

// add adds a group with its inputs, table and published topics. sources are further topics that it reads.
func (g *Graph) add(n Names, group Group, sources []string) {
	addTopics := func(role Role, names ...string) {
		for _, name := range n.AllIn(names) {
			if !slices.ContainsFunc(g.Topics, func(t TopicNode) bool { return t.Name == name && t.Role == role }) {
				g.Topics = append(g.Topics, TopicNode{name, role, group.Key})
			}
		}
	}
	addTopics(Internal, group.Inputs...)
	addTopics(State, group.Table())
	addTopics(Output, group.Publishes...)
	g.Groups = append(g.Groups, GroupNode{Name: n.In(group.Name), Key: group.Key, Does: group.Does,
		Reads:  slices.Concat(sources, n.AllIn(group.Inputs), n.AllIn(group.Definitions)),
		Writes: n.AllIn(group.Writes()), Table: n.In(group.Table())})
	g.Server.Follows = append(g.Server.Follows, n.In(group.Table()))
}

// WithWebhooks adds the group that turns webhooks in topics into events for others.
func (g Graph) WithWebhooks(n Names, topics, events []string) Graph {
	if len(topics) == 0 {
		return g
	}
	group := GroupNode{Name: n.In(GroupProviderWebhooks), Key: "any", Reads: topics, Writes: events,
		Does: "converts webhooks from shop systems and payment providers into events"}
	var nodes []TopicNode
	for _, t := range topics {
		nodes = append(nodes, TopicNode{t, Source, "any"})
	}
	g.Topics, g.Groups, g.Edges = append(nodes, g.Topics...), append([]GroupNode{group}, g.Groups...), nil
	g.connect()
	return g
}

// WithArchive adds the topic in which the orders group keeps expired orders for the view server.
func (g Graph) WithArchive(n Names) Graph {
	topic := n.In(Archive)
	g.Topics = append(slices.Clip(g.Topics), TopicNode{topic, State, "created/order_id"})
	g.Server.Follows = append(slices.Clip(g.Server.Follows), topic)
	g.Groups, g.Edges = slices.Clone(g.Groups), nil
	for i, group := range g.Groups {
		if group.Name == n.In(GroupOrders) {
			g.Groups[i].Writes = append(slices.Clip(group.Writes), topic)
		}
	}
	g.connect()
	return g
}

// WithTopics adds those of the given topics that are weir's own but not on the path of events, such as the lists. It
// also adds what the groups and the view server read and write according to the table of topics.
func (g Graph) WithTopics(n Names, specs []client.TopicSpec) Graph {
	g.Topics, g.Groups, g.Edges = slices.Clone(g.Topics), slices.Clone(g.Groups), nil
	for _, t := range OwnTopics() {
		name := n.In(t.Name)
		if !slices.ContainsFunc(specs, func(s client.TopicSpec) bool { return s.Name == name }) {
			continue
		}
		if !slices.ContainsFunc(g.Topics, func(node TopicNode) bool { return node.Name == name }) {
			g.Topics = append(g.Topics, t.node(name))
		}

		add := func(topics []string, isUsed bool) []string {
			if !isUsed || slices.Contains(topics, name) {
				return topics
			}
			return append(slices.Clip(topics), name)
		}
		for i := range g.Groups {
			group := &g.Groups[i]
			granted := t.users[strings.TrimPrefix(group.Name, n.Prefix)]
			group.Reads = add(group.Reads, granted&read != 0)
			group.Writes = add(group.Writes, granted&write != 0)
		}
		g.Server.Follows = add(g.Server.Follows, t.users[serve]&read != 0)
		g.Server.Writes = add(g.Server.Writes, t.users[serve]&write != 0)
	}
	g.connect()
	return g
}

// node returns the node of a topic that no group's entry names.
func (t OwnTopic) node(name string) TopicNode {
	switch {
	case t.Name == Forwarded:
		return TopicNode{name, Internal, "order_id"}
	case t.Cleanup == client.Delete:
		return TopicNode{Name: name, Role: Output}
	}
	return TopicNode{Name: name, Role: State}
}

// JSON is the graph for programs.
func (g Graph) JSON() ([]byte, error) { return json.MarshalIndent(g, "", "  ") }

// Text is the graph for a terminal.
func (g Graph) Text() string {
	var b strings.Builder
	for _, group := range g.Groups {
		fmt.Fprintf(&b, "%s  (key %s)\n  %s\n", group.Name, group.Key, group.Does)
		fmt.Fprintf(&b, "  reads   %s\n", strings.Join(group.Reads, ", "))
		if group.Table != "" {
			fmt.Fprintf(&b, "  keeps   %s\n", group.Table)
		}
		if len(group.Writes) > 0 {
			fmt.Fprintf(&b, "  writes  %s\n", strings.Join(group.Writes, ", "))
		}
		b.WriteByte('\n')
	}
	fmt.Fprintf(&b, "the view server\n  follows %s\n  writes  %s\n", strings.Join(g.Server.Follows, ", "), strings.Join(g.Server.Writes, ", "))
	return b.String()
}

// Mermaid is the graph as a flowchart: topics are cylinders, groups boxes.
func (g Graph) Mermaid() string {
	var b strings.Builder
	b.WriteString("flowchart LR\n")
	for i, t := range g.Topics {
		fmt.Fprintf(&b, "  t%d[(%q)]\n", i, t.Name)
	}
	id := func(name string) string {
		return fmt.Sprintf("t%d", slices.IndexFunc(g.Topics, func(t TopicNode) bool { return t.Name == name }))
	}
	for i, group := range g.Groups {
		fmt.Fprintf(&b, "  g%d[%q]\n", i, group.Name)
		for _, t := range group.Reads {
			fmt.Fprintf(&b, "  %s --> g%d\n", id(t), i)
		}
		for _, t := range append(slices.Clone(group.Writes), group.Table) {
			if t == "" {
				continue
			}
			fmt.Fprintf(&b, "  g%d --> %s\n", i, id(t))
		}
	}
	b.WriteString("  v[\"view server\"]\n")
	for _, t := range g.Server.Follows {
		fmt.Fprintf(&b, "  %s --> v\n", id(t))
	}
	for _, t := range g.Server.Writes {
		fmt.Fprintf(&b, "  v --> %s\n", id(t))
	}
	return b.String()
}
