// Writes a figure's query as calls that a developer can paste: curl, a subscription and PromQL. Pure.
import { conditions } from '../model.js'
import { curl } from './curl.js'

/** What the calls need to know of a figure. */
export interface Queried {
  name: string
  kind: string
  unit: string
  /** It is computed from other metrics. A ratio that isn't is an average. */
  derived: boolean
  /** The names of the windows that PromQL has. */
  windows: string[]
  /** The fields that PromQL has as labels. */
  labels: string[]
}

export interface Server {
  /** The address of weir, with its base path. */
  url: string
  needsToken: boolean
  /** How far the figures reach, in milliseconds. */
  watermark: number
}

export interface Call {
  title: string
  text: string
  /** What to know before pasting it. */
  note: string
}

const MINUTE = 60e3

/** Writes parameters readably. Commas, colons and slashes need no escaping in a query. */
const search = (params: URLSearchParams) => params.toString().replace(/%(2C|3A|2F)/g, decodeURIComponent)

/** Returns the parameters of a subscription. A range that is still running moves on, or it would soon be over. */
function followed(asked: URLSearchParams, watermark: number) {
  const params = new URLSearchParams(asked)
  params.delete('normal')
  const [from, to] = ['from', 'to'].map(name => Date.parse(params.get(name) ?? ''))
  if (!(to > watermark)) return params
  params.delete('to')
  const isSeries = /^\d/.test(params.get('window') ?? '')
  if (isSeries && from < watermark) params.set('from', `now-${Math.ceil((watermark - from) / MINUTE)}m`)
  return params
}

function websocket(name: string, params: URLSearchParams, { url, needsToken }: Server) {
  const values = (key: string) => (params.getAll(key).length > 1 ? params.getAll(key) : params.get(key))
  const filter = Object.fromEntries([...params.keys()].map(key => [key, values(key)]))
  const token = needsToken ? ', token: globalThis.process?.env.WEIR_TOKEN' : ''
  return `const ws = new WebSocket(${JSON.stringify(url.replace(/^http/, 'ws') + '/v1/ws')}, 'weir.v1')
ws.onmessage = e => console.log(e.data)
ws.onopen = () => {
  ws.send(JSON.stringify({ type: 'hello'${token} }))
  ws.send(JSON.stringify({ type: 'sub', id: 'a', topic: ${JSON.stringify('metrics/' + name)},
    filter: ${JSON.stringify(filter)} }))
}`
}

/** Returns the name of a figure's gauge. See valueName in views/sales/promql. */
function gaugeOf({ name, kind, unit, derived }: Queried) {
  if (unit === 'seconds') return `shop_${name}_seconds`
  const isShare = kind === 'ratio' && unit !== 'money' && (derived || unit === 'ratio')
  return isShare ? `shop_${name.replace(/_rate$/, '')}_ratio` : 'shop_' + name
}

/** Writes the values of one field as a matcher. */
function matcher(label: string, values: string[]) {
  const [field, not] = label.endsWith('!') ? [label.slice(0, -1), '!'] : [label, '']
  if (values.length === 1) return `${field}${not}=${JSON.stringify(values[0])}`
  const pattern = values.map(value => value.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')
  return `${field}${not || '='}~${JSON.stringify(pattern)}`
}

/** Returns the figure in PromQL, or null if PromQL can't filter or split it in this way. */
function promQL(figure: Queried, params: URLSearchParams, server: Server): Call | null {
  const where: string[][] = params.getAll('where').flatMap(conditions)
  const by = params.getAll('by').filter(Boolean).join()
  const fields = [...where.map(([label]) => label.replace(/!$/, '')), ...(by ? by.split(',') : [])]
  // PromQL has no calendar, so days in a time zone become hours.
  const isLocalDay = params.get('window') === '1d' && (params.get('tz') ?? 'UTC') !== 'UTC'
  const asked = isLocalDay ? '' : params.get('window')
  const window = [asked, '1h', figure.windows[0]].find(name => name && figure.windows.includes(name))
  if (!window || !fields.every(field => figure.labels.includes(field))) return null

  const valuesOf = (label: string) => where.filter(one => one[0] === label).map(one => one[1])
  const matchers = [
    `window="${window}"`,
    `by="${by || 'total'}"`,
    ...[...new Set(where.map(([label]) => label))].map(label => matcher(label, valuesOf(label))),
    ...(figure.kind === 'quantiles' && params.has('quantiles')
      ? [matcher('quantile', params.get('quantiles')!.split(','))]
      : []),
  ]
  const per = window === 'now' ? 'The present value' : `One sample for each finished ${window} window`
  const money = figure.unit === 'money' ? ', in major units of each currency' : ''
  return {
    title: 'PromQL',
    text: `${gaugeOf(figure)}{${matchers.join(', ')}}`,
    note: `${per}${money}. The data source is ${server.url}/prometheus`,
  }
}

/** Returns the calls for a path such as /v1/metrics/orders?window=1m. */
export function callsOf(path: string, figure: Queried, server: Server): Call[] {
  const params = new URLSearchParams(path.split('?')[1])
  const live = followed(params, server.watermark)
  const stream = `${server.url}/v1/stream?topic=metrics/${figure.name}&${search(live)}`
  const token = server.needsToken ? ' Set WEIR_TOKEN to a token first.' : ''
  const money = figure.unit === 'money' ? ' Money is in minor units.' : ''
  return [
    {
      title: 'curl',
      text: curl(`${server.url}/v1/metrics/${figure.name}?${search(params)}`, server.needsToken),
      note: 'Asks once.' + money + token,
    },
    {
      title: 'Subscribe with curl',
      text: curl(stream, server.needsToken).replace('curl -sS', 'curl -sSN'),
      note: 'Prints the current rows, and then each change.' + token,
    },
    {
      title: 'Websocket',
      text: websocket(figure.name, live, server),
      note: `JavaScript, for this page’s console or for Node 22.${server.needsToken ? ' Node needs WEIR_TOKEN.' : ''}`,
    },
    promQL(figure, params, server),
  ].filter(call => call != null)
}
