// The Access page shows the current user, each role's permissions, API tokens, people and the audit log.
import { useRef, useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { ask, useLive } from '../../api.js'
import { Audit } from './audit.js'
import { day, moment } from '../../format.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Listing } from '../../ui/listing.js'
import { tell } from '../../notice.js'
import { Asked, Dialog, Panel, State, copy } from '../../parts.js'
import { hasRole, session, signOut, signOutEverywhere } from '../../session.js'

const ROLES = ['viewer', 'analyst', 'admin']
const CAN: [string, string][] = [
  ['View charts, orders, customers and cases', 'viewer'],
  ['Decide on cases, orders and incidents', 'analyst'],
  ['Check and backtest rules', 'analyst'],
  ['Try a checkout’s request', 'analyst'],
  ['Read dead letters', 'analyst'],
  ['Change rules and metrics', 'admin'],
  ['Connect topics, repair dead letters', 'admin'],
  ['Create and revoke tokens, read the audit log', 'admin'],
]
const DAY_MS = 24 * 3600e3
const VALID = [
  [30, '30 days'],
  [90, '90 days'],
  [365, '1 year'],
  [0, 'Until revoked'],
] as const

const titled = (role: string) => role[0].toUpperCase() + role.slice(1)

export function People() {
  const who = session.value
  return (
    <main class="main" id="main" tabIndex={-1}>
      <div class="head">
        <h1>Team</h1>
        <span class="sp" />
        {who?.signed_in && (
          <button class="btn s" onClick={leaveEverywhere}>
            <Icon name="out" size="14" />
            Sign out everywhere
          </button>
        )}
      </div>
      <div class="grid">
        {who && !who.required ? <Open exposed={who.exposed} /> : hasRole('admin') ? <Tokens /> : <You who={who} />}
        <Roles />
        {who?.required && who.provider && hasRole('admin') && <Accounts own={who.person} />}
        {who?.required && hasRole('admin') && <Audit />}
      </div>
    </main>
  )
}

const leaveEverywhere = () => signOutEverywhere().catch(e => tell('Couldn’t sign out: ' + e.message, { bad: true }))

function Open({ exposed }: { exposed: boolean }) {
  return (
    <Panel id="p-open" title="Sign-in is off" span={7}>
      <State
        icon={exposed ? 'warn' : 'user'}
        title={exposed ? 'Anyone on your network has full access' : 'Anyone on this computer has full access'}
      >
        {exposed
          ? 'Other machines can reach this server without signing in.'
          : 'This server can only be reached from the machine it runs on.'}{' '}
        To require sign-in, start weir with <code>--sign-in</code>, and create a token with{' '}
        <code>weir tokens create NAME --role admin</code>.
      </State>
    </Panel>
  )
}

function You({ who }: { who: api.Session | null }) {
  return (
    <Panel id="p-you" title="You" span={7}>
      {who && (
        <State
          icon="user"
          title={`${who.name}, ${who.role}`}
          action={
            <button class="btn s" onClick={signOut}>
              Sign out
            </button>
          }
        >
          Only admins can manage tokens. Ask an admin if you need a different role.
        </State>
      )}
    </Panel>
  )
}

function Roles() {
  return (
    <Panel id="p-roles" title="What each role can do" span={5}>
      <Listing titles={[['Action', 'sr'], ...ROLES.map(titled)]}>
        {CAN.map(([what, least]) => (
          <tr>
            <td class="name">{what}</td>
            {ROLES.map((_, i) => (
              <td>
                {i >= ROLES.indexOf(least) ? (
                  <>
                    <Icon name="check" size="14" />
                    <span class="sr">yes</span>
                  </>
                ) : (
                  <span class="muted">
                    <span aria-hidden="true">–</span>
                    <span class="sr">no</span>
                  </span>
                )}
              </td>
            ))}
          </tr>
        ))}
      </Listing>
      <p class="sm muted">
        A token with the role Checkout can only ask about orders, and send events. It can’t sign in.
      </p>
    </Panel>
  )
}

function Tokens() {
  const answer = useLive('/v1/tokens')
  const [creating, create] = useState(false)
  const [revoking, revoke] = useState<api.TokenInfo | null>(null)
  const tokens: api.TokenInfo[] = answer.data?.tokens ?? []
  const button = (
    <button class="btn s" onClick={() => create(true)}>
      <Icon name="plus" size="14" />
      New token
    </button>
  )
  return (
    <Panel
      id="p-tokens"
      title="API tokens"
      what="for programs, and for people without single sign-on"
      span={7}
      controls={button}
    >
      <Asked of={answer}>
        {tokens.length === 0 ? (
          <State icon="key" title="No tokens yet">
            Programs need one to use the API.
          </State>
        ) : (
          <Listing titles={['Name', 'Role', 'Expires', ['Created by', 'hide-s'], ['Revoke', 'sr']]}>
            {tokens.map(t => (
              <tr key={t.id}>
                <td class="name">
                  <b class="b">{t.name}</b>
                </td>
                <td>{titled(t.role)}</td>
                <td>
                  <Until at={t.expires} />
                </td>
                <td class="muted hide-s">{t.by}</td>
                <td class="r">
                  <button class="btn s" onClick={() => revoke(t)} aria-label={`Revoke the token for ${t.name}`}>
                    Revoke
                  </button>
                </td>
              </tr>
            ))}
          </Listing>
        )}
      </Asked>
      {creating && <Create close={() => create(false)} created={answer.reload} />}
      {revoking && <Revoke token={revoking} close={() => revoke(null)} revoked={answer.reload} />}
    </Panel>
  )
}

/** Lists the people who have used single sign-on, with buttons to sign out, remove or restore them. */
function Accounts({ own }: { own: string }) {
  const answer = useLive('/v1/people')
  const [removing, remove] = useState<api.PersonInfo | null>(null)
  const people: api.PersonInfo[] = answer.data?.people ?? []

  async function change(person: api.PersonInfo, method: string, path: string, done: string) {
    try {
      await ask('/v1/people/' + encodeURIComponent(person.id) + path, { method })
      tell(done)
    } catch (e) {
      tell('Couldn’t save the change: ' + (e as Error).message, { bad: true })
    }
    answer.reload()
    remove(null)
  }

  return (
    <Panel id="p-accounts" title="People" what="who signed in with single sign-on" span={12}>
      <Asked of={answer}>
        {people.length === 0 ? (
          <State icon="user" title="No one yet">
            People appear here once they have signed in with single sign-on.
          </State>
        ) : (
          <Listing titles={['Name', 'Role', ['Last sign-in', 'hide-s'], ['Change', 'sr']]}>
            {people.map(p => (
              <tr key={p.id}>
                <td class="name" title={p.id}>
                  <b class="b">{p.name}</b>
                </td>
                <td>{p.removed ? <span class="bad">Removed by {p.removed_by}</span> : titled(p.role)}</td>
                <td class="muted hide-s">{moment(Date.parse(p.signed_in))}</td>
                <td class="r">
                  {p.removed ? (
                    <button
                      class="btn s"
                      onClick={() => change(p, 'POST', '/restore', `${p.name} can sign in again`)}
                      aria-label={`Restore ${p.name}`}
                    >
                      Restore
                    </button>
                  ) : (
                    <Fragment>
                      <button
                        class="btn s"
                        onClick={() => change(p, 'DELETE', '/sessions', `Signed out ${p.name}`)}
                        aria-label={`Sign out ${p.name}`}
                      >
                        Sign out
                      </button>{' '}
                      {p.id !== own && (
                        <button class="btn s" onClick={() => remove(p)} aria-label={`Remove ${p.name}`}>
                          Remove
                        </button>
                      )}
                    </Fragment>
                  )}
                </td>
              </tr>
            ))}
          </Listing>
        )}
      </Asked>
      {removing && (
        <Dialog title={`Remove ${removing.name}?`} onClose={() => remove(null)}>
          <div class="col form">
            <p>
              They’ll be signed out immediately and can’t sign in again until you restore them. API tokens stay valid.
            </p>
            <div class="row">
              <span class="sp" />
              <button class="btn dan" onClick={() => change(removing, 'DELETE', '', `Removed ${removing.name}`)}>
                Remove
              </button>
            </div>
          </div>
        </Dialog>
      )}
    </Panel>
  )
}

function Until({ at }: { at: string | null }) {
  if (!at) return <span class="muted">never</span>
  return Date.parse(at) < Date.now() ? <span class="bad">expired</span> : <>{day(Date.parse(at), true)}</>
}

function Create({ close, created }: { close: () => void; created: () => void }) {
  const [made, setMade] = useState<(api.TokenInfo & { token: string }) | null>(null)
  const [problem, say] = useState('')
  const form = useRef<HTMLFormElement>(null)

  async function submit(e: Event) {
    e.preventDefault()
    const given = new FormData(form.current!)
    const days = Number(given.get('days'))
    const expires = days ? new Date(Date.now() + days * DAY_MS).toISOString() : undefined
    try {
      const body = { name: String(given.get('name')).trim(), role: given.get('role'), expires }
      setMade((await ask('/v1/tokens', { method: 'POST', body })).body)
      created()
    } catch (e) {
      say((e as Error).message)
    }
  }

  if (made)
    return (
      <Dialog title={`Token for ${made.name}`} onClose={close}>
        <div class="col form">
          <p>Copy it now. You won’t see it again, because weir stores only a hash.</p>
          <code class="secret">{made.token}</code>
          <div class="row">
            <span class="sp" />
            <button class="btn pri" onClick={() => copy(made.token)}>
              <Icon name="copy" />
              Copy
            </button>
          </div>
        </div>
      </Dialog>
    )
  return (
    <Dialog title="New token" onClose={close}>
      <form class="col form" ref={form} onSubmit={submit}>
        <label>
          Name of the program or person that uses it
          <span class="field">
            <input name="name" autofocus required maxLength={100} autocomplete="off" />
          </span>
        </label>
        <label>
          Role
          <select class="field" name="role">
            {ROLES.map(r => (
              <option value={r}>{titled(r)}</option>
            ))}
            <option value="checkout">Checkout</option>
          </select>
        </label>
        <label>
          Valid for
          <select class="field" name="days">
            {VALID.map(([days, text]) => (
              <option value={days} selected={days === 90}>
                {text}
              </option>
            ))}
          </select>
        </label>
        {problem && (
          <p class="bad sm" role="alert">
            {problem}
          </p>
        )}
        <div class="row">
          <span class="sp" />
          <button class="btn pri">Create token</button>
        </div>
      </form>
    </Dialog>
  )
}

function Revoke({ token, close, revoked }: { token: api.TokenInfo; close: () => void; revoked: () => void }) {
  async function submit() {
    try {
      await ask('/v1/tokens/' + encodeURIComponent(token.id), { method: 'DELETE' })
      tell(`Revoked the token for ${token.name}`)
    } catch (e) {
      tell('Couldn’t revoke the token: ' + (e as Error).message, { bad: true })
    }
    revoked()
    close()
  }
  return (
    <Dialog title={`Revoke the token for ${token.name}?`} onClose={close}>
      <div class="col form">
        <p>Programs that use it will lose access immediately. This can’t be undone.</p>
        <div class="row">
          <span class="sp" />
          <button class="btn dan" onClick={submit}>
            Revoke token
          </button>
        </div>
      </div>
    </Dialog>
  )
}
