// A case's activity by day, as a table of bars.
import type * as api from 'weir/api'
import { dateText, number } from '../../format.js'
import { h } from '../../html.js'
import { Panel } from '../../parts.js'

const MAX_DAYS = 12
const MIN_DAYS = 7
const DAY_MS = 86400e3
const BAR_PX = 40
const ROWS = [
  ['accounts', 'Accounts opened', 'var(--s1)'],
  ['declined', 'Payments declined', 'var(--bad-solid)'],
  ['orders', 'Orders', 'var(--s3)'],
  ['shipped', 'Orders shipped', 'var(--s5)'],
] as const

/** Returns the columns: consecutive days if the whole case fits, otherwise the latest days with activity. */
function columnsOf(days: api.CaseDay[]): { columns: Partial<api.CaseDay>[]; what: string } {
  const last = Date.parse(days[days.length - 1].day)
  const span = (last - Date.parse(days[0].day)) / DAY_MS + 1
  if (span > MAX_DAYS) {
    const what = `${days.length > MAX_DAYS ? `the latest ${MAX_DAYS}` : 'only'} days with activity`
    return { columns: days.slice(-MAX_DAYS), what }
  }
  const length = Math.max(span, MIN_DAYS)
  const dates = Array.from({ length }, (_, i) => new Date(last - (length - 1 - i) * DAY_MS).toISOString().slice(0, 10))
  return { columns: dates.map(day => days.find(d => d.day === day) ?? { day }), what: '' }
}

export function Days({ of }: { of: api.CaseDay[] }) {
  const { columns, what } = columnsOf(of)
  const rows = ROWS.filter(([key]) => key === 'orders' || columns.some(d => d[key]))
  const highest = (key: (typeof ROWS)[number][0]) => Math.max(...columns.map(d => d[key] ?? 0))
  const differs = (i: number, digits: number) =>
    columns[i].day!.slice(0, digits) !== columns.at(i - 1)!.day!.slice(0, digits)
  return (
    <Panel id="p-days" title="Day by day" what={what} span={12}>
      <table class="case-days">
        <tbody>
          {rows.map(([key, title, background]) => (
            <tr key={key}>
              <th scope="row">{title}</th>
              {columns.map(({ [key]: n = 0 }) => (
                <td>
                  <span class={n ? '' : 'sr'}>{number(n)}</span>
                  {n > 0 && <i style={{ height: `${Math.max(2, (n / highest(key)) * BAR_PX)}px`, background }} />}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
        <tfoot>
          <tr>
            <td />
            {columns.map(({ day }, i) => (
              <th scope="col" key={day}>
                {dateText(day!, false, { month: undefined })}
                {(i === 0 || differs(i, 7)) && <div>{dateText(day!, false, { day: undefined })}</div>}
                {differs(i, 4) && <div>{day!.slice(0, 4)}</div>}
              </th>
            ))}
          </tr>
        </tfoot>
      </table>
    </Panel>
  )
}
