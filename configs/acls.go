package configs

import (
	"maps"
	"slices"

	"weir/topology"
	"weir/topology/client"
	"weir/topology/event/provider"
	"weir/views/sink"
	"weir/views/triage"
	"weir/views/webhook"
)

// The commands that need their own Kafka ACLs.
const (
	ACLsOfTopics  = "topics" // weir topics --ensure
	ACLsOfProcess = "process"
	ACLsOfServe   = "serve"
	ACLsOfReplay  = "replay" // also weir generate
	ACLsOfForget  = "forget"
	ACLsOfSink    = "sink"
)

// ACLs returns the minimum ACLs that a command needs. The result depends on Rekeyed and Aliases.On, which are detected
// from the cluster.
func (c *Config) ACLs(command string) ([]client.ACL, error) {
	inputs, err := c.inputs()
	if err != nil {
		return nil, err
	}
	specs, err := c.TopicSpecs()
	if err != nil {
		return nil, err
	}
	a := &acls{Config: c, inputs: inputs}
	if c.Muted { // also include the ACLs that it will need once it is unmuted
		active := *c
		active.Muted = false
		later, err := active.ACLs(command)
		if err != nil {
			return nil, err
		}
		a.Add(later)
	}
	if command == ACLsOfSink {
		a.sink()
		return a.List(), nil
	}
	if command == ACLsOfReplay {
		a.streams(client.OpWrite, client.OpDescribeConfigs)
		return a.List(), nil
	}
	if command == ACLsOfForget {
		a.forget()
		return a.List(), nil
	}
	a.intake(command)
	for _, s := range specs {
		a.Allow(client.TopicACL, s.Name, client.OpDescribe)
		if command != ACLsOfServe { // the other commands check topic settings
			a.Allow(client.TopicACL, s.Name, client.OpDescribeConfigs)
		}
		if command == ACLsOfTopics {
			a.Allow(client.TopicACL, s.Name, client.OpCreate)
		}
	}
	switch command {
	case ACLsOfTopics:
		for _, s := range c.OptionalTopics() {
			a.Allow(client.TopicACL, s.Name, client.OpDescribe, client.OpDescribeConfigs, client.OpCreate)
		}
	case ACLsOfProcess:
		a.process()
	case ACLsOfServe:
		a.serve()
	}
	return a.List(), nil
}

// AllGroups allows reading the offsets of every consumer group, so that no unread record is deleted.
var AllGroups = client.ACL{Type: client.GroupACL, Name: "*", Operations: []client.Operation{client.OpDescribe}}

// forget adds the ACLs for erasing a customer from weir's own topics.
func (a *acls) forget() {
	n := a.Names()
	for _, t := range topology.TopicErasures() {
		switch topic := n.In(t.Topic); t.Erasure {
		case topology.RewriteRows, topology.AwaitRetention:
			a.Allow(client.TopicACL, topic, client.OpRead, client.OpDescribeConfigs)
		case topology.ReplaceValues, topology.AmendRevisions:
			a.Allow(client.TopicACL, topic, client.OpRead, client.OpWrite, client.OpDescribeConfigs)
		case topology.TrimConsumed, topology.TrimOnRequest, topology.DropRecords, topology.AnonymizeRecords:
			a.Allow(client.TopicACL, topic, client.OpRead, client.OpWrite, client.OpDelete, client.OpDescribeConfigs)
		case topology.DeleteRequests:
			a.Allow(client.TopicACL, topic, client.OpCreate, client.OpRead, client.OpWrite, client.OpDelete,
				client.OpDescribeConfigs, client.OpAlterConfigs)
		}
	}
	a.Allow(client.TxnACL, n.In(topology.Rules)+"-writer", client.OpWrite)
	for _, in := range a.inputs { // the receipt shows their retention
		a.Allow(client.TopicACL, in.Topic, client.OpDescribe, client.OpDescribeConfigs)
	}
	a.Add([]client.ACL{AllGroups})
	a.Allow(client.TxnACL, n.In("weir-forget"), client.OpWrite)
	a.Allow(client.GroupACL, n.In("weir-forget"), client.OpRead)
}

type acls struct {
	*Config
	client.ACLs
	inputs []Input
}

// intake adds the ACLs for detecting which sources need an intake group. weir samples a source's newest records, unless
// the group's table already exists.
func (a *acls) intake(command string) {
	n := a.Names()
	for _, in := range a.inputs {
		if !in.Rekeyed || command != ACLsOfServe {
			a.Allow(client.TopicACL, in.Topic, client.OpRead)
		}
		a.Allow(client.TopicACL, n.IntakeTable(in.Topic), client.OpDescribe)
	}
	a.Allow(client.TopicACL, n.In(topology.TableAliases), client.OpDescribe)
	a.Allow(client.GroupACL, n.In(topology.GroupOrders), client.OpDescribe)
}

func (a *acls) process() {
	n := a.Names()
	runs := map[string]bool{}
	for _, group := range a.Groups {
		runs[n.In("weir-"+group)] = true
	}
	for _, g := range a.Graph(a.inputs).Groups {
		_, isIntake := n.IntakeSource(g.Name)
		if !runs[g.Name] && !(runs[n.In(topology.GroupOrders)] && (isIntake || g.Name == n.In(topology.GroupAliases))) {
			continue
		}
		a.Allow(client.GroupACL, g.Name, client.OpRead)
		if a.Guarantee == "exactly_once" {
			a.AllowPrefix(client.TxnACL, g.Name+"-", client.OpWrite)
		}
		for _, topic := range g.Reads {
			a.Allow(client.TopicACL, topic, client.OpRead)
		}
		for _, topic := range g.Writes {
			a.Allow(client.TopicACL, topic, client.OpWrite)
		}
		a.Allow(client.TopicACL, g.Table, client.OpRead, client.OpWrite)
	}
	if runs[n.In(topology.GroupOrders)] { // the orders group checks for this topic, and uses it if it exists
		a.Allow(client.TopicACL, n.In(topology.Forwarded), client.OpDescribe)
		if a.Facts.Retention > 0 { // to find the records that are due for deletion
			a.Allow(client.TopicACL, n.In(topology.Archive), client.OpRead, client.OpDescribeConfigs)
		}
		if a.forwards() {
			a.Allow(client.TopicACL, n.In(topology.Forwarded), client.OpRead, client.OpWrite)
		}
	}
	a.books()
	a.Allow(client.TopicACL, n.In(topology.Erasures), client.OpRead)
	if runs[n.In(topology.GroupAlerts)] {
		a.webhooks()
	}
	if topics := a.WebhookTopics(); len(topics) > 0 {
		a.Allow(client.GroupACL, n.In(topology.GroupProviderWebhooks), client.OpRead)
		for topic := range topics {
			a.Allow(client.TopicACL, topic, client.OpRead)
		}
		a.providers()
	}
}

// books adds the ACLs for rules, metrics, lists, settings and products. Every process follows these topics, and
// publishes the rules and metrics from its files.
func (a *acls) books() {
	n := a.Names()
	a.Allow(client.TopicACL, n.In(topology.MetricBook), client.OpRead, client.OpWrite)
	a.Allow(client.TopicACL, n.In(topology.Lists), client.OpRead)
	a.Allow(client.TopicACL, n.In(topology.Settings), client.OpRead)
	if a.Rules.File != RulesOff {
		a.Allow(client.TopicACL, n.In(topology.Rules), client.OpRead, client.OpWrite)
	}
	if a.Topics.Products != "" {
		a.Allow(client.TopicACL, a.Topics.Products, client.OpRead)
	}
}

// webhooks adds the ACLs for alert receivers, each of which has its own consumer group.
func (a *acls) webhooks() {
	n := a.Names()
	for _, r := range a.Webhooks {
		a.Allow(client.GroupACL, n.In(webhook.GroupPrefix+r.Name), client.OpRead)
		if r.Format != webhook.Alertmanager { // Alertmanager receivers read the alerts table instead
			a.Allow(client.TopicACL, n.In(topology.Alerts), client.OpRead)
			a.Allow(client.TopicACL, n.In(topology.DeadLetters), client.OpWrite)
		}
		if group := r.IncidentsGroup(); group != "" {
			topic := topology.IncidentEvents
			if r.Format == webhook.Alertmanager {
				topic = topology.Incidents
			}
			a.Allow(client.GroupACL, n.In(group), client.OpRead)
			a.Allow(client.TopicACL, n.In(topic), client.OpRead)
		}
		if group := r.CasesGroup(); group != "" {
			a.Allow(client.GroupACL, n.In(group), client.OpRead)
			a.Allow(client.TopicACL, n.In(topology.CaseEvents), client.OpRead)
		}
		if group := r.DigestsGroup(); group != "" {
			a.Allow(client.GroupACL, n.In(group), client.OpRead)
			a.Allow(client.TopicACL, n.In(topology.Digests), client.OpRead)
		}
	}
}

// storedReceivers adds the ACLs for the receivers that admins enter in the dashboard. View servers deliver to them.
func (a *acls) storedReceivers() {
	n := a.Names()
	a.AllowPrefix(client.GroupACL, n.In(webhook.GroupPrefix+webhook.StoredPrefix), client.OpRead)
	for _, topic := range []string{topology.IncidentEvents, topology.CaseEvents, topology.Digests} {
		a.Allow(client.TopicACL, n.In(topic), client.OpRead)
	}
	a.Allow(client.TopicACL, n.In(topology.DeadLetters), client.OpWrite)
}

func (a *acls) serve() {
	n, g := a.Names(), a.Graph(a.inputs)
	for _, group := range g.Groups {
		a.Allow(client.GroupACL, group.Name, client.OpDescribe)
	}
	for _, r := range a.Webhooks {
		a.Allow(client.GroupACL, n.In(webhook.GroupPrefix+r.Name), client.OpDescribe)
	}
	for _, topic := range g.Server.Follows {
		a.Allow(client.TopicACL, topic, client.OpRead)
	}
	for _, topic := range g.Server.Writes {
		a.Allow(client.TopicACL, topic, client.OpWrite)
	}
	a.Allow(client.TopicACL, n.In(topology.DeadLetters), client.OpRead)
	if a.forwards() { // for labels, and to undo imports
		a.Allow(client.TopicACL, n.In(topology.Forwarded), client.OpWrite)
	}
	a.Allow(client.TopicACL, n.In(topology.Lists), client.OpCreate, client.OpWrite)
	a.Allow(client.TxnACL, triage.TransactionalID(n.In(topology.Commands)), client.OpWrite)
	a.books()
	a.elected(topology.Incidents, topology.IncidentEvents)
	a.elected(topology.Cases, topology.CaseEvents)
	a.elected(topology.Digests, topology.Digests)
	a.elected(topology.Connections, topology.Connections)
	a.Allow(client.TopicACL, n.In(topology.Imports), client.OpCreate, client.OpRead, client.OpWrite)
	a.storedReceivers()
	a.Allow(client.TopicACL, n.In(topology.Assessments), client.OpCreate, client.OpRead, client.OpWrite,
		client.OpDescribeConfigs)
	a.holds()
	if a.Outcomes.LearnWeekly {
		a.elected(topology.Learning, topology.Learning)
	}
	for _, book := range n.AllIn([]string{topology.Monitors, topology.Panels, topology.Settings}) {
		a.Allow(client.TopicACL, book, client.OpCreate, client.OpRead, client.OpWrite)
		a.Allow(client.TxnACL, book+"-writer", client.OpWrite)
	}
	for _, book := range []string{topology.Rules, topology.MetricBook} {
		if book != topology.Rules || a.Rules.File != RulesOff {
			a.Allow(client.TxnACL, n.In(book)+"-writer", client.OpWrite)
		}
	}
	if a.Access.On() { // the dashboard manages tokens and shows the audit log
		for _, topic := range []string{topology.Tokens, topology.Audit} {
			a.Allow(client.TopicACL, n.In(topic), client.OpRead, client.OpWrite, client.OpDescribeConfigs)
		}
	}
	if a.Serve.EventsTokenFile != "" {
		a.streams(client.OpWrite)
	}
	if slices.ContainsFunc(provider.Names(), func(name string) bool { return a.Providers.SecretFile(name) != "" }) {
		a.providers()
	}
}

// elected adds the ACLs for electing the view server that writes the topics `state` and `events`, and for writing them.
func (a *acls) elected(state, events string) {
	n := a.Names()
	a.Allow(client.TopicACL, n.In(state), client.OpCreate, client.OpRead, client.OpWrite)
	a.Allow(client.TopicACL, n.In(events), client.OpCreate, client.OpWrite)
	a.Allow(client.GroupACL, n.In(state), client.OpRead)
	a.Allow(client.TxnACL, n.In(state)+"-writer", client.OpWrite)
}

// sink adds the ACLs for reading the exported tables and the current metric definitions.
func (a *acls) sink() {
	for _, topic := range sink.Topics(a.Names()) {
		a.Allow(client.TopicACL, topic, client.OpRead, client.OpDescribeConfigs)
	}
	a.Allow(client.TopicACL, a.Names().In(topology.MetricBook), client.OpRead)
	a.Allow(client.TopicACL, a.Names().In(topology.Assessments), client.OpRead, client.OpDescribeConfigs)
	a.Allow(client.TopicACL, a.Names().In(topology.Audit), client.OpWrite) // to record where data is exported
}

// providers adds the ACLs for writing events from provider webhooks to the source topics.
func (a *acls) providers() {
	for _, topic := range []string{a.Topics.Orders, a.Topics.Payments, a.Topics.Shipments} {
		a.Allow(client.TopicACL, topic, client.OpWrite)
	}
}

// streams allows operations on the topics to which weir writes events on the shop's behalf.
func (a *acls) streams(operations ...client.Operation) {
	topics := a.StreamTopics()
	for _, stream := range slices.Sorted(maps.Keys(topics)) {
		a.Allow(client.TopicACL, topics[stream], operations...)
	}
}
