// A report's table: several measures by a field that the user can choose.
import { useEffect, useState } from 'preact/hooks'
import { query, useLive } from '../../api.js'
import * as f from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { conditions } from '../../model.js'
import { Asked, Panel, State } from '../../parts.js'
import { route, set } from '../../router.js'
import { useStores } from '../../stores.js'
import { LIMIT } from '../../ui/disputes.js'
import { productField, titleOf as fieldTitle } from '../../ui/figures.js'
import { lookUp } from '../../ui/known.js'
import { AdminLink } from '../../ui/named.js'
import { Change } from '../../ui/metric/change.js'
import { addressWith } from '../../ui/metric/controls.js'
import { MAX_ROWS, restLabels, restOf } from '../../ui/metric/load.js'
import type { Get } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { isListed, judge } from '../../ui/metric/ranking.js'
import { nameInFile } from '../../ui/metric/splitfile.js'
import { nameOf } from '../../ui/names.js'
import { Behind, Warnings } from '../../ui/notes.js'
import {
  comparisonWord,
  fieldsOf,
  filtersIn,
  isAdditive,
  isAverage,
  isNarrowed,
  narrowed,
  whereParam,
} from '../../ui/metric/view.js'
import type { Filter, View } from '../../ui/metric/view.js'
import { Bar, Sortable, sorted } from '../../ui/sortable.js'
import type { Column } from '../../ui/sortable.js'
import type { Split } from './declarations.js'
import { FORMULAS, available } from './measures.js'
import type { Measure } from './measures.js'
import {
  Value,
  currencyOf,
  loadFormulas,
  loadMeasure,
  ordersOf,
  useAnswers,
  useTablePin,
  viewOf,
  write,
} from './values.js'
import type { Row, Scope, Span } from './values.js'

const FIRST_ROWS = 10

/** The fields that many shops never send, by table. */
const OPTIONAL = { orders: ['region', 'country', 'channel', 'coupon', 'carrier'], items: ['category', 'seller_id'] }

/** Beside a product's name, these need no more words. */
const HEADINGS: Record<string, string> = {
  product_sales: 'Sales',
  product_refunds: 'Refunds',
  product_refund_rate: 'Return rate',
}

const ENTITIES: Record<string, string> = { order_id: 'order:', customer: 'customer:' }

/** Shows the country of an order or a customer, and its link into the shop's admin. */
function Whose({ entity }: { entity: string }) {
  const country = lookUp(entity)?.country
  return (
    <span class="reports-whose sm muted">
      {country && nameOf('country', country)}
      <AdminLink of={entity} class="link" />
    </span>
  )
}

/** Returns the column that shows how a measure has changed. */
const changeColumn = (view: View): Column<Row> => ({
  name: 'change',
  word: 'Change',
  minor: true,
  value: ({ compared: c }) => (c?.value == null || !c.base ? null : (c.value - c.base) / Math.abs(c.base)),
  cell: ({ compared }) => !!compared?.base && <Change view={view} row={judge(view, compared)} />,
})

/** Goes to the top, where the page's new figures and its filters are. The clicked row is about to be replaced. */
function showTop() {
  scrollTo(0, 0)
  document.getElementById('main')?.focus({ preventScroll: true })
}

function columnsOf(
  scope: Scope,
  word: string,
  by: string[],
  measures: Measure[],
  rows: Row[],
  span: Span,
): Column<Row>[] {
  const [{ view }, [first]] = [scope, measures]
  const slice = (row: Row) => by.filter(field => field !== 'number').map((field): Filter => [field, row.labels[field]])
  // The id only keeps products of the same name apart, and the number is for the file.
  const titleOf = (row: Row) =>
    by
      .filter(field => field !== 'product_id' && field !== 'number')
      .map(field => nameOf(field, row.labels[field]))
      .join(' · ')
  const size = (row: Row) => (first.unit === 'time' ? 0 : Math.max(0, row.values[first.name] ?? 0))
  const most = Math.max(...rows.map(size))
  const where = filtersIn(route.value.params.getAll('where'))
  const canFilter = by.every(field => field !== 'order_id' && fieldsOf(view.metric).includes(field))
  function name(row: Row) {
    const isOn = canFilter && isNarrowed(where, slice(row))
    const text = (
      <>
        {most > 0 && <Bar share={size(row) / most} />}
        <bdi title={row.labels.product_id}>{titleOf(row)}</bdi>
        {isOn && <Icon name="x" size="12" />}
      </>
    )
    if (!canFilter) return <Behind href={ordersOf(view, first, span, slice(row))}>{text}</Behind>
    const href = addressWith({ where: whereParam(narrowed(where, slice(row))) })
    return (
      <a class="plain" href={href} title={(isOn ? 'Remove filter ' : 'Filter by ') + titleOf(row)} onClick={showTop}>
        {text}
      </a>
    )
  }
  const largest = measures.map(m => Math.max(...rows.map(row => Math.abs(row.values[m.name] ?? 0))))
  const isCompared = rows.some(row => row.compared?.base)
  const [lead, ...others] = measures.map((m, i): Column<Row> => ({
    name: m.name,
    word: HEADINGS[m.name] ?? m.title,
    minor: i > 0 && i < measures.length - 1,
    value: row => row.values[m.name],
    cell: row => (
      <span class={i ? '' : 'b'}>
        <Value view={view} of={m} value={row.values[m.name]} span={span} slice={slice(row)} largest={largest[i]} />
      </span>
    ),
  }))
  return [
    {
      name: by[0],
      word,
      text: true,
      value: titleOf,
      cell: row => [name(row), by[0] in ENTITIES && <Whose entity={ENTITIES[by[0]] + row.labels[by[0]]} />],
    },
    lead,
    ...(isCompared ? [changeColumn(viewOf(scope, first))] : []),
    ...others,
    ...(first.name === 'dispute_rate' ? [LIMIT] : []),
  ]
}

/** Returns rows in the form that Panel saves as CSV. Money is in major units there. */
export function fileOf(view: View, by: string[], measures: Measure[], rows: Row[], warnings: string[]) {
  const { currency, exponent } = currencyOf(view)
  const units: Record<string, string> = { money: ` (${currency})`, seconds: ' (seconds)' }
  const cell = (m: Measure, value: number | null) =>
    value && (m.unit === 'money' ? f.major(value, exponent) : m.unit === 'ratio' ? Number(value.toFixed(4)) : value)
  const heading = (word: string, m: Measure) => ({
    word: word + (units[m.unit] ?? ''),
    r: true,
    time: m.unit === 'time',
    decimals: m.unit === 'money' ? exponent : undefined,
  })
  const compared = rows.some(row => row.compared?.base != null) ? [measures[0]] : []
  return {
    name: [measures[0].name, ...by].join('-'),
    warnings,
    head: [
      ...by.map(fieldTitle),
      ...measures.map(m => heading(m.title, m)),
      ...compared.map(m => heading(comparisonWord(view), m)),
    ],
    rows: rows.map(row => [
      ...by.map(field => nameInFile(field, row)),
      ...measures.map(m => cell(m, row.values[m.name])),
      ...compared.map(m => cell(m, row.compared?.base ?? null)),
    ]),
  }
}

/** Loads what the rows of a list that was cut leave of the totals, in both periods. */
async function loadRest(get: Get, scope: Scope, measures: Measure[], period: Period, by: string[], rows: Row[]) {
  const additive = measures.filter(m => m.unit !== 'time' && isAdditive(viewOf(scope, m).metric))
  const totals = await Promise.all(additive.map(m => loadMeasure(get, scope, m, period)))
  const rest: Row = { labels: restLabels(by), values: {} }
  additive.forEach((m, i) => {
    const [total] = totals[i].figures
    const value = restOf(
      m.counts ? total.count : total.value,
      rows.map(row => row.values[m.name]),
    )
    rest.values[m.name] = value
    if (m === measures[0])
      rest.compared = {
        ...total,
        value,
        base: restOf(
          total.base,
          rows.map(row => row.compared?.base),
        ),
      }
  })
  return additive.length ? rest : undefined
}

const keyOf = (by: string[], labels: Row['labels']) => JSON.stringify(by.map(field => labels[field]))

/** Returns a test of whether the row with a given key may have money in a currency without an exchange rate. */
async function loadUnconverted(get: Get, scope: Scope, m: Measure, period: Period, by: string[], missing: string[]) {
  if (!missing.length) return () => false
  const others = scope.view.where.filter(([label]) => label !== 'currency')
  const view = { ...scope.view, where: [...others, ...missing.map((code): Filter => ['currency', code])] }
  const { figures, isCut } = await loadMeasure(get, { ...scope, view }, m, period, [...by, 'currency'])
  const keys = new Set(figures.map(({ labels }) => keyOf(by, labels)))
  return (key: string) => isCut || keys.has(key)
}

/** Loads a table's columns, and joins them by their labels. With `sort`, the server picks the rows of the first ones. */
async function loadRows(get: Get, scope: Scope, measures: Measure[], period: Period, by: string[], sort?: string) {
  const plain = { ...scope, view: { ...scope.view, compare: 'none' } }
  const [first, compared] = await Promise.all([
    sort ? loadFormulas(get, scope.view, measures, period, { by: by.join(), sort, limit: MAX_ROWS }) : null,
    scope.view.compare === 'none' ? null : loadMeasure(get, scope, measures[0], period, by),
  ])
  const changes = new Map(compared?.figures.map(figure => [keyOf(by, figure.labels), figure]))
  const loadOne = async (m: Measure) => {
    const { figures, warnings, isCut, answer } = await loadMeasure(get, plain, m, period, by)
    const rows = figures.map(({ labels, value, count }): Row => ({
      labels,
      values: { [m.name]: m.counts ? count : value },
    }))
    const lacksRate = await loadUnconverted(get, plain, m, period, by, answer.converted?.missing ?? [])
    return { measures: [m], rows, warnings, isCut, lacksRate }
  }
  const others = await Promise.all(measures.filter(m => !first?.measures.includes(m)).map(loadOne))
  const parts = first ? [{ ...first, lacksRate: () => false }, ...others] : others
  // A count or a sum that a complete list lacks is 0. Money without an exchange rate is unknown.
  const blanks = (key: string) =>
    parts.flatMap(part =>
      part.measures.map(m => [m.name, part.isCut || part.lacksRate(key) || isAverage(viewOf(scope, m)) ? null : 0]),
    )
  const rows = new Map<string, Row>()
  const isCut = !!parts[0].isCut
  // A list that was cut doesn't show that a row which it lacks has fallen to zero.
  const earlier = isCut ? [] : (compared?.figures.map(({ labels }) => ({ labels, values: {} })) ?? [])
  for (const { labels, values } of [...parts.flatMap(part => part.rows), ...earlier]) {
    const key = keyOf(by, labels)
    const known = rows.get(key)?.values ?? Object.fromEntries(blanks(key))
    const [all, change] = [{ ...known, ...values }, changes.get(key)]
    rows.set(key, {
      labels,
      values: all,
      compared: change && all[measures[0].name] == null ? { ...change, value: null } : change,
    })
  }
  const listed = [...rows.values()].filter(
    row => measures.some(m => row.values[m.name]) || (row.compared && isListed(row.compared)),
  )
  const isPart = compared?.rest || parts.some(part => part.isCut)
  const rest = isPart ? await loadRest(get, scope, measures, period, by, listed) : undefined
  const cut = isCut && !first ? [`Only the ${MAX_ROWS} largest rows are listed and sorted.`] : []
  const warnings = [...new Set([...parts.flatMap(part => part.warnings), ...cut])]
  return { rows: listed, rest, warnings, isCut: !!first?.isCut }
}

type Props = { scope: Scope; split: Split }

/** Offers only the fields that the shop sends, and draws nothing if there are none. */
export function SplitTable({ scope, split }: Props) {
  const all = Object.entries(split.by).map(([word, by]): [string, string] => [
    word,
    by === 'base_product' ? productField() : by,
  ])
  const hasStores = useStores('Store' in split.by).length > 0
  const table = split.id === 'products' ? 'items' : 'orders'
  const value = OPTIONAL[table].map(field => `${field}=count(${field})`)
  const sent = useLive(all.length > 1 ? `/v1/facts/${table}?` + query({ value }) : null, {
    interval: 5000,
    minor: true,
  })
  if (all.length > 1 && !sent.data && !sent.error) return <span hidden aria-busy="true" />
  const isSent = (field: string) => (field === 'store' ? hasStores : sent.data?.rows[0]?.values[field] !== 0)
  const choices = all.filter(([, fields]) => all.length === 1 || fields.split(',').every(isSent))
  return choices.length ? <Chosen scope={scope} split={split} choices={choices} /> : null
}

function Chosen({ scope, split, choices }: Props & { choices: [word: string, fields: string][] }) {
  const [word, fields] = choices.find(([, fields]) => fields === route.value.params.get(split.id)) ?? choices[0]
  const by = fields.split(',')
  const measures = available(split.columns, scope.has)
  const view = {
    ...scope.view,
    compare: split.compared ? scope.view.compare : 'none',
    where: [...scope.view.where, ...(conditions(split.where) as Filter[])],
  }
  const usual = (split.ascending ? '' : '-') + measures[0].name
  const [chosen, setSort] = useState('')
  const sort = ['limit', 'change', by[0], ...measures.map(m => m.name)].includes(chosen.replace('-', ''))
    ? chosen
    : usual
  const [limit, setLimit] = useState(FIRST_ROWS)
  // The server must sort if it has more rows than it returns.
  const [isCut, setCut] = useState(false)
  const column = sort.replace('-', '')
  const maySort = column === by[0] || Object.values(FORMULAS).some(formulas => column in formulas)
  const asked = split.many ? (isCut && maySort ? sort : usual) : undefined
  const own = { ...scope, view }
  const loaded = useAnswers(own, [by, asked, measures], (get, period) =>
    loadRows(get, own, measures, period, by, asked),
  )
  const { data } = loaded
  useEffect(() => {
    if (data) setCut(data.isCut)
  }, [data])
  const rows = data?.rows ?? []
  const columns = data ? columnsOf(own, word, by, measures, rows, data.period) : []
  const warnings = data?.warnings ?? []
  const summed = measures.find(m => data?.rest?.values[m.name])
  const pin = useTablePin(split.id, split.title, scope.view.where, by)
  const choice = choices.length > 1 && (
    <div class="seg s" role="group" aria-label={split.title + ', by'}>
      {choices.map(([word, value]) => (
        <button aria-pressed={value === fields} onClick={() => set({ [split.id]: value })}>
          {word}
        </button>
      ))}
    </div>
  )
  return (
    <Panel
      id={'p-' + split.id}
      title={split.title}
      span={split.span ?? 6}
      menu={pin.menu}
      controls={[choice, pin.controls]}
      of={[{ ready: !!data }]}
      strip={<Warnings of={warnings} />}
      about={[split.note]}
      table={() => ({
        ...fileOf(view, by, measures, [...sorted(rows, columns, sort), ...(data!.rest ? [data!.rest] : [])], warnings),
        period: !measures[0].allTime && data!.period,
      })}
    >
      <Asked of={loaded}>
        {rows.length ? (
          <>
            <Sortable
              key={fields}
              columns={columns}
              rows={rows}
              keyOf={row => JSON.stringify(row.labels)}
              limit={limit}
              sort={sort}
              onSort={setSort}
            />
            {rows.length > limit && (
              <button class="btn s metric-more" onClick={() => setLimit(Infinity)}>
                Show {rows.length - limit} more
              </button>
            )}
            {rows.length <= limit && summed && (
              <p class="muted sm reports-rest">
                {summed.title} of all other rows:{' '}
                <b class="b">{write(view, summed, data!.rest!.values[summed.name])}</b>
              </p>
            )}
          </>
        ) : (
          <State icon="inbox" title={measures[0].allTime ? 'Nothing to ship' : 'None in this range'} height={120} />
        )}
      </Asked>
    </Panel>
  )
}
