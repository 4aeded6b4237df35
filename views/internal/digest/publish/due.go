// Package publish composes each digest and publishes it once, from one elected view server. It is separate from package
// digest so that receivers, and the configuration that lists them, don't depend on the ledger.
//
//	due.go        which period is due; pure
//	compose.go    reads its figures from the other views
//	details.go    those that are asked as the reports ask them
//	publisher.go  election and transactions (Kafka)
package publish

import (
	"time"

	"weir/topology/event"
	"weir/views/internal/digest"
)

// sendHour is the hour of the shop's day at which the previous period is sent. Late events have arrived by then.
const sendHour = 7

// latest returns the newest period of a kind that is due at a time.
func latest(kind string, now time.Time, zone *time.Location) digest.Period {
	local := now.In(zone)
	end := day(local, 0)
	if local.Hour() < sendHour {
		end = day(end, -1)
	}
	if kind == digest.Daily {
		return digest.Period{From: day(end, -1), To: end}
	}
	end = day(end, -(int(end.Weekday())+6)%7)
	return digest.Period{From: day(end, -7), To: end}
}

// day returns the start of the day that is some days after a time, in its zone. Clocks can skip midnight.
func day(t time.Time, after int) time.Time {
	date := time.Date(t.Year(), t.Month(), t.Day()+after, 0, 0, 0, 0, time.UTC)
	return event.StartOfDay(date, t.Location()).In(t.Location())
}

func idOf(kind string, p digest.Period) string { return kind + "/" + p.From.Format(time.DateOnly) }
