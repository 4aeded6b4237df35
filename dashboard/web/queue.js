// The order of a list that people work in. Pure: what is shown stands still while somebody reads, and the rest is counted.

const risk = a => a.at_risk_weight
const WEIGHTS = {
  priority: a => Math.max(a.score, a.case_score) * Math.max(1, risk(a)),
  newest: a => Date.parse(a.started), recent: a => Date.parse(a.last), risk,
}

/** The orders of GET /v1/alerts: greatest first, equal ones by id. */
export const comparing = sort => {
  const weight = WEIGHTS[sort] ?? WEIGHTS.priority
  return (a, b) => weight(b) - weight(a) || (a.id < b.id ? -1 : 1)
}

/**
 * What to show next of rows (id → case): {ids, rows, waiting}. While hold is set the order stays: rows change in their places, those that
 * left the answer stay as they were, marked gone, and those that came are counted in waiting.
 */
export function arrange(view, rows, hold) {
  if (!hold || !view.ids.length) return { ids: [...rows.keys()], rows: new Map(rows), waiting: 0 }
  const shown = new Map(view.ids.map(id => [id, rows.get(id) ?? { ...view.rows.get(id), gone: true }]))
  return { ids: view.ids, rows: shown, waiting: [...rows.keys()].filter(id => !shown.has(id)).length }
}

/** Takes rows away that a decision of one's own has finished. */
export const without = (view, ids) => ({ ...view, ids: view.ids.filter(id => !ids.includes(id)) })
