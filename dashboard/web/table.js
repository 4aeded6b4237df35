// The table behind a panel: the same numbers to be read one by one, and to be saved as CSV. Which panels show theirs is in the address.
import { html } from './html.js'
import { material } from './notes.js'
import { route, set } from './router.js'
import { stamp } from './format.js'

const MAX_ROWS = 1000 // to look at; the file has all

const tabled = () => (route.value.params.get('table') ?? '').split(',').filter(Boolean)
export const isTabled = id => tabled().includes(id)
export const flip = id => set({ table: (isTabled(id) ? tabled().filter(t => t !== id) : [...tabled(), id]).join(',') })

const told = (c, v, row) => v == null ? '–' : c.write ? c.write(v, row) : c.time ? stamp(v, 0) : String(v)

export function Table({ title, table }) {
  const { head, rows } = table()
  return html`<div class="scroll behind" tabindex="0" role="region" aria-label=${title + ', as a table'}><table class="tbl flush">
    <thead><tr>${head.map(c => html`<th scope="col" class=${c.r ? 'r' : ''}>${c.word ?? c}</th>`)}</tr></thead>
    <tbody>${rows.slice(0, MAX_ROWS).map(row => html`<tr>${head.map((c, i) => html`<td class=${c.r ? 'r' : ''}>${told(c, row[i], row)}</td>`)}</tr>`)}</tbody></table></div>`
}

/** Saves texts as one file. */
export function download(name, texts, type) {
  const a = document.createElement('a')
  a.href = URL.createObjectURL(new Blob(texts, { type }))
  a.download = name
  a.click()
  setTimeout(() => URL.revokeObjectURL(a.href), 10_000)
}

/** Saves a table, named after its `period` if it has one. The byte order mark tells Excel that it is UTF-8. */
export async function save(table) {
  const t = table(), { csv, time } = await import('./csv.js') // few visits need it
  const when = t.period
    ? [t.period.from, Math.min(t.period.to - 1, Date.now())].map(at => time(at).slice(0, 10)).join('-to-')
    : time(Date.now()).slice(0, 16).replace(':', '')
  download(`weir-${t.name}-${when}.csv`, ['\ufeff', csv({ ...t, warnings: material(t.warnings) })],
    'text/csv;charset=utf-8')
}
