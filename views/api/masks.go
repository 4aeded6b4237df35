package api

import (
	"cmp"
	"strings"
	"time"

	"weir/topology/alert"
	"weir/topology/assessment"
	"weir/topology/rule"
	"weir/views/assessments"
	"weir/views/authoring"
	"weir/views/backtest"
	"weir/views/demo"
	"weir/views/imports"
	"weir/views/labels"
	"weir/views/ledger"
	"weir/views/panels"
	"weir/views/personal"
	"weir/views/query"
	"weir/views/search"
	verdicts "weir/views/verdict"
)

// maskings declares what each response type shows to roles that may not see personal data. Any string not listed here
// is masked, including customer ids, cursors and fields added later. If a response contains an undeclared type, these
// roles can't use the operation at all. The dead-letter routes rely on that.
var maskings = declare(
	impersonal[demo.Demo](),
	impersonal[time.Time](),
	impersonal[healthOutput](),
	impersonal[sessionOutput](),
	impersonal[firstAdminOutput](),
	impersonal[statusOutput](),
	impersonal[topologyOutput](),
	impersonal[eventsOutput](),  // only echoes what the client sent
	impersonal[webhookOutput](), // only echoes what the client sent

	shows[CheckoutAnswer]("Warnings"), // they only quote the request

	impersonal[metricsOutput](),
	impersonal[metricSourcesOutput](),
	impersonal[query.Point](), // mayQuery rejects top lists of personal data
	impersonal[query.Converted](),
	impersonal[Shop](),
	shows[query.Answer]("Metric Kind Unit Window Zone Source Warnings"),
	impersonal[factCatalogueOutput](),
	impersonal[factRowsOutput](), // mayAsk rejects queries that would show personal data
	impersonal[whyOutput](),      // no slice is by a personal field
	impersonal[liveOutput](),     // proposeMetric rejects conditions on personal data
	edits("Labels Name", func(m *personal.Mask, s *query.Series) { s.Labels = maskLabels(m, s.Labels) }),
	edits("Labels", func(m *personal.Mask, r *query.Row) { r.Labels = maskLabels(m, r.Labels) }),

	impersonal[Money](),
	impersonal[Item](),
	impersonal[Terms](),
	impersonal[Risk](),
	impersonal[Checks](),
	shows[Order]("OrderID Status RiskStatus CaseID"),
	impersonal[RiskChange](),
	shows[OrderSummary]("OrderID Number Status Country RiskStatus"),
	shows[OrderList]("Warnings"),
	impersonal[orderTotalsOutput](),  // order ids and amounts
	impersonal[orderMatchesOutput](), // order ids, times and amounts
	impersonal[countedOutput](),
	shows[imports.Record]("ID State By Mapping Limits"), // listImports decides who sees how files were read
	shows[imports.FileInfo]("SHA256 Header Reading"),
	impersonal[imports.Answers](),
	impersonal[imports.Guess](),
	impersonal[imports.Sum](),
	impersonal[imports.Undo](),
	shows[ListedOrder]("ID Number Store State Country Region Channel Method DeclineCode Carrier RiskStatus Outcome"),
	shows[OrderState]("Findings"),
	impersonal[OrderOutcome](),
	impersonal[OrderLabel](),
	impersonal[labels.LabelReport](),
	shows[Facts]("Number Store Region Country Channel Category Coupon BillingCountry ShippingCountry"),
	shows[Entry]("ID Type Topic Source Reference Country Reason PartID DeclineReason DisputeReason DisputeOutcome"),
	shows[Raised]("Rule"),
	shows[verdicts.Verdict]("OrderID Action Would RiskStatus"),
	shows[Client](""),
	shows[Card]("Country Funding"),
	edits("Name Value Help", maskAttribute),

	shows[Customer]("Country"),
	shows[Timeline](""),
	edits("ID Kind What OrderID Source Reference Reason Alert Rule Title Severity Author", maskTimelineEntry),
	shows[Entity]("Name"),
	shows[EntityLinks](""),
	shows[LinkedOrder]("DeclineCode"),
	shows[LinkedEntity](""),
	shows[LinkingEntity](""),
	shows[EntityList](""),
	edits("ID", func(_ *personal.Mask, e *EntityRef) { _, e.ID, _ = strings.Cut(e.Entity, ":") }),
	edits("Text Type Value", maskFeature),

	impersonal[alert.Place](),
	impersonal[alert.Window](),
	impersonal[Facets](),
	impersonal[HourlyAlerts](),
	impersonal[FindingList](),
	shows[alert.Alert]("ID Formerly Rule Title Reason Severity Typology Status SnoozedUntil Assignee Episode "+
		"Started Last"),
	shows[search.Summary]("ID Rule Title Reason Severity Typology Status Assignee Episode"),
	edits("Text Feature Observed Operator Threshold", maskPredicate),
	edits("What Time EventAt Author Reason Decision", maskChange),
	shows[AlertList](""),
	shows[alertOutput]("ETag"),
	shows[AlertDetail]("OrderIDs"),
	shows[EvidenceEvent]("Method DeclineCode DeclineReason"),
	shows[Case](""),
	shows[Related]("Orders"),
	shows[SharedEntity]("Orders"),
	shows[RelatedAlert]("SharedOrders"),
	shows[decisionOutput]("ETag"),
	shows[Decided]("Decision"),
	impersonal[CasesDecided](),
	impersonal[OrderDecided](),
	edits("Decision Action Author Reason", func(_ *personal.Mask, d *PastOrderDecision) { hideComment(&d.Reason) }),
	shows[BulkResult]("ID Detail Decision"),

	impersonal[CaseTotals](),
	impersonal[CaseMoney](),
	impersonal[CaseContents](),
	impersonal[CaseDay](),
	shows[CaseList](""),
	shows[CaseSummary]("ID Revision Sentence Severity Status Assignee Rules Typologies"),
	shows[CaseDetail]("Against"),
	shows[CaseLink]("Why"),
	shows[CaseMembers](""),
	shows[CaseMember](""),
	shows[CaseOrders](""),
	shows[CaseOrder]("ID Number State RiskStatus"),
	shows[CaseAlerts](""),
	shows[CaseAlert]("ID Rule Title Reason Severity Status"),
	edits("What Title Author Reason Decision", func(_ *personal.Mask, c *CaseChange) { hideComment(&c.Reason) }),

	shows[assessment.Assessment]("ID OrderID PaymentID Action Would Fallback"),
	shows[assessment.Reason]("Source Rule List Title Text Action Alert"),
	edits("Condition Observed Threshold Model", maskValue),
	shows[assessment.ModelScore]("Name"),
	shows[assessment.Record]("HeldOut"),
	edits("By Amount Currency Entities", maskAsked),
	impersonal[assessment.Event](),
	impersonal[assessment.Comparison](),
	shows[assessments.List](""),
	impersonal[assessments.Summary](),

	impersonal[incidentsOutput](), // incidents never store personal labels
	impersonal[incidentOutput](),
	impersonal[marksOutput](),
	impersonal[markOutput](),

	impersonal[monitorsOutput](), // monitors can't filter by personal labels
	impersonal[CurrentMonitor](),
	impersonal[previewMonitorOutput](),
	shows[monitorOutput]("ETag"),
	shows[panelsOutput]("ETag"),
	shows[panelOutput]("ETag"),
	impersonal[PanelList](), // panels can't filter by personal labels
	impersonal[panels.Panel](),

	shows[SearchGroup]("Kind"),
	edits("Kind ID Number Title Status Severity", maskSearchResult),
	impersonal[SearchCase](),

	impersonal[listsOutput](),
	shows[StoredEntries](""),
	edits("List Kind Author Reason Rule Alert", maskStoredEntry),

	impersonal[RuleEffect](),
	impersonal[checkRulesOutput](),
	impersonal[testRulesOutput](),
	impersonal[lagOutput](),
	impersonal[coverageOutput](), // counts, and the names of rules and fields
	impersonal[ledgerOutput](),   // likewise, with sums of money
	impersonal[reportOutput](),
	impersonal[ledger.Jump](),
	impersonal[adviceOutput](),
	shows[RuleNoise]("Text"),
	edits("Condition From To YAML", func(_ *personal.Mask, p *RuleProposal) {
		hideDefinition(&p.Condition)
		hideDefinition(&p.YAML)
	}),
	shows[rulesOutput]("ETag"),
	shows[ruleOutput]("ETag"),
	shows[modelOutput](""),
	shows[Model]("Name Help On Trained Rules Author"),
	edits("Value Words", maskModelInput),
	shows[revisionList](""),
	edits("Author Comment Problem", func(_ *personal.Mask, r *Rules) { hideComment(&r.Comment) }),
	edits("Author Comment", func(_ *personal.Mask, r *Revision) { hideComment(&r.Comment) }),
	edits("ID Title State Severity Kind Entity Typology Reason Text Author",
		func(_ *personal.Mask, r *Rule) { hideDefinition(&r.Text) }),
	edits("Author Comment Change State Text", func(_ *personal.Mask, r *RuleRevision) {
		hideComment(&r.Comment)
		hideDefinition(&r.Text)
	}),
	impersonal[learningOutput](), // mayLearn refuses roles that see masks
	impersonal[learningListOutput](),
	shows[backtestOutput]("Location"),
	shows[Backtest]("ID State Problem Report Partial"), // the alerts in the report have their own declaration
	shows[backtest.Preview]("Currency"),
	shows[backtest.Threshold]("Value"),
	impersonal[backtest.PreviewStep](), // counts and order ids
	impersonal[vocabularyOutput](),
	impersonal[authoring.RuleCondition](),
	edits("ID Title YAML CopyOf", func(_ *personal.Mask, d *authoring.RuleDraft) { hideDefinition(&d.YAML) }),

	shows[definitionsOutput]("ETag"),
	shows[definitionOutput]("ETag"),
	edits("Author Comment Problem", func(_ *personal.Mask, d *Definitions) { hideComment(&d.Comment) }),
	edits("Name Description Kind Unit On Labels Windows Text Author",
		func(_ *personal.Mask, d *Definition) { hideDefinition(&d.Text) }),
)

func maskLabels(m *personal.Mask, labels map[string]string) map[string]string {
	out := make(map[string]string, len(labels))
	for name, value := range labels {
		out[name] = m.Label(name, value)
	}
	return out
}

func maskAttribute(m *personal.Mask, a *Attribute) {
	if text, ok := a.Value.(string); ok && rule.IsPersonalField(a.Name) {
		a.Value = m.Hide(text)
	}
}

func maskFeature(m *personal.Mask, f *Feature) {
	if text, ok := f.Value.(string); ok && rule.ReadsPersonal(f.Text, false) {
		f.Value = m.Hide(text)
	}
	f.Text = m.Constants(f.Text)
}

// maskPredicate masks both sides of a comparison if either side reads personal data, because the two may be equal.
func maskPredicate(m *personal.Mask, p *alert.Predicate) {
	isNumber := strings.ContainsAny(p.Operator, "<>")
	isPersonal := rule.ReadsPersonal(cmp.Or(p.Feature, p.Text), isNumber)
	if at := strings.LastIndex(p.Text, p.Operator); at >= 0 && p.Feature != "" && p.Operator != "in" && !isNumber {
		isPersonal = isPersonal || rule.ReadsPersonal(strings.TrimSpace(p.Text[at+len(p.Operator):]), false)
	}
	if isPersonal {
		p.Observed, p.Threshold = m.Hide(p.Observed), m.Hide(p.Threshold)
	}
	p.Text, p.Feature = m.Constants(p.Text), m.Constants(p.Feature)
}

func maskChange(_ *personal.Mask, c *alert.Change) {
	if c.Author != "" {
		hideComment(&c.Reason)
	}
}

func maskTimelineEntry(_ *personal.Mask, e *TimelineEntry) {
	if e.Kind == "decision" {
		hideComment(&e.Reason)
	}
}

// hideComment replaces free text written by a user. It could mention anyone, in any spelling, so no part of it is safe
// to show.
func hideComment(text *string) {
	if *text != "" {
		*text = "(hidden for your role)"
	}
}

// hideDefinition replaces the YAML of a rule or metric if one of its conditions contains personal data.
func hideDefinition(yaml *string) {
	if personal.HasConstants(*yaml) {
		*yaml = "# hidden for your role: a condition contains personal data\n"
	}
}
