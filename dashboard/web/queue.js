// The order of a list that people work in. Pure: what is shown stands still while somebody reads, and the rest is counted.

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
