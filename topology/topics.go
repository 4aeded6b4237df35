package topology

import (
	"slices"
	"time"

	"weir/topology/client"
)

// The names of weir's own topics, without the installation's prefix.
const (
	Deltas       = "weir-deltas"         // orders → metrics: table.Cell, key = metric row
	Observations = "weir-observations"   // orders → entities: bundles of table.Observation (table.BundleKey)
	Findings     = "weir-findings"       // orders and entities → alerts: table.Finding, key = the alert's kind:id
	Commands     = "weir-alert-commands" // views → alerts: table.Decision, key as of findings
	Alerts       = "alerts"              // alerts → whoever wants them: CloudEvents in JSON, key as of findings
	Forwarded    = "weir-forwarded"      // intake, aliases, orders and views → orders: events for another partition
	References   = "weir-references"     // intake → aliases: table.Reference, key = alias

	DeadLetters       = "weir-dead-letters"
	Rules             = "weir-rules"
	MetricBook        = "weir-metric-book"
	Tokens            = "weir-tokens" // access.Token by id
	Audit             = "weir-audit"  // access.Deed in JSON
	Incidents         = "weir-incidents"
	IncidentEvents    = "weir-incident-events" // CloudEvents in JSON, key = incident id
	Monitors          = "weir-monitors"
	Panels            = "weir-panels"
	Assessments       = "weir-assessments" // assessment.Record in JSON, key = order id and assessment id
	Lists             = "weir-lists"
	Settings          = "weir-settings"
	Imports           = "weir-imports"
	Archive           = "weir-archive" // key = creation time and order id
	Holds             = "weir-holds"
	Cases             = "weir-cases"
	CaseEvents        = "weir-case-events" // CloudEvents in JSON, key = case id
	Digests           = "weir-digests"     // CloudEvents in JSON, key = kind
	Learning          = "weir-learning"
	Connections       = "weir-connections"
	Health            = "weir-health"   // key = command and name of a process
	Erasures          = "weir-erasures" // erasure.Request by id
	RestoreUnfinished = "weir-restore-unfinished"
)

// topics lists every topic that doesn't follow from the groups. ACLs, `weir topics`, the doctor, erasure, backups,
// upgrades and the manual's table are all derived from this list. A new topic must be Optional, because existing ACLs
// don't cover it.
var topics = []OwnTopic{
	{Name: DeadLetters, Purpose: "invalid input and failed deliveries", Cleanup: client.Delete, IsPartitioned: true,
		Created: Everywhere, users: users{serve: read | write},
		Erasure: DropRecords, Backup: Saved, Upgrade: NotCopied},
	{Name: Rules, Purpose: "revisions of the rules", Cleanup: client.Compact, IsPartitioned: true,
		Created: Everywhere, When: WithRules, users: users{process: read | write, serve: read | write | commit},
		Erasure: AmendRevisions, Backup: Saved, Upgrade: NotCopied},
	{Name: MetricBook, Purpose: "revisions of the metrics", Cleanup: client.Compact, IsPartitioned: true,
		Created: Everywhere, users: users{process: read | write, serve: read | write | commit, sink: read},
		Erasure: AmendRevisions, Backup: Saved, Upgrade: NotCopied},

	{Name: Tokens, Purpose: "API tokens, users and sign-outs", Cleanup: client.Compact,
		Created: Required, When: WithSignIn, users: users{serve: read | write | inspect},
		Erasure: NoPersonalData, Backup: Saved, Upgrade: Merged}, // only staff and programs
	{Name: Audit, Purpose: "who saw or did what", Cleanup: client.Delete,
		Created: Required, When: WithSignIn, users: users{serve: read | write | inspect, sink: write, backup: write},
		Erasure: AnonymizeRecords, Backup: Saved, Upgrade: LeftInPlace},

	{Name: Incidents, Purpose: "incidents, decisions and marks", Cleanup: client.Compact,
		Created: Optional, users: users{serve: elected},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: Merged}, // marks are free text
	{Name: IncidentEvents, Purpose: "notifications of incidents", Cleanup: client.Delete,
		Created: Optional, users: users{serve: maintain},
		Erasure: AwaitRetention, Backup: NotSaved, Upgrade: NotCopied}, // they quote marks
	{Name: Monitors, Purpose: "revisions of the monitors", Cleanup: client.Compact,
		Created: Optional, users: users{serve: maintain | commit},
		Erasure: AmendRevisions, Backup: Saved, Upgrade: Merged},
	{Name: Panels, Purpose: "revisions of the panels", Cleanup: client.Compact,
		Created: Optional, users: users{serve: maintain | commit},
		Erasure: AmendRevisions, Backup: Saved, Upgrade: Merged},
	{Name: Assessments, Purpose: "answers to checkouts", Cleanup: client.Compact + "," + client.Delete,
		IsPartitioned: true,
		Created:       Optional, users: users{serve: maintain | inspect, sink: read | inspect},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: NotCopied},
	{Name: Lists, Purpose: "list entries", Cleanup: client.Compact,
		Created: Optional, users: users{process: read, serve: maintain},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: Merged},
	{Name: Settings, Purpose: "dashboard settings and exchange rates", Cleanup: client.Compact,
		Created: Optional, users: users{process: read, serve: maintain | commit},
		Erasure: NoPersonalData, Backup: Saved, Upgrade: Merged}, // only addresses of staff
	{Name: Imports, Purpose: "imports and their undos", Cleanup: client.Compact,
		Created: Optional, users: users{serve: maintain},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: Merged}, // a file may be named after a customer
	{Name: Archive, Purpose: "expired orders", Cleanup: client.Compact, IsPartitioned: true,
		CompactWithin: 7 * 24 * time.Hour, // few records are replaced, so Kafka would keep erased ones for years
		Created:       Optional, When: WithArchive, users: users{GroupOrders: read | write | inspect, serve: read},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: Merged}, // customer ids, with facts.keep_customers
	{Name: Holds, Purpose: "verdicts delivered to the shop", Cleanup: client.Compact,
		Created: Optional, When: WithHolds, users: users{serve: elected},
		Erasure: NoPersonalData, Backup: Saved, Upgrade: Merged}, // only ids of orders and alerts
	{Name: Cases, Purpose: "what receivers know about cases", Cleanup: client.Compact,
		Created: Optional, users: users{serve: elected},
		Erasure: NoPersonalData, Backup: Saved, Upgrade: Merged}, // only counts, amounts and ids of alerts
	{Name: CaseEvents, Purpose: "notifications of cases", Cleanup: client.Delete,
		Created: Optional, users: users{serve: maintain},
		Erasure: NoPersonalData, Backup: NotSaved, Upgrade: NotCopied},
	{Name: Digests, Purpose: "the newest digests", Cleanup: client.Compact, isDelivered: true,
		Created: Optional, users: users{serve: elected},
		Erasure: NoPersonalData, Backup: NotSaved, Upgrade: NotCopied}, // only sums, and titles of incidents
	{Name: Learning, Purpose: "results of the weekly search", Cleanup: client.Compact,
		Created: Optional, When: WithWeeklySearch, users: users{serve: elected},
		Erasure: ReplaceValues, Backup: Saved, Upgrade: NotCopied}, // rules may quote values of custom fields
	{Name: Connections, Purpose: "how far providers were read", Cleanup: client.Compact,
		Created: Optional, users: users{serve: elected},
		Erasure: NoPersonalData, Backup: Saved, Upgrade: Copied}, // only positions, sums, and ids of orders
	{Name: Health, Purpose: "which processes run, and their faults", Cleanup: client.Compact,
		CompactWithin: 24 * time.Hour, // each process reports every few seconds
		Created:       Optional, users: users{process: read | write | inspect, serve: maintain | inspect},
		Erasure: NoPersonalData, Backup: NotSaved, Upgrade: NotCopied},

	{Name: Erasures, Purpose: "customers being erased", Cleanup: client.Compact + "," + client.Delete,
		Created: ByCommand, users: users{process: read},
		Erasure: DeleteRequests, Backup: Saved, Upgrade: NotCopied},
	{Name: RestoreUnfinished, Purpose: "exists during a restore", Cleanup: client.Delete,
		Created: ByCommand, users: users{process: describe},
		Erasure: NoPersonalData, Backup: NotSaved, Upgrade: NotCopied},
}

// OwnTopic describes a topic that weir creates for itself. A test fails if it omits a decision.
type OwnTopic struct {
	Name    string // without the installation's prefix
	Purpose string // a few words for the manual

	Cleanup       client.Cleanup
	IsPartitioned bool          // it has topics.partitions partitions, instead of one
	CompactWithin time.Duration // see client.TopicSpec
	isDelivered   bool          // see Delivered

	Created Creation
	When    Condition // which installations use it
	// users says what each Kafka user may do. It omits what follows from the groups, receivers, Erasure and Backup.
	users users

	Erasure Erasure
	Backup  Backup
	Upgrade Upgrade
}

// Creation says when a topic is created, and whether weir can start without it.
type Creation int

// The kinds of creation.
const (
	Everywhere Creation = iota + 1 // weir needs it, even if its condition doesn't hold
	Required                       // weir needs it if its condition holds
	ForSources                     // weir needs it for some source topics, which it detects on the cluster
	Optional                       // weir starts without the topic or its ACLs, and creates it when it can
	ByCommand                      // the command that writes it creates it, so `weir topics` omits it
)

// Backup says what `weir backup` does with a topic of a cluster.
type Backup int

// The kinds of backup.
const (
	Saved    Backup = iota + 1
	NotSaved        // for notifications, which receivers would get again after a restore
)

// Upgrade says what `weir upgrade switch` does with a topic of the old installation. `weir upgrade remove` then deletes
// it, unless it is LeftInPlace.
type Upgrade int

// The kinds of upgrade.
const (
	NotCopied   Upgrade = iota + 1
	Copied              // the new installation gets the keys that it lacks; for compacted topics with one partition
	Merged              // copied by its own step in package upgrade
	LeftInPlace         // neither copied nor deleted
)

// OwnTopics returns all of weir's own topics, except the intake groups' tables, which have no rows.
func OwnTopics() (all []OwnTopic) {
	for _, name := range slices.Concat(InternalStreams(), PublishedStreams()) {
		t := OwnTopic{Name: name, Purpose: "input of a group", Cleanup: client.Delete, IsPartitioned: true,
			Created: Everywhere, Erasure: TrimConsumed, Backup: Saved, Upgrade: NotCopied}
		switch {
		case name == Forwarded: // view servers send labels and undos
			t.Created, t.When, t.users = ForSources, WithForwarding, users{GroupOrders: read | write, serve: write}
		case name == Observations: // a view server fills new features
			t.users = users{serve: write}
		case name == References:
			t.Created, t.When = ForSources, WithAliases
		case slices.Contains(PublishedStreams(), name):
			t.Purpose, t.Erasure, t.Backup = "output for other programs", TrimPublished, NotSaved
		}
		all = append(all, t)
	}
	all = append(all, topics...)
	for _, g := range groups {
		t := OwnTopic{Name: g.Table(), Purpose: "rows of a group", Cleanup: client.Compact, IsPartitioned: true,
			Created: Everywhere, Erasure: g.Erasure, Backup: Saved, Upgrade: NotCopied}
		if g.Runs == WithAliases {
			t.Created, t.When = ForSources, WithAliases
		}
		all = append(all, t)
	}
	return all
}

// Delivered returns the compacted topics whose records are sent to receivers.
func Delivered() (names []string) {
	for _, t := range topics {
		if t.isDelivered {
			names = append(names, t.Name)
		}
	}
	return names
}

// users maps a command to its permissions. A group's name stands for `weir process` where it runs that group.
type users map[string]permissions

const process, serve, sink, backup = "process", "serve", "sink", "backup"

type permissions int

const (
	describe permissions = 1 << iota
	read
	write
	create
	inspect // read the topic's settings
	commit  // write in transactions, under the id TOPIC-writer
	elect   // join the consumer group TOPIC, which elects the only writer

	maintain = create | read | write
	elected  = maintain | commit | elect
)

// Allow adds the ACLs that the topic's row gives to a command or group.
func (t OwnTopic) Allow(acls *client.ACLs, n Names, user string) {
	name, granted := n.In(t.Name), t.users[user]
	for p, operation := range map[permissions]client.Operation{describe: client.OpDescribe, read: client.OpRead,
		write: client.OpWrite, create: client.OpCreate, inspect: client.OpDescribeConfigs} {
		if granted&p != 0 {
			acls.Allow(client.TopicACL, name, operation)
		}
	}
	if granted&commit != 0 {
		acls.Allow(client.TxnACL, name+"-writer", client.OpWrite)
	}
	if granted&elect != 0 {
		acls.Allow(client.GroupACL, name, client.OpRead)
	}
}
