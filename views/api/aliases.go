package api

import (
	"context"
	"net/http"
	"time"

	"weir/internal/figures/definitions"
	"weir/internal/figures/orders"
	"weir/internal/figures/questions"
	"weir/internal/files/connect"
	"weir/internal/fraud/advice"
	"weir/internal/fraud/alerts"
	"weir/internal/fraud/entities"
	"weir/internal/shops/connections"
	"weir/internal/shops/ingest"
	"weir/internal/shops/settings"
	"weir/internal/support/bodies"
	"weir/topology/access"
	"weir/topology/metric"
	"weir/topology/rule"
	"weir/topology/rulebook"
	"weir/views/assessments"
	"weir/views/audit"
	"weir/views/authoring"
	"weir/views/books"
	"weir/views/checkout"
	"weir/views/coverage"
	"weir/views/deadletter"
	"weir/views/demo"
	"weir/views/find"
	"weir/views/imports"
	"weir/views/incidents"
	"weir/views/learning"
	liststore "weir/views/lists"
	"weir/views/monitors"
	"weir/views/panels"
	"weir/views/query"
	"weir/views/queue"
	"weir/views/route"
	"weir/views/signin"
	"weir/views/status"
	"weir/views/tokens"
	"weir/views/triage"
	verdicts "weir/views/verdict"
)

// This file keeps the released names of what has moved to the features. New names need no alias.

type (
	Assessments          = assessments.Assessments
	AuditList            = audit.AuditList
	AuditLog             = audit.AuditLog
	AuditRecord          = audit.AuditRecord
	Auditor              = audit.Auditor
	Backtest             = authoring.Backtest
	BacktestRequest      = authoring.BacktestRequest
	Backtests            = authoring.Backtests
	Model                = authoring.Model
	ModelInput           = authoring.ModelInput
	Rule                 = authoring.Rule
	RuleNoise            = authoring.RuleNoise
	RuleProposal         = authoring.RuleProposal
	Rules                = authoring.Rules
	RuleChange           = books.RuleChange
	CheckoutAnswer       = checkout.CheckoutAnswer
	CoverageSource       = coverage.CoverageSource
	DeadLetterList       = deadletter.DeadLetterList
	DeadLetters          = deadletter.DeadLetters
	ReplayBody           = deadletter.ReplayBody
	ReplayResult         = deadletter.ReplayResult
	ScenarioRequest      = demo.ScenarioRequest
	Finder               = find.Finder
	SearchCase           = find.SearchCase
	SearchGroup          = find.SearchGroup
	SearchRequest        = find.SearchRequest
	SearchResult         = find.SearchResult
	SearchResults        = find.SearchResults
	ImportList           = imports.ImportList
	ImportRegister       = imports.ImportRegister
	RegisterError        = imports.RegisterError
	IncidentDecisionBody = incidents.IncidentDecisionBody
	Incidents            = incidents.Incidents
	MarkBody             = incidents.MarkBody
	MarkList             = incidents.MarkList
	AdviceItem           = advice.AdviceItem
	AdviceList           = advice.AdviceList
	AlertDetail          = alerts.AlertDetail
	AlertList            = alerts.AlertList
	Alerts               = alerts.Alerts
	Case                 = alerts.Case
	Condition            = alerts.Condition
	Evidence             = alerts.Evidence
	EvidenceEvent        = alerts.EvidenceEvent
	Facets               = alerts.Facets
	FindingList          = alerts.FindingList
	HourlyAlerts         = alerts.HourlyAlerts
	Related              = alerts.Related
	RelatedAlert         = alerts.RelatedAlert
	RuleHours            = alerts.RuleHours
	SharedEntity         = alerts.SharedEntity
	Attribute            = bodies.Attribute
	Card                 = bodies.Card
	CaseMoney            = bodies.CaseMoney
	Enforcement          = bodies.Enforcement
	Money                = bodies.Money
	OrderSummary         = bodies.OrderSummary
	Book                 = definitions.Book
	Definition           = definitions.Definition
	Definitions          = definitions.Definitions
	MetricSource         = definitions.MetricSource
	Removal              = definitions.Removal
	Revision             = definitions.Revision
	RuleBook             = definitions.RuleBook
	RuleEffect           = definitions.RuleEffect
	RuleProblem          = definitions.RuleProblem
	RuleRevision         = definitions.RuleRevision
	SentChange           = definitions.SentChange
	Customer             = entities.Customer
	Entities             = entities.Entities
	Entity               = entities.Entity
	EntityLinks          = entities.EntityLinks
	EntityList           = entities.EntityList
	EntityRef            = entities.EntityRef
	Feature              = entities.Feature
	LinkedEntity         = entities.LinkedEntity
	LinkedOrder          = entities.LinkedOrder
	LinkingEntity        = entities.LinkingEntity
	Timeline             = entities.Timeline
	TimelineEntry        = entities.TimelineEntry
	BlindDefinition      = connect.BlindDefinition
	ConnectRequest       = connect.ConnectRequest
	ConnectedSource      = connect.ConnectedSource
	Connection           = connect.Connection
	Connector            = connect.Connector
	Coverage             = connect.Coverage
	CurrencyTotal        = connect.CurrencyTotal
	Events               = bodies.Events
	EventsError          = bodies.EventsError
	EventsReceipt        = bodies.EventsReceipt
	LatestEvent          = connect.LatestEvent
	MappedField          = connect.MappedField
	MappingTrial         = connect.MappingTrial
	MinuteOrders         = connect.MinuteOrders
	PastRequest          = connect.PastRequest
	PastTrial            = connect.PastTrial
	RecordColumn         = connect.RecordColumn
	RefusedEvent         = bodies.RefusedEvent
	RefusedKind          = connect.RefusedKind
	RefusedRecord        = connect.RefusedRecord
	Sample               = connect.Sample
	Checks               = orders.Checks
	Client               = orders.Client
	Entry                = orders.Entry
	Facts                = orders.Facts
	Item                 = orders.Item
	ListedOrder          = orders.ListedOrder
	Order                = orders.Order
	OrderLabel           = orders.OrderLabel
	OrderList            = orders.OrderList
	OrderLister          = orders.OrderLister
	OrderOutcome         = orders.OrderOutcome
	OrderState           = orders.OrderState
	Raised               = orders.Raised
	Risk                 = orders.Risk
	RiskChange           = orders.RiskChange
	Terms                = orders.Terms
	CurrencyCount        = questions.CurrencyCount
	FactCatalogue        = questions.FactCatalogue
	FactColumn           = questions.FactColumn
	FactField            = questions.FactField
	FactFilter           = questions.FactFilter
	FactRow              = questions.FactRow
	FactRows             = questions.FactRows
	FactTable            = questions.FactTable
	FigureInfo           = questions.FigureInfo
	MetricInfo           = questions.MetricInfo
	OpenFacts            = questions.OpenFacts
	Overview             = questions.Overview
	ProposedMetric       = questions.ProposedMetric
	Shop                 = questions.Shop
	WindowInfo           = questions.WindowInfo
	BookDifference       = connections.BookDifference
	BooksDay             = connections.BooksDay
	BooksFigures         = connections.BooksFigures
	BooksNote            = connections.BooksNote
	ConnectionAccount    = settings.ConnectionAccount
	ConnectionBooks      = connections.ConnectionBooks
	ConnectionChange     = connections.ConnectionChange
	ConnectionHistory    = connections.ConnectionHistory
	ConnectionHolds      = connections.ConnectionHolds
	ConnectionList       = connections.ConnectionList
	ConnectionLogin      = connections.ConnectionLogin
	ConnectionWebhooks   = connections.ConnectionWebhooks
	Connections          = connections.Connections
	HoldsChange          = connections.HoldsChange
	CustomStatus         = connections.CustomStatus
	StatusChange         = connections.StatusChange
	PluginRequest        = connections.PluginRequest
	ProviderChange       = settings.ProviderChange
	ProviderConnection   = connections.ProviderConnection
	ProviderSettings     = settings.ProviderSettings
	RatesInfo            = settings.RatesInfo
	ReceivedType         = ingest.ReceivedType
	ReceiverChange       = settings.ReceiverChange
	ReceiverSettings     = settings.ReceiverSettings
	ReceiverTest         = settings.ReceiverTest
	Settings             = settings.Settings
	SettingsAuthor       = settings.SettingsAuthor
	SettingsBook         = settings.SettingsBook
	SettingsChange       = settings.SettingsChange
	Setup                = settings.Setup
	LearnedChoice        = learning.LearnedChoice
	LearningJob          = learning.LearningJob
	LearningPeriods      = learning.LearningPeriods
	TrainingRequest      = learning.TrainingRequest
	WeeklyResult         = learning.WeeklyResult
	ListStore            = liststore.ListStore
	ListedValue          = liststore.ListedValue
	NewEntries           = liststore.NewEntries
	StoredEntries        = liststore.StoredEntries
	StoredEntry          = liststore.StoredEntry
	StoredList           = liststore.StoredList
	CurrentMonitor       = monitors.CurrentMonitor
	Monitors             = monitors.Monitors
	PanelList            = panels.PanelList
	CaseAlert            = queue.CaseAlert
	CaseAlertList        = queue.CaseAlertList
	CaseAlerts           = queue.CaseAlerts
	CaseChange           = queue.CaseChange
	CaseContents         = queue.CaseContents
	CaseDay              = queue.CaseDay
	CaseDetail           = queue.CaseDetail
	CaseLink             = queue.CaseLink
	CaseLinks            = queue.CaseLinks
	CaseList             = queue.CaseList
	CaseMember           = queue.CaseMember
	CaseMemberList       = queue.CaseMemberList
	CaseMembers          = queue.CaseMembers
	CaseOrder            = queue.CaseOrder
	CaseOrderList        = queue.CaseOrderList
	CaseOrders           = queue.CaseOrders
	CasePath             = queue.CasePath
	CaseReason           = queue.CaseReason
	CaseSummary          = queue.CaseSummary
	CaseTotals           = queue.CaseTotals
	Formats              = route.Formats
	Freshness            = route.Freshness
	IdempotencyKey       = route.IdempotencyKey
	Orders               = route.Orders
	Paging               = route.Paging
	SecretFile           = route.SecretFile
	TokenFile            = route.TokenFile
	EdgeStatus           = status.EdgeStatus
	FactsStatus          = status.FactsStatus
	GroupChange          = status.GroupChange
	GroupStatus          = status.GroupStatus
	LagPoint             = status.LagPoint
	LiveStatus           = status.LiveStatus
	Measured             = status.Measured
	PartitionStatus      = status.PartitionStatus
	Recovery             = status.Recovery
	RulesStatus          = status.RulesStatus
	SourceStatus         = status.SourceStatus
	Status               = status.Status
	StatusSource         = status.StatusSource
	TableStatus          = status.TableStatus
	TaskStatus           = route.TaskStatus
	Unjudged             = status.Unjudged
	WebhookStatus        = status.WebhookStatus
	Invitation           = tokens.Invitation
	PeopleBook           = tokens.PeopleBook
	PersonInfo           = tokens.PersonInfo
	Session              = tokens.Session
	TokenBook            = tokens.TokenBook
	TokenInfo            = tokens.TokenInfo
	BulkDecision         = triage.BulkDecision
	BulkResult           = triage.BulkResult
	BulkTarget           = triage.BulkTarget
	CaseAction           = triage.CaseAction
	CaseBlock            = triage.CaseBlock
	CaseDecision         = triage.CaseDecision
	CaseTarget           = triage.CaseTarget
	CasesDecided         = triage.CasesDecided
	CasesDecision        = triage.CasesDecision
	CasesUndo            = triage.CasesUndo
	Commands             = triage.Commands
	Decided              = triage.Decided
	DecisionBody         = triage.DecisionBody
	OrderDecided         = triage.OrderDecided
	OrderDecision        = triage.OrderDecision
	OrderDecisions       = triage.OrderDecisions
	OrderUndo            = triage.OrderUndo
	PastOrderDecision    = triage.PastOrderDecision
	TriageState          = triage.TriageState
	UndoTarget           = triage.UndoTarget
	Stream               = verdicts.Stream
)

const (
	SentRules            = definitions.SentRules
	PartitionCatchingUp  = status.PartitionCatchingUp
	PartitionRebalancing = status.PartitionRebalancing
	PartitionRunning     = status.PartitionRunning
	PartitionStalled     = status.PartitionStalled
	PartitionUnowned     = status.PartitionUnowned
)

var (
	ErrBusy       = authoring.ErrBusy
	ErrBusyClient = authoring.ErrBusyClient
	ErrNoBacktest = authoring.ErrNoBacktest
)

func DescribeDeed(d *access.Deed) AuditRecord { return audit.DescribeDeed(d) }
func DescribeToken(t access.Token) TokenInfo  { return tokens.DescribeToken(t) }
func HistoryOf(books []rulebook.Book, id string) []RuleRevision {
	return definitions.HistoryOf(books, id)
}
func RevisionsOf(books []rulebook.Book) []Revision { return definitions.RevisionsOf(books) }
func NewInvitation(now time.Time) *Invitation      { return tokens.NewInvitation(now) }
func IsAmong(given string, secrets []string) bool  { return route.IsAmong(given, secrets) }
func IsLocal(r *http.Request) bool                 { return route.IsLocal(r) }
func IsProxied(r *http.Request) bool               { return route.IsProxied(r) }

// NoteToDo adds a sentence to ConnectionList.ToDo, in the response to a change of the connections.
func NoteToDo(ctx context.Context, sentence string) { connections.NoteToDo(ctx, sentence) }

func DescribeRules(book rulebook.Book, set *rule.Set, problem string) Rules {
	return authoring.DescribeRules(book, set, problem)
}

func ModelHistoryOf(books []rulebook.Book, name string) []RuleRevision {
	return authoring.ModelHistoryOf(books, name)
}

func DescribeDefinitions(book rulebook.Book, set *metric.Set, problem string) Definitions {
	return definitions.DescribeDefinitions(book, set, problem)
}

func DescribeMonitors(book rulebook.Book, catalogue *query.Catalogue) Monitors {
	return monitors.DescribeMonitors(book, catalogue)
}

func TokensOnly(service *signin.Service, minRole access.Role, next http.Handler) http.Handler {
	return route.TokensOnly(service, minRole, next)
}
