// The sign-in page. It replaces every other page until the user has signed in.
import { useEffect, useState } from 'preact/hooks'
import { ask } from '../../api.js'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Mark, copy, sentenceOf } from '../../parts.js'
import { forgetOrders, session, signIn, wanted } from '../../session.js'

/** Messages for a failed single sign-on, by the code in the URL's problem parameter. The server logs the details. */
const PROBLEMS: Record<string, string> = {
  again: 'That sign-in took too long, or was started in another window. Try again.',
  denied: 'The sign-in was cancelled or denied.',
  provider: "The sign-in provider is unavailable. Try again, or ask an admin to check weir's log.",
  role: 'Your account isn’t in a group that has access to weir. Ask an admin for access.',
  weak: 'weir requires a stronger sign-in method, such as two-factor authentication. Ask an admin how to set that up.',
  removed: 'An admin has removed your access. Ask them if you need it again.',
  restored: 'weir was restored from a backup. You can sign in once an admin has run weir restore --confirm.',
  failed: "Sign-in failed. Try again, or ask an admin to check weir's log.",
}

const LINES = Array.from({ length: 13 }, (_, i) => {
  const [left, middle, right, bend] = [250 + 18 * i, 560 + 15 * i, 430 + 26 * i, 420 + 10 * i]
  const turn = 380 + 12 * i
  const end = 760 + 8 * i
  return `M-20 ${left}C${bend} ${left} ${turn} ${middle} ${end} ${middle}S${1180 + 6 * i} ${right} 1460 ${right}`
})

export function SignIn() {
  const [code] = useState(() => new URLSearchParams(location.hash.slice(1)).get('first-admin'))
  useEffect(() => {
    document.title = 'Sign in · weir'
    forgetOrders()
  }, [])
  return (
    <main class="sign" id="main" tabIndex={-1}>
      <svg class="flow" viewBox="0 0 1440 900" preserveAspectRatio="xMidYMid slice" aria-hidden="true">
        {LINES.map(d => (
          <path d={d} />
        ))}
      </svg>
      <section class="panel card1">
        <Mark />
        {code && session.value?.first_admin ? <FirstAdmin code={code} /> : <WithToken isLinkUsed={!!code} />}
      </section>
    </main>
  )
}

/** Turns the link that weir printed into the first admin's token, and shows that once. */
function FirstAdmin({ code }: { code: string }) {
  const [token, setToken] = useState('')
  const [isCopied, setCopied] = useState(false)
  const [problem, say] = useState('')
  async function submit(e: Event) {
    e.preventDefault()
    const name = String(new FormData(e.currentTarget as HTMLFormElement).get('name')).trim()
    try {
      setToken((await ask('/v1/session/first-admin', { method: 'POST', body: { code, name } })).body.token)
    } catch (e) {
      say(sentenceOf((e as Error).message))
    }
  }
  if (token)
    return (
      <>
        <h1>Keep your access token</h1>
        <p>You need it to sign in again. Put it in your password manager now: weir can’t show it a second time.</p>
        <code class="secret">{token}</code>
        <button class="btn l" onClick={async () => setCopied(await copy(token))}>
          <Icon name={isCopied ? 'check' : 'copy'} />
          {isCopied ? 'Copied' : 'Copy'}
        </button>
        <button class="btn pri l" onClick={() => signIn(token).then(why => say(sentenceOf(why)))}>
          Continue
        </button>
        <Problem text={problem} />
      </>
    )
  return (
    <>
      <h1>Welcome to weir</h1>
      <p class="muted">You are about to become its first admin.</p>
      <Problem text={problem} />
      <form onSubmit={submit}>
        <label class="lab">
          Your name
          <span class="field">
            <input name="name" required maxLength={100} autocomplete="name" />
          </span>
        </label>
        <button class="btn pri l">Create my access</button>
      </form>
    </>
  )
}

const Problem = ({ text }: { text: string }) =>
  text ? (
    <p class="bad sm" role="alert">
      {text}
    </p>
  ) : null

function WithToken({ isLinkUsed }: { isLinkUsed: boolean }) {
  const [token, setToken] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, say] = useState(
    isLinkUsed
      ? 'This link was used or has expired.'
      : (PROBLEMS[new URLSearchParams(location.search).get('problem') ?? ''] ?? ''),
  )

  async function submit(e: Event) {
    e.preventDefault()
    setBusy(true)
    say('')
    const why = await signIn(token.trim())
    if (why) say(sentenceOf(why))
    setBusy(false)
  }

  return (
    <>
      <h1>Sign in to weir</h1>
      <Problem text={problem} />
      {session.value?.provider && (
        <a class="btn pri l" href={'/signin/start?to=' + encodeURIComponent(wanted())}>
          <Icon name="key" />
          Continue with single sign-on
        </a>
      )}
      {session.value?.provider && (
        <div class="or">
          <span>or</span>
        </div>
      )}
      <form onSubmit={submit}>
        <label class="lab">
          Access token
          <span class="field">
            <input
              type="password"
              placeholder="wr_…"
              autocomplete="current-password"
              required
              value={token}
              onInput={e => setToken(e.currentTarget.value)}
            />
          </span>
        </label>
        <button class={'btn l' + (session.value?.provider ? '' : ' pri')} disabled={busy}>
          Sign in
        </button>
      </form>
      <p class="sm muted">
        {session.value?.first_admin
          ? 'There is no admin yet. Open the link that weir printed in its terminal when it started.'
          : 'No access? Ask your weir admin.'}
      </p>
    </>
  )
}
