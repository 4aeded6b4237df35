// Remembers how far the user had got on the last visit, so that the queue can show what is new since.

/** `at` is the wall clock. `mark` is event time, like the times of cases, so a backlog doesn't hide new ones. */
export interface Visit {
  at: number
  mark: number
}

const KEY = 'weir-cases-visit'
/** A shorter absence, such as reading a case or reloading the page, continues the visit. */
const GAP_MS = 30 * 60e3

function stored(): { current?: Visit; previous?: Visit } {
  try {
    return JSON.parse(localStorage.getItem(KEY) ?? '') ?? {}
  } catch {
    return {}
  }
}

/** Returns the visit before this one, if there was any. */
export function previousVisit() {
  const { current, previous } = stored()
  return current && Date.now() - current.at > GAP_MS ? current : previous
}

/** Records that the user has seen the cases up to an event time. */
export function recordVisit(mark: number) {
  try {
    localStorage.setItem(KEY, JSON.stringify({ current: { at: Date.now(), mark }, previous: previousVisit() }))
  } catch {
    // private windows keep nothing
  }
}
