// What the status says of the nodes that have no partitions of their own: live clients and receivers.
import type * as api from 'weir/api'
import { useLive } from '../../../api.js'
import { age, number, percentText } from '../../../format.js'
import { Fragment, h } from '../../../html.js'
import { plural } from '../../../say.js'
import { Listing } from '../../../ui/listing.js'

const CLOSE_CODES: Record<string, string> = {
  1012: 'restart',
  1013: 'server full',
  4400: 'bad request',
  4401: 'not signed in',
  4403: 'not allowed',
  4406: 'unsupported protocol',
  4408: 'handshake timeout',
  4409: 'duplicate handshake',
  4410: 'too slow',
  4429: 'limit exceeded',
  4500: 'server error',
}

export const useStatus = (): api.Status | null => useLive('/v1/status', { interval: 1000 }).data

export function Clients() {
  const live = useStatus()?.live
  if (!live) return null
  const closed = Object.entries(live.closed).map(([code, n]) => `${number(n)} × ${CLOSE_CODES[code] ?? code}`)
  return (
    <>
      <dl class="kpis flow-clients">
        <div>
          <dt>Clients</dt>
          <dd>
            {number(live.connections)} <small>{plural(live.subscriptions, 'subscription')}</small>
          </dd>
        </div>
        <div>
          <dt>Sent</dt>
          <dd>
            {live.bytes_per_second == null ? '–' : number(live.bytes_per_second / 1000, 1)} <small>kB/s</small>
          </dd>
        </div>
        <div>
          <dt>Merged for slow clients</dt>
          <dd>{percentText(live.merged_share ?? 0)}</dd>
        </div>
        <div>
          <dt>Gaps</dt>
          <dd>
            {number(live.gaps)} <small>since the start</small>
          </dd>
        </div>
      </dl>
      {closed.length > 0 && <p class="muted sm">Closed by this server: {closed.join(', ')}.</p>}
      {live.refused > 0 && <p class="muted sm">{plural(live.refused, 'connection')} refused.</p>}
    </>
  )
}

export function Receivers() {
  const receivers = useStatus()?.webhooks ?? []
  const stateOf = ({ instances, lag_records: waiting, lag_seconds: waited }: api.WebhookStatus) => {
    if (instances === 0) return 'No instance is delivering'
    return waiting
      ? `${plural(waiting, 'notification')} waiting${waited ? ' for ' + age(waited) : ''}`
      : 'All delivered'
  }
  if (receivers.length === 0) return null
  return (
    <Listing titles={['Receiver', 'State']}>
      {receivers.map(r => (
        <tr key={r.receiver}>
          <td>{r.receiver}</td>
          <td>{stateOf(r)}</td>
        </tr>
      ))}
    </Listing>
  )
}
