// The frame of a wall screen. It hides the navigation, and says what the hidden top bar and banners would.
import type { ComponentChildren } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import * as f from '../format.js'
import { h } from '../html.js'
import { Icon } from '../icons.js'
import { useKeys } from '../notice.js'
import { Mark, Strip, words } from '../parts.js'
import { route, set } from '../router.js'
import { readSession, session } from '../session.js'
import { catalogue, fresh } from '../store.js'
import { HealthBanner, useHealth } from './health.js'
import { TrialBanner } from './trial.js'

/** Reports whether the address asks for the wall screen. */
export const isWall = () => route.value.params.has('wall')

const leave = () => set({ wall: '' }, false)

export const WallButton = () => (
  <button class="btn s ghost hide-s" onClick={() => set({ wall: '1' }, false)}>
    <Icon name="tv" size="12" />
    Wall screen
  </button>
)

/** Shows the server's time, since a screen's own clock may be wrong. It keeps running while the server is away. */
function Clock() {
  const [, setTick] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => setTick(Date.now()), 1000)
    return () => clearInterval(timer)
  }, [])
  const now = (fresh.peek() as { serverNow?: number }).serverNow || Date.now()
  return (
    <p class="wall-clock">
      {f.day(now, false, { weekday: 'long' })} <time title={f.zoneWord()}>{f.clock(now)}</time>
    </p>
  )
}

// These two are separate components, because freshness changes twice a second.
function Freshness() {
  const [kind, icon, word, more] = words(fresh.value)
  return (
    <span class={'fresh ' + kind}>
      <Icon name={icon} size="14" fill={kind === 'live'} />
      {word}
      {more && <span>{more}</span>}
    </span>
  )
}
export const Staleness = () => <Strip f={fresh.value} />

/** Is the page's `main` element. It is a column that fills the screen, and is zoomed on large ones. */
export function Wall({ title, children }: { title: string; children?: ComponentChildren }) {
  useKeys({ Escape: leave })
  const isSignedIn = session.value?.signed_in
  useEffect(() => {
    if (isSignedIn) readSession()
  }, [isSignedIn])
  return (
    <main class="main wall" id="main" tabIndex={-1}>
      <div class="head">
        <Mark />
        <b class="wall-title ell">{title}</b>
        {catalogue.value?.overview.demo && <b class="strip info">Demo data</b>}
        <span class="sp" />
        <button class="btn s ghost" onClick={leave}>
          <Icon name="x" size="12" />
          Leave wall screen
        </button>
        <Freshness />
        <Clock />
      </div>
      <Staleness />
      <TrialBanner />
      <HealthBanner health={useHealth()} />
      {children}
    </main>
  )
}
