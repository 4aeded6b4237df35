// The sign-in page. It replaces every other page until the user has signed in.
import { useEffect, useState } from 'preact/hooks'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { Mark, sentenceOf } from '../../parts.js'
import { forgetOrders, session, signIn, wanted } from '../../session.js'

/** Messages for a failed single sign-on, by the code in the URL's problem parameter. The server logs the details. */
const PROBLEMS: Record<string, string> = {
  again: 'That sign-in took too long, or was started in another window. Try again.',
  denied: 'The sign-in was cancelled or denied.',
  provider: "The sign-in provider is unavailable. Try again, or ask an admin to check weir's log.",
  role: 'Your account isn’t in a group that has access to weir. Ask an admin for access.',
  weak: 'weir requires a stronger sign-in method, such as two-factor authentication. Ask an admin how to set that up.',
  removed: 'An admin has removed your access. Ask them if you need it again.',
  failed: "Sign-in failed. Try again, or ask an admin to check weir's log.",
}

const LINES = Array.from({ length: 13 }, (_, i) => {
  const [left, middle, right, bend] = [250 + 18 * i, 560 + 15 * i, 430 + 26 * i, 420 + 10 * i]
  const turn = 380 + 12 * i
  const end = 760 + 8 * i
  return `M-20 ${left}C${bend} ${left} ${turn} ${middle} ${end} ${middle}S${1180 + 6 * i} ${right} 1460 ${right}`
})

export function SignIn() {
  const [token, setToken] = useState('')
  const [busy, setBusy] = useState(false)
  const [problem, say] = useState(PROBLEMS[new URLSearchParams(location.search).get('problem') ?? ''] ?? '')
  useEffect(() => {
    document.title = 'Sign in · weir'
    forgetOrders()
  }, [])

  async function submit(e: Event) {
    e.preventDefault()
    setBusy(true)
    say('')
    const why = await signIn(token.trim())
    if (why) say(sentenceOf(why))
    setBusy(false)
  }

  return (
    <main class="sign" id="main" tabIndex={-1}>
      <svg class="flow" viewBox="0 0 1440 900" preserveAspectRatio="xMidYMid slice" aria-hidden="true">
        {LINES.map(d => (
          <path d={d} />
        ))}
      </svg>
      <section class="panel card1">
        <Mark />
        <h1>Sign in to weir</h1>
        {problem && (
          <p class="bad sm" role="alert">
            {problem}
          </p>
        )}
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
        <p class="sm muted">No access? Ask your weir admin.</p>
      </section>
    </main>
  )
}
