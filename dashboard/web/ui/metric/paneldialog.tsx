// The dialog that adds a panel to a board, or changes one.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { RANGES } from '../../model.js'
import { tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { facts, figureOf } from '../../range.js'
import { SALES, isOffered, shown, titleOf } from '../figures.js'
import { lazy } from '../lazy.js'
import { TOPICS, topicOf } from '../topics.js'
import {
  OVERVIEW,
  change,
  changeAndTell,
  idOf,
  insert,
  newSuffix,
  pathOf,
  remove,
  update,
  useBoards,
} from './boards.js'
import { FieldOptions } from './fields.js'
import { Form } from './form.js'
import { useCatalogue } from './load.js'
import type { Catalogue } from './load.js'
import { boardFigure, filtersOf, showsFigure, usualTitle } from './pin.js'
import type { Pin } from './pin.js'
import { fieldsOf, filterWord, viewIn, whereParam } from './view.js'
import type { Filter } from './view.js'

const AddFilter = lazy(() => import('./addfilter.js').then(m => m.AddFilter))

const SHOWS = { number: 'Number', chart: 'Chart', table: 'Table' }
const SIZES = Array.from({ length: 11 }, (_, i) => i + 2)
const WIDTHS: Record<number, string> = { 2: 'a sixth', 3: 'a quarter', 4: 'a third', 6: 'half', 12: 'full' }

const LISTS: Pin[] = [
  { show: 'orders', title: 'Newest orders' },
  { show: 'orders', title: 'Largest orders', query: 'sort=-total' },
  { show: 'orders', title: 'Orders not shipped', query: 'state=unshipped', range: 'all' },
  { show: 'orders', title: 'Held orders', query: 'state=outstanding&risk_status=held', range: 'all' },
  { show: 'cases', title: 'Open cases', query: 'status=open&sort=severity' },
  { show: 'incidents', title: 'Incidents', query: 'status=all' },
  { show: 'stuck' },
  { show: 'funnel', title: 'Funnel' },
]

/** Returns what can be added on a board itself, by topic. Sales come first. */
function choicesOf({ metrics }: Catalogue, tables: Pin[]): [topic: string, pins: Pin[]][] {
  const names = metrics.map(m => m.name).filter(name => isOffered(name) && name !== 'funnel')
  const rank = (name: string) => (name === shown(SALES) ? '' : titleOf(name))
  names.sort((a, b) => rank(a).localeCompare(rank(b)))
  const figures = (topic: string) =>
    names
      .filter(name => topicOf(name) === topic)
      .map((metric): Pin => ({
        show: 'chart',
        metric,
        ...(figureOf(metric)?.stock && { show: 'number', range: 'all' }),
      }))
  const [first, ...others] = TOPICS.map((topic): [string, Pin[]] => [topic, figures(topic)])
  return [first, ['Lists', LISTS], ['Tables of the reports', facts.value?.last_order ? tables : []], ...others]
}

function usualSize({ show, by }: Pin) {
  if (show === 'number') return { width: 2, height: 2 }
  return { width: show === 'table' || show === 'funnel' ? 4 : 6, height: show === 'chart' && by?.length ? 8 : 5 }
}

interface ChoiceProps {
  label: string
  value: string | number
  onPick: (value: string) => void
  required?: boolean
  children: ComponentChildren
}

const Choice = ({ label, onPick, children, ...props }: ChoiceProps) => (
  <label>
    {label}
    <select class="field" aria-label={label} {...props} onChange={e => onPick(e.currentTarget.value)}>
      {children}
    </select>
  </label>
)

interface Props {
  /** What to add, or with an id, the panel to change. Without it, the user chooses. */
  pin?: Pin
  /** Without it, the user chooses. */
  board?: string
  /** The reports' tables, for the user's choice. */
  tables?: Pin[]
  onClose: () => void
}

export function PanelDialog({ pin, board, tables = [], onClose }: Props) {
  const catalogue = useCatalogue()
  const { boards } = useBoards()
  const [choices] = useState(() => (pin ? [] : choicesOf(catalogue, tables)))
  const offered = choices.flatMap(([, pins]) => pins)
  const [chosen, choose] = useState(pin ?? offered[0])
  const [draft, setDraft] = useState(chosen)
  const [target, setTarget] = useState(board ?? OVERVIEW)
  const [boardTitle, setBoardTitle] = useState('')
  const [isFiltering, setFiltering] = useState(false)
  // Ids are chosen once, so that a retry can't add a second panel or board.
  const [suffix] = useState(newSuffix)
  const id = idOf('', suffix)
  const edit = (changes: Partial<Pin>) => setDraft({ ...draft, ...changes })

  const { show, by = [] } = draft
  const name = show === 'funnel' ? show : (draft.metric ?? new URLSearchParams(draft.query).get('metric'))
  const isFiltered = show === 'report' || (show === 'orders' && facts.value?.last_order)
  const metric = name ? catalogue.metrics.find(m => m.name === name) : isFiltered ? boardFigure(catalogue) : undefined
  const view = metric && viewIn(metric, new URLSearchParams())
  const where = filtersOf(draft)
  // Only the facts have all of the fields that the filters offer.
  const query = show === 'orders' && !name && !/source=/.test(draft.query ?? '') ? withFacts(draft.query) : draft.query
  const addFilter = (one: Filter) => edit({ where: [...new Set(whereParam([...where, one]))], query })
  const showAs = (show: Pin['show']) =>
    edit({
      show,
      by: show !== 'table' ? [] : by.length ? by : view?.by.slice(0, 1),
      ...(draft.id && usualSize({ show })),
    })
  const split = (i: number, field: string) =>
    edit({ by: [...new Set(i ? [by[0], field] : [field, field && by[1]])].filter(Boolean) })

  async function save() {
    const panel = { id, ...usualSize(draft), ...draft, title: draft.title?.trim() }
    const title = panel.title || usualTitle(panel)
    if (pin?.id) {
      const seen = chosen as api.BoardPanel
      if (!(await change(target, update(seen, panel)))) return
      tell(`Changed “${title}”`, { undo: () => changeAndTell(target, update(panel, seen), 'Undone') })
      return onClose()
    }
    const into = target || idOf(boardTitle, suffix)
    if (!(await change(into, target ? insert(panel) : () => ({ title: boardTitle, panels: [panel] })))) return
    tell(`Added “${title}” to ${boards.find(b => b.id === target)?.title ?? boardTitle}`, {
      undo: () => changeAndTell(into, remove(id), 'Undone'),
      href: board ? '' : `${pathOf(into)}#p-${id}`,
    })
    onClose()
    if (board) setTimeout(() => document.querySelector(`[data-panel="${id}"]`)?.scrollIntoView({ block: 'nearest' }))
  }

  return (
    <>
      <Dialog title={pin?.id ? 'Change panel' : pin ? 'Add to board' : 'Add panel'} onClose={onClose}>
        <Form verb={pin?.id ? 'Save' : 'Add panel'} onSave={save}>
          {!board && (
            <Choice label="Board" value={target} onPick={setTarget}>
              {boards.map(b => (
                <option value={b.id}>{b.title}</option>
              ))}
              <option value="">New board…</option>
            </Choice>
          )}
          {!target && (
            <label>
              Name of the board
              <input
                class="field"
                required
                maxLength={80}
                value={boardTitle}
                onInput={e => setBoardTitle(e.currentTarget.value)}
              />
            </label>
          )}
          {!pin && (
            <Choice
              label="Figure or list"
              value={offered.indexOf(chosen)}
              onPick={i => [choose, setDraft].forEach(set => set(offered[Number(i)]))}
            >
              {choices.map(
                ([topic, pins]) =>
                  pins.length > 0 && (
                    <optgroup label={topic}>
                      {pins.map(one => (
                        <option value={offered.indexOf(one)}>{one.title ?? usualTitle(one)}</option>
                      ))}
                    </optgroup>
                  ),
              )}
            </Choice>
          )}
          {showsFigure(draft) && metric && metric.kind !== 'top' && (
            <div class="seg board-shows" role="group" aria-label="Show as">
              {Object.entries(SHOWS).map(([value, word]) => (
                <button type="button" aria-pressed={value === show} onClick={() => showAs(value as Pin['show'])}>
                  {word}
                </button>
              ))}
            </div>
          )}
          {metric && (show === 'table' || (show === 'chart' && !!chosen.by?.length)) && (
            <div class="board-pair">
              {['Split by', 'And by'].map((label, i) => (
                <Choice label={label} value={by[i] ?? ''} required={!i && show === 'table'} onPick={f => split(i, f)}>
                  <option value="">Nothing</option>
                  <FieldOptions metric={metric} split />
                </Choice>
              ))}
            </div>
          )}
          {(where.length > 0 || metric) && (
            <div class="chips wrap" role="group" aria-label="Filters of the panel">
              {where.map(one => (
                <span class="chip on" key={one.join()}>
                  <bdi class="ell">{filterWord(one)}</bdi>
                  <button
                    type="button"
                    aria-label={'Remove filter ' + filterWord(one)}
                    onClick={() => edit({ where: whereParam(where.filter(w => w !== one)) })}
                  >
                    <Icon name="x" size="12" />
                  </button>
                </span>
              ))}
              {metric && fieldsOf(metric).length > 0 && (
                <button type="button" class="chip add" aria-haspopup="dialog" onClick={() => setFiltering(true)}>
                  <Icon name="plus" size="12" />
                  Filter
                </button>
              )}
            </div>
          )}
          {!/cases|incidents|stuck|report/.test(show) && (
            <Choice label="Range" value={draft.range ?? ''} onPick={range => edit({ range: range || undefined })}>
              <option value="">The board’s range</option>
              {RANGES.map(r => (
                <option value={r.name}>{r.label}</option>
              ))}
            </Choice>
          )}
          <label>
            Title
            <input
              class="field"
              name="title"
              maxLength={80}
              placeholder={usualTitle(draft)}
              value={draft.title ?? ''}
              onInput={e => edit({ title: e.currentTarget.value })}
            />
          </label>
          {draft.id && (
            <div class="board-pair">
              <Choice label="Width" value={draft.width!} onPick={n => edit({ width: Number(n) })}>
                {SIZES.map(n => (
                  <option value={n}>{`${n} of 12${WIDTHS[n] ? ` (${WIDTHS[n]})` : ''}`}</option>
                ))}
              </Choice>
              <Choice label="Height" value={draft.height!} onPick={n => edit({ height: Number(n) })}>
                {SIZES.map(n => (
                  <option value={n}>{n} rows</option>
                ))}
              </Choice>
            </div>
          )}
          <p class="muted sm">Everyone on the team sees this panel, so keep personal data out of its title.</p>
        </Form>
      </Dialog>
      {isFiltering && view && <AddFilter view={view} onAdd={addFilter} onClose={() => setFiltering(false)} />}
    </>
  )
}

const withFacts = (query = '') => query + (query && '&') + 'source=facts&table=orders'
