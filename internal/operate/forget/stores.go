package forget

import (
	"time"

	"weir/topology/erasure"
	"weir/views/sink/clickhouse"
)

// fate says what an erasure means for data outside Kafka.
type fate int

const (
	impersonal fate = iota + 1 // it has nothing about a customer
	follows                    // it is derived from topics, and changes when they are erased
	transient                  // it lasts for one request, transaction or job, or for seconds
	purged                     // eraser.files rewrites it, or lists it in the receipt
	expires                    // it isn't erased; the receipt says when it goes away
	external                   // it isn't erased by this command; the receipt says what to do
)

// store declares how some files and memory are erased. TestEveryStoreDeclaresItsErasure fails for code that writes
// files, or a type that holds shared state, unless it is listed here. Names are separated by white space.
type store struct {
	fate    fate
	files   string        // source files that create files, or folders for all of theirs
	memory  string        // types and variables, as folder.Name, or folders for all of theirs
	receipt Left          // required for expires and external
	lasts   time.Duration // sets the receipt's date
}

var stores = []store{
	{fate: purged, files: `topology/broker topology/engine views/assessments/store.go internal/figures/facts/store
		views/queue/store.go internal/support/filecopy`},
	{fate: follows, memory: `topology/engine topology/lists.Table topology/lists.shard topology/rule.storedLists
		topology/rule.Current topology/metric.Current processors/orders.sets
		topology/erasure.Requests internal/figures/derived internal/fraud/rules.NoiseWatch internal/fraud/rules.Follower
		views.view views.Alerts views.OrderList views/orderlist.Index views/links.Index views/search.Index
		views/assessments.Service views/assessments.store views/decide.Recent views/books.Follower
		views/assessments.freshOrders
		views/deadletter.Reader views/incidents.book views/incidents.Service views/labels.decided topology/compacted
		views/queue.Service views/queue.trusted views/query.Catalogue views/prom.server views/webhook.mirror
		views/queue.packed views/queue.archive views/queue.offer views/queue.confirmed
		views/live.alertFeed views/live.metricFeed views/live.orderFeed views/live.responses views/learning.results
		views/query.Kept views/query.Trail internal/figures/questions.factsTrail
		views.Facts internal/figures/facts/store views/verdict/push.alerted views/verdict/push.Recorder
		internal/fraud/linkkeys internal/files/register views/verdict/push.Probe views.linkWatch
		views.largeCases internal/operate/dataflow.census`},
	{fate: transient,
		files: `topology/sheet/join/sorter.go topology/sheet/strings.go views/imports/events.go views/backtest/rows.go`,
		memory: `internal/shops/ingest.Producer internal/shops/ingest.queued
		topology/event/jsonfile.Reader topology/repartition.batch
		topology/tracing views.remoteLinks views.followedRecords
		internal/figures/facts/scan.Cache internal/figures/facts/firstpage.Cache
		views.feeds views.LinkFeed internal/figures/questions.queryCache views/assessments.unstored views/checkout.Service
		views/deadletter.writing views/labels.Service views/live.cork views/live.pushes
		internal/operate/tail.windows views/personal.opened views/prom.valueCounters
		processors/metrics.ended`},
	{fate: impersonal,
		files: `topology/statefile internal/files/connect/command.go cmd/weir/access.go
		internal/app/core/keys.go internal/app/node/protections.go internal/app/env/locate.go
		internal/app/env/embedded.go
		views/doctor/folder.go views/imports/folder.go`,
		memory: `internal/app/node.Node internal/app/httpserver.Certificate
		internal/app/beside internal/operate/dataflow.meter
		internal/fraud/rules.stats topology/access topology/broker
		topology/client topology/enrich topology/products topology/registry views/route.clientLimiter
		internal/figures/questions.overviewCache views.linkPace views/monitors.Watcher
		internal/figures/vitals
		views/assessments.waiting views/coverage views/election views/ledger.Service views/ledger.Watcher
		views/ledger.queriedCounts internal/support/bitfilter views.FraudRows internal/support/rush
		views/live.batches views/live.meter views/live.turns internal/support/fair
		views/live.shares views/live.StatusTopics views/query.commonestCurrency views/signin views/sink.Health
		views/status views/tokens views/verdict/push.tables views/verdict/push.Service views/webhook.Sender
		views/webhook.turnstile internal/shops/settings views/tokens.Invitation
		internal/shops/connections internal/shops/ingest.received internal/operate/faults
		topology/event.declared topology/event.namedZones topology/event/envelope.schemas topology/schema.zones
		topology/event.marked topology/statefile
		internal/app/rebuild.Tracker internal/app/supervisor internal/support/peers`},
	{fate: follows, memory: `views.remoteFacts views.memoryOrders internal/figures/clickhouse/source.Facts`},
	{fate: impersonal, // generated shops
		files:  `internal/dev/generate internal/dev/bench views/demo`,
		memory: `internal/dev/bench views/demo`},

	{fate: expires, memory: `views/jobs.Pool`,
		receipt: Left{Where: "backtest results in view servers' memory",
			Why: "for an hour after the backtest ends; the same goes for suggested rules and trained models"}},
	{fate: expires, memory: `views.damagedRows views/audit.Auditor views/route.replies views/decide.hotCache views/find.Names
		views/holdout.Sampler views/normal.Ranges views/verdict/push.finder views/verdict/push.follower
		views/live.cohort views/live.conn views/live.Hub views/live.pending`,
		receipt: Left{Where: "caches in view servers' memory",
			Why: "until newer entries replace them; only a client that repeats a request or resumes live updates sees them",
			How: "restart the view servers"}},
	{fate: expires, files: `internal/support/outbox`, memory: `internal/support/outbox`,
		receipt: Left{Where: "checkouts' events that wait for Kafka in a view server's outbox", Why: "until it sends them",
			How: "if a view server was stopped during an outage of Kafka, run this command again once it is back"}},
	{fate: expires, memory: `views/webhook.consumer views/webhook.courier`,
		receipt: Left{Where: "alerts on their way to a receiver", Why: "until they are delivered or become dead letters",
			How: "if a receiver is down, run this command again afterwards"}},

	{fate: external, receipt: Left{Where: "`weir sink postgres`", Why: "erases its copy when it next runs",
		How: "VACUUM FULL clears the database's files"}},
	{fate: external, lasts: clickhouse.PurgedWithin, receipt: Left{Where: "`weir sink clickhouse`",
		Why: "replaces the customer's rows within seconds, and removes earlier ones from the disks " +
			"once a day, if it runs",
		How: "delete the customer from ClickHouse's backups and query logs"}},
	{fate: external, files: `views/sink/files`, lasts: erasure.MarksLast,
		receipt: Left{Where: "`weir sink parquet`", Why: "erases its files if it runs before the hashes expire"}},
	{fate: external, files: `views/imports/uploads.go`, memory: `views/imports.Uploads`,
		receipt: Left{Where: "uploads under Settings, Connections",
			Why: "not changed; deleted after 30 minutes without use, but importing one may bring the customer back",
			How: "cancel the upload or restart the view server; after an import, run this command again"}},
	{fate: external, files: `views/sink/files/whole.go`,
		receipt: Left{Where: "exported files, logs and alert receivers", Why: "weir can't reach them",
			How: "delete the customer there"}},
	{fate: external, files: `internal/operate/backup`,
		receipt: Left{Where: "backups", Why: "existing backups still contain the customer",
			How: "delete them, or run this command again after a restore"}},
}

// reportStores lists in the receipt the stores that the command doesn't erase.
func reportStores(out *Receipt) {
	for _, s := range stores {
		if s.lasts > 0 {
			s.receipt.Until = new(out.Erased.Add(s.lasts))
		}
		switch s.fate {
		case expires:
			out.Left = append(out.Left, s.receipt)
		case external:
			out.Elsewhere = append(out.Elsewhere, s.receipt)
		}
	}
}
