package dashboard_test

import "testing"

// This tests the pure functions that turn rows into what pages display. Each case is a JavaScript expression and its
// expected value as JSON.
func TestPageCalculationsAndFormatting(t *testing.T) {
	s := openDesk().serve(t, "127.0.0.1:0")
	p := startBrowser(t).open(s.url+"/nowhere", 300, 300) // a page with the import map
	p.until("the page to load", `document.readyState`, "complete")
	p.eval(`(async () => {
		const [m, say, f, csv, goal, boards, order] = await Promise.all(['model', 'say', 'format',
			'csv', 'ui/metric/goal', 'ui/metric/boards', 'pages/order/lateness'].map(name => import('/' + name + '.js')))
		const { predicate } = await import('/predicate.js')
		const span = (name, now) => m.spanOf(name, Date.parse(now)).map(m.minuteOf)
		const merged = (...three) => { try { return boards.merged(...three) } catch { return 'conflict' } }
		const inZone = (zone, run) => {
			f.zoneBy(() => false, () => zone)
			try { return run() } finally { f.zoneBy(() => false, () => 'UTC') }
		}
		const at = minutes => new Date(minutes * 60e3).toISOString()
		const late = (...events) => order.lateness(events.map(([time, arrived], i) =>
			({ type: i ? 'payment.captured' : 'order.created', time: at(time), arrived_at: at(arrived) })))
		Object.assign(window, { m, say, predicate, f, csv, goal, span, merged, inZone, late })
	})()`)
	p.until("the modules to load", `String(!!window.m)`, "true")
	for _, c := range []struct{ name, expression, want string }{
		{"a server's sentence gets the page's formats",
			`say.prose('Lost 733.96 EUR since 2026-12-28, until 2024-01-05 13:10 UTC. Order 2026-12-28-7 has 12 ABC.')`,
			`"Lost €733.96 since Dec 28, 2026, until Jan 5, 2024 13:10 UTC. Order 2026-12-28-7 has 12 ABC."`},
		{"a server's spans get the page's format", `say.prose('Good after 10d 13h (now 4320h0m0s), in the past 15m.')`,
			`"Good after 10 d 13 h (now 180 d), in the past 15 min."`},
		{"a monitor's period gets the page's formats", `say.prose('4 in the 15m before 2024-01-05 13:10 CET.')`,
			`"4 in the 15 min before Jan 5, 2024 13:10 CET."`},
		{"a time with an offset isn't converted again", `say.prose('Calm at 2024-01-05 13:10 UTC+5.')`,
			`"Calm at Jan 5, 2024 13:10 UTC+5."`},
		{"a range keeps its name only while it shows that period",
			`['1h', 'today', 'yesterday', '7d', 'week', 'month', 'last-month', 'year', 'last-year', 'all'].filter(name =>
				m.isAsNamed(name, m.spanOf(name, Date.parse('2026-12-31T23:50Z'))[0], Date.parse('2027-01-01T00:10Z')))`,
			`["1h","week","all"]`},
		{"percentages", `[0.948, null].map(v => f.percentText(v))`, `["94.8%","–"]`},
		{"a date in an address is a day of the shop",
			`inZone('America/Sao_Paulo', () => m.minuteOf(f.parseTime('2026-03-02')))`,
			`"2026-03-02T03:00Z"`},
		{"an axis of durations has round ticks", `[480, 57.8 * 86400].map(s => m.durationAxis(s, 5))`,
			`[[480,4],[5184000,4]]`},
		{"an entity's first order", `['0s', '2h'].map(observed => predicate({ text: 'x < 3h', observed, operator: '<',
			feature: 'since_first(order.created by device, 30d)', threshold: '3h' }).what)`,
			`["This is the device’s first order in 30 d","The device’s first order in 30 d was 2 h earlier"]`},

		{"a goal's pace", `[0.5, 10, 40].map(days => goal.paceOf(900, 0, 30 * 864e5, days * 864e5).forecast)`,
			`[null,2700,900]`},
		{"edits of different fields merge", `merged({ a: 2, b: 1 }, { a: 1, b: 1 }, { a: 1, b: 3 })`, `{"a":2,"b":3}`},
		{"edits of one field conflict", `merged({ a: 2 }, { a: 1 }, { a: 3 })`, `"conflict"`},

		{"today has 25 hours when the clocks go back", `inZone('Europe/Berlin', () => span('today', '2026-10-25T12:00Z'))`,
			`["2026-10-24T22:00Z","2026-10-25T23:00Z"]`},
		{"today in India starts at half past", `inZone('Asia/Kolkata', () => span('today', '2026-03-31T19:00Z'))`,
			`["2026-03-31T18:30Z","2026-04-01T18:30Z"]`},
		{"days start at midnight across a clock change", `inZone('Europe/Berlin', () => span('30d', '2026-03-30T12:00Z'))`,
			`["2026-02-28T23:00Z","2026-03-30T22:00Z"]`},
		{"a day starts at 1:00 where the clocks skip midnight",
			`inZone('America/Santiago', () => m.minuteOf(f.startOfDay(Date.parse('2026-09-06T15:00Z'))))`,
			`"2026-09-06T04:00Z"`},
		{"days are named by their own date",
			`inZone('Pacific/Auckland', () => ['2024-01-01T11:00Z', '2024-01-01T00:00Z'].map(t => f.wholeDay(Date.parse(t))))`,
			`["Jan 2","Jan 1"]`},
		{"dollars are told apart", `['USD', 'CAD', 'AUD'].map(c => f.moneyText(500, c))`, `["$5.00","CA$5.00","A$5.00"]`},
		{"labels of marks don't overlap",
			`m.markLabels([100, 104, 400, 590].map(x => ({ x, word: 'Rule changed' })), 600, 7).map(l => [l.word, l.left])`,
			`[["2 marks",113],["Rule changed",409],["Rule changed",497]]`},

		{"replayed order with a later live event", `late([0, 600], [60, 600], [300, 600], [660, 660])`,
			`{"late":[false,false,false,false],"replayed":18000000}`},
		{"late payment", `late([0, 0], [60, 600], [61, 600], [660, 660])`, `{"late":[false,true,true,false],"replayed":0}`},
		{"late order with a timely payment", `late([0, 600], [600, 600])`, `{"late":[true,false],"replayed":0}`},

		{"delayed parcel has shipped", `say.isOver({ typology: 'operations', resolved: true })`, `true`},
		{"delayed parcel has not shipped", `say.isOver({ typology: 'operations', episode: 'active' })`, `false`},
		{"fraud is not over when its episode ends", `say.isOver({ typology: 'card_testing', episode: 'ended' })`, `false`},

		{"one event of either type is singular", `predicate({ text: 'n >= 1', observed: '1', operator: '>=',
			feature: 'count(account.address_changed, account.email_changed by customer, 1d)', threshold: '1' }).what`,
			`"1 address change or email change in 1 d"`},
		{"long duration", `say.value('628h19m54.767s')`, `"26 d 4 h"`},
		{"window length", `say.value('24h')`, `"24 h"`},
		{"date appears only when it changes",
			`[f.newDay(Date.parse('2024-03-11T00:01Z'), Date.parse('2024-03-10T23:59Z')), f.newDay(2, 1)]`,
			`["Mar 11, 2024",""]`},
		{"CSV has the page's dates",
			`['Europe/Berlin', 'America/St_Johns', 'UTC'].map(z => inZone(z, () => csv.time('2026-11-30T23:00Z')))`,
			`["2026-12-01T00:00:00+01:00","2026-11-30T19:30:00-03:30","2026-11-30T23:00:00Z"]`},
		{"CSV cells are escaped for spreadsheets", `['0012', 'MAR-1', '=1+1', 'a,b', 12.5, null].map(csv.cell)`,
			`["\"=\"\"0012\"\"\"","\"=\"\"MAR-1\"\"\"","'=1+1","\"a,b\"","12.5",""]`},
	} {
		if got := p.eval(`JSON.stringify(` + c.expression + `)`); got != c.want {
			t.Errorf("%s: %s\n got %s\nwant %s", c.name, c.expression, got, c.want)
		}
	}
}
