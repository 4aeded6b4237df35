// Package faults works out what keeps weir from doing its work. The status, weir doctor, the Prometheus alerts and the
// dashboard all show its list, in its words.
//
//	faults.go       the causes and their wording
//	cluster.go      the faults that follow from the groups and the reports
//	reports.go      the topic in which each process reports that it is alive, and its own faults
//	transactions.go lag without the records that producers haven't committed
package faults

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/internal/domain/metric"
	"weir/internal/event"
	"weir/views/route"
)

// The causes.
const (
	Kafka       = "kafka"
	Disk        = "disk"
	NoInstance  = "no_instance"
	Tables      = "tables"
	Secrets     = "secrets"
	Restored    = "restored"
	Statuses    = "statuses"
	ClickHouse  = "clickhouse"
	Transaction = "open_transaction"
	Output      = "output"
	Older       = "older_version"
	Dead        = "dead"
	Task        = "task"
)

// Cause is a kind of fault, with its description in the manual.
type Cause struct{ Name, Help string }

// Causes lists all causes, the gravest first.
var Causes = []Cause{
	{Kafka, "Kafka doesn't answer a view server. Its `/v1/status` is then a 503 with `faults`, `tables` and `tasks`."},
	{Disk, "The disk of a view server, or of `weir up`, is full."},
	{NoInstance, "No instance runs one of the groups. After a planned stop, weir waits 30 s before it reports this."},
	{Tables, "A view server has failed to read or write a table for 15 s."},
	{Secrets, "A view server's key can't open a stored secret."},
	{Restored, "weir was restored from a backup, and no admin has run `weir restore --confirm` yet."},
	{Statuses, "Changes to risk statuses have waited a minute to be stored, or no view server is storing them. " +
		"The limit is 15 minutes during a backlog, and for changes that need a scan of all orders."},
	{ClickHouse, "For 20 s, a view server has been unable to read ClickHouse, or the sink has been behind."},
	{Transaction, "A producer's transaction has been open for five minutes."},
	{Output, "An output is paused, because its topic can't be written."},
	{Older, "An instance of an older version has run since an output or metric was added that it doesn't support."},
	{Dead, "An instance or view server has been silent for 30 s, and wasn't stopped with SIGTERM or Ctrl-C."},
	{Task, "A background task has failed in the past five minutes, or a leader keeps failing at one of its duties."},
}

// rank returns the position of a fault's cause in Causes.
func rank(f Fault) int {
	return slices.IndexFunc(Causes, func(c Cause) bool { return c.Name == f.Cause })
}

// Fault is one thing that keeps weir from doing its work. Its texts are also labels of a metric, so they must not
// change while it lasts. They never quote an error, which could contain a customer's data.
type Fault struct {
	Cause string `json:"cause" enum:"kafka,disk,no_instance,tables,secrets,restored,statuses,clickhouse,open_transaction,output,older_version,dead,task"`

	Server  string `json:"server,omitempty" doc:"the view server that has the fault, if it concerns only one"`
	Subject string `json:"subject,omitempty" doc:"the group, table, topic, metric, output, process or task"`
	Message string `json:"message"`
	Fix     string `json:"fix"`
}

// OfKafka returns the fault of a view server that gets no answers about the groups.
func OfKafka(server string) Fault {
	return Fault{Kafka, server, "", "The view server on " + server + " can't get the groups' status from Kafka.",
		"Check the brokers, the network and the ACLs. weir doctor says which."}
}

// OfDisk returns the fault of a view server, or of weir up, that has no room left in its data folder.
func OfDisk(server string) Fault {
	return Fault{Disk, server, "", "The disk of " + server + " is full, so it can't store anything new.",
		"Free some space. weir then continues by itself."}
}

// OfTable returns the fault of a view server whose copy of a table fails.
func OfTable(server, table string) Fault {
	return Fault{Tables, server, table, fmt.Sprintf("The view server on %s can't read or write %s.", server, table),
		"Check its disk space and its log. For remote tables, check that it can reach the instances."}
}

// OfSecrets returns the fault of a view server whose key doesn't open every stored secret.
func OfSecrets(server string) Fault {
	return Fault{Secrets, server, "", "The key of the view server on " + server + " can't open the stored secrets, " +
		"so webhooks, connections or notifications fail.",
		"Give all view servers the access.secret_file that they were saved with, or enter them again in Settings."}
}

// OfRestore returns the fault of an installation whose restore no admin has confirmed yet.
func OfRestore(backupAt time.Time) Fault {
	return Fault{Restored, "", "", "This weir was restored from a backup of " + backupAt.UTC().Format(time.RFC3339) +
		", so customers who were erased since then are back, and earlier tokens and single sign-on are suspended.",
		"Erase those customers again, and repeat any revocations of tokens and removals of people. " +
			"Then run weir restore --confirm."}
}

// OfStatuses returns the fault of a leader that doesn't get risk statuses into the orders' rows.
func OfStatuses(server string) Fault {
	return Fault{Statuses, server, "", "Risk statuses are falling behind on " + server + ".",
		`Fix any other faults first. Then search its log for "cannot record risk statuses".`}
}

// OfNoLeader returns the fault of an election that no view server takes part in.
func OfNoLeader(group string) Fault {
	return Fault{Statuses, "", group, "Risk statuses are falling behind, because no view server leads " + group + ".",
		`Fix any other faults first. Then search the view servers' logs for "incidents".`}
}

// OfClickHouse returns the fault of a view server that can't read the facts in ClickHouse.
func OfClickHouse(server string) Fault {
	return Fault{ClickHouse, server, "", "The view server on " + server + " can't read ClickHouse, so reports, " +
		"lists of orders and new cases are unavailable.",
		"Live metrics, alerts and checkouts still work. Check ClickHouse and weir sink clickhouse; the server's log " +
			"has the error."}
}

// OfClickHouseSink returns the fault of a sink that doesn't keep the facts in ClickHouse current.
func OfClickHouseSink() Fault {
	return Fault{ClickHouse, "", "sink", "ClickHouse lacks the latest orders, so reports, lists of orders and cases " +
		"are incomplete.",
		"Check that weir sink clickhouse is running, and its log. If it can't keep up, start more of them."}
}

// OfOutput returns the fault of a paused output.
func OfOutput(name, why, fix string) Fault {
	return Fault{Output, "", name, "The output " + name + " is paused: " + why + ".",
		fix + " It then catches up by itself."}
}

// OfOlderVersion returns a fault for each definition that an instance before format 8 has ignored, given the time at
// which one last wrote a table.
func OfOlderVersion(set *metric.Set, until event.UnixMilli) (all []Fault) {
	began := set.OfFormat8()
	for _, name := range slices.Sorted(maps.Keys(began)) {
		if 0 < began[name] && began[name] <= int64(until) {
			all = append(all, Fault{Older, "", name, name + " may lack events, because an instance of an older " +
				"version has run since it was added.",
				"Upgrade every weir process; weir doctor shows their versions. Then remove " + name +
					" and add it again, an output with from: stored. That counts the stored orders again."})
		}
	}
	return all
}

// OfDuty returns the fault of a view server that has kept failing at a leader's duty.
func OfDuty(server, duty string) Fault {
	return Fault{Task, server, "leading " + duty, fmt.Sprintf("Publishing %s kept failing on %s.", duty, server),
		"A healthier view server takes over, if there is one. Search this one's log for " + duty + "."}
}

// taskFaultLasts is how long a failure is reported. A task that keeps failing may run for a while in between.
const taskFaultLasts = 5 * time.Minute

// OfTasks returns a fault for each task that has failed recently.
func OfTasks(server string, tasks []route.TaskStatus, now time.Time) (all []Fault) {
	for _, t := range tasks {
		if t.FailedAt != nil && now.Sub(*t.FailedAt) < taskFaultLasts {
			all = append(all, Fault{Task, server, t.Name, fmt.Sprintf("The task %q failed on %s.", t.Name, server),
				`weir restarts it. Search that server's log for "task failed".`})
		}
	}
	return all
}

const deadInstance = "The instance "

// IsDeadInstance reports whether a fault is about a weir process that has died. Its subject is then the name.
func IsDeadInstance(f Fault) bool {
	return f.Cause == Dead && strings.HasPrefix(f.Message, deadInstance)
}

func ofDead(r *Report) Fault {
	what := deadInstance
	if r.Role != Instance {
		what = "The view server on "
	}
	return Fault{Dead, "", r.Name, what + r.Name + " has died, or can't reach Kafka.",
		"Check its log, and restart or replace it. If you removed it on purpose, this ends after a day."}
}

func ofNoProcess() Fault {
	return Fault{NoInstance, "", "", "No instance runs any of the groups, so events aren't being processed.",
		"Run weir process. If it is running, its /readyz and log say what it is waiting for."}
}

// ofEmptyGroup returns the fault of a group without members, while instances run other groups.
func ofEmptyGroup(group string, layout error) Fault {
	f := Fault{NoInstance, "", group, "No instance runs the group " + group + ".",
		"Check that the setting groups includes it on some instance. Their /readyz and logs say what it is waiting for."}
	if layout != nil { // it only has names of topics and partition counts
		f.Fix = "It is waiting for a repartition: " + layout.Error() + "."
	}
	return f
}
