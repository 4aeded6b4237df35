// The dialog that adds a panel to a board, or changes one.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { Icon } from '../../icons.js'
import { RANGES } from '../../model.js'
import { tell } from '../../notice.js'
import { Dialog } from '../../parts.js'
import { facts } from '../../range.js'
import { plural } from '../../say.js'
import { lazy } from '../lazy.js'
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
import { DRAWINGS, drawingsOf } from './drawings.js'
import { FieldOptions } from './fields.js'
import { Form } from '../form.js'
import { useCatalogue } from './load.js'
import { PanelChoice, firstChoice } from './panelchoice.js'
import { boardFigure, filtersOf, showsFigure, usualTitle } from './pin.js'
import type { Pin } from './pin.js'
import { fieldsOf, filterWord, viewIn, whereParam } from './view.js'
import type { Filter } from './view.js'

const AddFilter = lazy(() => import('./addfilter.js').then(m => m.AddFilter))

const SHOWS = { number: 'Number', chart: 'Chart', table: 'Split' }
const SIZES = Array.from({ length: 11 }, (_, i) => i + 2)
const WIDTHS: Record<number, string> = { 2: 'a sixth', 3: 'a quarter', 4: 'a third', 6: 'half', 12: 'full' }

function usualSize({ show, by, draw }: Pin) {
  if (show === 'text') return { width: 12, height: 1 }
  if (draw) return { width: by?.length === 2 ? 12 : 6, height: 5 }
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
  /** Draws the panel as the board would. */
  preview?: (panel: api.BoardPanel) => ComponentChildren
  onClose: () => void
}

export function PanelDialog({ pin, board, tables = [], preview, onClose }: Props) {
  const catalogue = useCatalogue()
  const { boards } = useBoards()
  const [chosen, choose] = useState(pin ?? firstChoice())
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
      draw: undefined,
      by: show !== 'table' ? [] : by.length ? by : view?.by.slice(0, 1),
      ...(draft.id && usualSize({ show })),
    })
  const drawings = (by: string[]) => (view && show === 'table' && by.length ? drawingsOf({ ...view, by }) : [])
  const drawn = (name?: string) => ({ draw: (name === 'list' ? undefined : name) as Pin['draw'] })
  function split(i: number, field: string) {
    const next = [...new Set(i ? [by[0], field] : [field, field && by[1]])].filter(Boolean)
    edit({ by: next, ...drawn(drawings(next)[0]) })
  }
  // A panel that somebody has set up stays, with or without data.
  const panel = { id, ...usualSize(draft), ...draft, title: draft.title?.trim(), optional: undefined }
  const isRemoved = !!pin?.id && boards.find(b => b.id === target)?.panels.every(p => p.id !== pin.id)

  async function save() {
    const title = panel.title || usualTitle(panel)
    if (pin?.id && !isRemoved) {
      const seen = chosen as api.BoardPanel
      await change(target, update(seen, panel))
      tell(`Changed “${title}”`, { undo: () => changeAndTell(target, update(panel, seen), 'Undone') })
      return onClose()
    }
    const into = target || idOf(boardTitle, suffix)
    await change(into, target ? insert(panel) : () => ({ title: boardTitle, panels: [panel] }))
    tell(`Added “${title}” to ${boards.find(b => b.id === target)?.title ?? boardTitle}`, {
      undo: () => changeAndTell(into, remove(panel.id), 'Undone'),
      href: board ? '' : `${pathOf(into)}#p-${id}`,
    })
    onClose()
    if (board)
      setTimeout(() => document.querySelector(`[data-panel="${panel.id}"]`)?.scrollIntoView({ block: 'nearest' }))
  }

  return (
    <>
      <Dialog title={pin?.id ? 'Change panel' : pin ? 'Add to board' : 'Add panel'} onClose={onClose}>
        <Form verb={pin?.id ? 'Save' : 'Add panel'} onSave={save}>
          {isRemoved && (
            <p class="warn sm" role="alert">
              Somebody has removed this panel. Saving puts it back.
            </p>
          )}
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
            <PanelChoice
              {...{ catalogue, tables, chosen }}
              onChoose={one => [choose, setDraft].forEach(set => set(one))}
            />
          )}
          {preview && (
            <div class="board board-preview" key={[show, draft.metric, draft.query].join()}>
              {(show !== 'table' || by.length > 0) && preview({ ...panel, id: 'preview' })}
            </div>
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
              {drawings(by).length > 1 && (
                <Choice label="Draw as" value={draft.draw ?? 'list'} onPick={name => edit(drawn(name))}>
                  {drawings(by).map(name => (
                    <option value={name}>{DRAWINGS[name]}</option>
                  ))}
                </Choice>
              )}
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
          <div class="board-pair">
            {!/cases|incidents|stuck|report|text/.test(show) && (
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
                placeholder={show === 'text' ? '' : usualTitle(draft)}
                value={draft.title ?? ''}
                onInput={e => edit({ title: e.currentTarget.value })}
              />
            </label>
          </div>
          {show === 'text' && (
            <label>
              Text
              <textarea
                class="field"
                name="text"
                rows={4}
                maxLength={2000}
                placeholder="Everyone on the team sees this, so leave out customers’ details."
                value={draft.text ?? ''}
                onInput={e => edit({ text: e.currentTarget.value })}
              />
            </label>
          )}
          {draft.id && (
            <div class="board-pair">
              <Choice label="Width" value={draft.width!} onPick={n => edit({ width: Number(n) })}>
                {SIZES.map(n => (
                  <option value={n}>{`${n} of 12${WIDTHS[n] ? ` (${WIDTHS[n]})` : ''}`}</option>
                ))}
              </Choice>
              <Choice label="Height" value={draft.height!} onPick={n => edit({ height: Number(n) })}>
                {(show === 'text' ? [1, ...SIZES] : SIZES).map(n => (
                  <option value={n}>{plural(n, 'row')}</option>
                ))}
              </Choice>
            </div>
          )}
        </Form>
      </Dialog>
      {isFiltering && view && <AddFilter view={view} onAdd={addFilter} onClose={() => setFiltering(false)} />}
    </>
  )
}

const withFacts = (query = '') => query + (query && '&') + 'source=facts&table=orders'
