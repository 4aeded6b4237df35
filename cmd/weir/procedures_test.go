package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/views/query"
)

// procedures names the tests of each section of the manual that has steps to follow. Steps outside weir, such as adding
// CPU or enabling a webhook at the provider, can't run. The tests then cover what the section says about weir.
var procedures = map[string]string{
	"operations: `weir up`":      "TestBackupOfUpUnderLoadResumesExactly",
	"operations: A cluster":      "TestBackupOfClusterResumesExactly TestRebuiltMetricsSurviveRepartitionAndRestore",
	"operations: Check a backup": "TestRebuiltMetricsSurviveRepartitionAndRestore",

	"contributing: Add a group":           "TestEveryGroupIsFullyDescribed TestEveryGroupIsWiredAsTheTableSays",
	"contributing: Add a preset":          "TestTheGuidesExampleLoads TestSamplesGiveTheirFigures",
	"checkout: Connect a checkout":        "TestCheckoutExamplesRun",
	"first-rule: Make a rule from a case": "TestBrowserWritesANewRule",
	"sinks: Ready dashboards":             "TestProvisioningFitsTogether TestDashboardsAskForWhatThereIs",
	"kafka: Set up":                       "TestTheManualRuns",
	"kafka: Add partitions":               "TestRepartitionWhileRunning TestRebuiltMetricsSurviveRepartitionAndRestore",
	"upgrade: Replace instances":          "TestRunbookForInstances TestDataOfReleasedVersionsOpens TestRollingUpgrade",
	"upgrade: Compare before you switch":  "TestASecondInstallationReplacesTheFirst",
	"live: Client rules":                  "TestReconnectResumesWithADelta",

	"operations: Check an installation":       "TestDoctorSuggestsFixes",
	"operations: Rolling restarts":            "TestRunbookForInstances TestRollingRestarts TestStandbysTakeOver",
	"operations: Dead letters":                "TestDeadLettersAreShownReplayedAndCountedOnce",
	"operations: When weir fails on a record": "TestAPanicCostsOnlyItsRecord",
	"operations: Rebuild a table":             "TestRebuildMetrics TestRebuildFraudTables TestRebuildOrdersAndAliases",
	"operations: Stuck partitions":            "TestPartitionsThatDoNotGetOnAreNamed",

	"shopify: Create an app":                     "TestTheBooksAgreeSoonAfterAnOutage",
	"stripe: Create a key":                       "TestTheBooksAgreeSoonAfterAnOutage",
	"woocommerce: Make a key":                    "TestTheBooksAgreeSoonAfterAnOutage",
	"providers: Connect a provider":              "TestTheManualRuns TestWebhooksReachKafka",
	"connections: Connect a store with a key":    "TestDashboardInABrowser",
	"woocommerce: Install the plugin":            "TestWooCommercePluginStopsACardTester",
	"deployment: Set up remote tables":           "TestRemoteViewServerAnswersLikeACopy",
	"deployment: Protect remote tables":          "TestSecretsRotateWithoutAGap",
	"security: Before other machines reach weir": "TestWalkThroughTheProduct TestWeirRunsWithTheACLsThatItPrints",
	"access: Single sign-on":                     "TestSignInAtTheProvider",
	"access: When somebody leaves":               "TestAdminsRemovePeople TestTokensReachAllServersOfACluster",
	"models: Suggested rules":                    "TestSuggestedRulesAreBacktestedAndStartInShadow",

	"runbook: WeirDown":                 "TestRunbookForDamagedFolders",
	"runbook: WeirNotRunning":           "TestProvisioningFitsTogether",
	"runbook: WeirRestarts":             "TestRunbookForADeletedTable",
	"runbook: WeirRestoresLong":         "TestProgressOfRestoringTables",
	"runbook: WeirVersionsDiffer":       "TestVersionsOfRunningInstances",
	"runbook: WeirFallsBehind":          "TestRunbookForInstances TestOutlookOfAPartition",
	"runbook: WeirStandsStill":          "TestRunbookForInstances",
	"runbook: WeirCommitsSlowly":        "TestSlowRecordsShrinkTheNextTransactionAtOnce",
	"runbook: WeirWatermarkStands":      "TestBrowserShowsOperations",
	"runbook: WeirAnswersPartially":     "TestRemoteViewServerSaysWhatIsMissing",
	"runbook: WeirMisplacedKeys":        "TestAnotherPartitionerIsReported TestForwardingIsAddedOnlyWhenSafe",
	"runbook: WeirDeadLetters":          "TestDeadLettersAreShownReplayedAndCountedOnce",
	"runbook: WeirRecordsMissed":        "TestRunbookForData",
	"runbook: WeirProviderSilent":       "TestSilence TestReplayReadsWebhooks",
	"runbook: WeirRuleShareJumped":      "TestRunbookForRulesAndWebhooks TestJumpsAreLoggedOnceAndExported",
	"runbook: WeirRowsDamaged":          "TestRunbookForDamagedFolders TestDamagedRowsCostOnlyThemselves",
	"runbook: WeirFactsIncomplete":      "TestFactsAreRebuiltAfterDamageAndForANewTopic",
	"runbook: WeirSinkFails":            "TestRunbookForSinks",
	"runbook: WeirSinkSkipsRows":        "TestRunbookForSinks",
	"runbook: WeirAuditRecordsUnstored": "TestWithoutKafkaRecordsGoToTheProcessLog",
	"runbook: WeirSeriesOverLimit":      "TestRunbookForData",
	"runbook: WeirAnswersFallBack":      "TestFallbackIsNeverWeakerThanWhatWasFound TestCheckoutsSurviveKills",
	"runbook: WeirAnswersDiffer":        "TestServersShareAnswersAndResumeAfterARestart",
	"runbook: WeirAnswersUnrecorded":    "TestRecordDropsAndCountsWhenTheBufferIsFull",
	"runbook: WeirRulesBlind":           "TestUnjudgedWarningsEndWithTheirCause",
	"runbook: WeirEventsUnjudged":       "TestUnjudgedLateEventsAreReportedButHistoryIsNot",
	"runbook: WeirTaskFails":            "TestAPanicInEachTaskEndsNothingElse",
	"runbook: WeirRuleBroken":           "TestRunbookForRulesAndWebhooks TestPoisonedRulesLeaveTheOthersAlone",
	"runbook: WeirRulesDiffer":          "TestARuleIsInForceOnEveryInstance",
	"runbook: WeirOrdersNotHeld":        "TestOrdersAreHeldAndReleasedAcrossAKill",
	"runbook: WeirWebhooksFail":         "TestRunbookForRulesAndWebhooks",
	"runbook: WeirWebhooksBehind":       "TestAReceiverMayBeAwayForDays",
}

// explanations lists the sections whose numbered lists describe what weir does, rather than steps to follow.
var explanations = []string{"architecture: Erasing a customer", "decide: Precedence", "settings: Settings"}

func TestEveryProcedureHasATest(t *testing.T) {
	sections, tests := manualSections(t), declaredTests(t)
	for name, text := range sections {
		hasSteps := strings.Contains(text, "\n1. ") || strings.HasPrefix(name, "runbook: Weir")
		if hasSteps && procedures[name] == "" && !slices.Contains(explanations, name) {
			t.Errorf("no test follows the steps in %q; write one, and add it to procedures", name)
		}
	}
	for _, name := range append(sortedKeys(procedures), explanations...) {
		if sections[name] == "" {
			t.Errorf("the manual has no section %q", name)
		}
		for test := range strings.FieldsSeq(procedures[name]) {
			if !tests[test] {
				t.Errorf("%s: there is no test %s", name, test)
			}
		}
	}
}

// manualSections returns the text under each heading of the manual, by "page: heading".
func manualSections(t *testing.T) map[string]string {
	t.Helper()
	sections := map[string]string{}
	for page, text := range manual(t) {
		page = strings.TrimSuffix(strings.TrimPrefix(page, "docs/"), ".md")
		name, inCode := page, false
		for line := range strings.Lines(text) {
			if inCode = inCode != strings.HasPrefix(line, "```"); !inCode && strings.HasPrefix(line, "#") {
				name = page + ": " + strings.Trim(line, "# \n")
			}
			sections[name] += line
		}
	}
	return sections
}

// operator runs a small installation on a broker of its own, and follows the manual.
type operator struct {
	t                   *testing.T
	kafka, config, data string
	cl                  *kgo.Client
	adm                 *kadm.Client
	process, serve      *running
}

const operatorRules = `
rules:
  - {id: repeat_buyer, on: order.created, entity: customer, when: "sum(total, 1h) > 50.00", severity: high, score: 90}
`

func newOperator(t *testing.T, settings string) *operator {
	t.Helper()
	longForm(t)
	t.Parallel()
	o := &operator{t: t, kafka: embeddedBroker(t), data: t.TempDir()}
	o.config = fmt.Sprintf("kafka: {brokers: [%q]}\ntopics: {partitions: 2, replication: 1}\nrules: {file: %q}\n"+
		"session_timeout: 3s\nheartbeat: 300ms\nwatermark: {idle: 1s}\n%s",
		o.kafka, writeFile(t, "rules.yaml", operatorRules), settings)
	o.cl = dial(t, o.kafka)
	o.adm = kadm.NewClient(o.cl)
	o.run("kafka: Set up", "weir topics --ensure")
	o.start()
	o.serve = startServe(t, o.config)
	o.serve.ready()
	return o
}

func (o *operator) start() {
	o.process = start(o.t, "process", o.config, "process", "--instance", "a", "--data", o.data)
}

// try runs a command that a section of the manual gives, with further arguments.
func (o *operator) try(section, command string, args ...string) result {
	o.t.Helper()
	if !strings.Contains(manualSections(o.t)[section], command) {
		o.t.Fatalf("%q no longer says %s", section, command)
	}
	args = append(strings.Fields(command)[1:], args...)
	return weir(o.t, invocation{args: append(args, "--config", writeFile(o.t, "weir.yaml", o.config)),
		env: []string{"USER=ann"}})
}

// run is try for a command that must succeed.
func (o *operator) run(section, command string, args ...string) {
	o.t.Helper()
	if r := o.try(section, command, args...); r.code != 0 {
		o.t.Fatalf("%s: %s: exit code %d\n%s%s", section, command, r.code, r.out, r.err)
	}
}

// ordersBy returns a customer's orders of 20.00, numbered from first to last. The third one raises an alert.
func ordersBy(customer string, first, last int) (lines [][]byte) {
	for i := first; i <= last; i++ {
		lines = append(lines, fmt.Appendf(nil,
			`{"id":"%s-%d","type":"order.created","time":%q,"order_id":"%[1]s-%[2]d",`+
				`"customer_id":%[1]q,"currency":"EUR","total":"20.00"}`,
			customer, i, time.Now().Format(time.RFC3339Nano)))
	}
	return lines
}

func (o *operator) order(customer string, first, last int) {
	sendKeyed(o.t, o.cl, ordersBy(customer, first, last))
}

// awaitComplete waits for a complete answer that includes everything sent so far.
func (r *running) awaitComplete(metric string) (a query.Answer) {
	r.t.Helper()
	since := time.Now()
	r.eventually("no complete answer for "+metric, func() string {
		a = query.Answer{}
		r.get("/v1/metrics/"+metric+"?window=all", &a)
		if isCurrent := a.Meta.CaughtUpAt != nil && a.Meta.CaughtUpAt.After(since); !isCurrent || a.Meta.Partial {
			return fmt.Sprintf("current: %t, partial: %t", isCurrent, a.Meta.Partial)
		}
		return ""
	})
	return a
}

// awaitCount checks the count in the first complete answer.
func (r *running) awaitCount(metric string, want int64) query.Meta {
	r.t.Helper()
	a, got := r.awaitComplete(metric), int64(0)
	for _, s := range a.Series {
		got += s.Points[0].Count
	}
	if got != want {
		r.t.Fatalf("%s counts %d, want %d: %+v", metric, got, want, a.Meta)
	}
	return a.Meta
}

// awaitPositive waits until a Prometheus series is above zero. The label may be empty.
func (r *running) awaitPositive(series, label string) {
	r.t.Helper()
	pattern := regexp.MustCompile(`(?m)^` + series + `\S*` + label + `\S* [1-9]`)
	r.wait(series+" "+label, func() bool {
		_, body := r.get("/metrics", nil)
		return pattern.MatchString(body)
	})
}
