// Explore's split: the menus that choose its fields and its drawing, and its panels.
import { Fragment, h } from '../../html.js'
import { route, set } from '../../router.js'
import { lazy } from '../../ui/lazy.js'
import { Breakdown } from '../../ui/metric/breakdown.js'
import { Pick, addressWith, change, zoom } from '../../ui/metric/controls.js'
import { DRAWINGS, drawingsOf, isSequence } from '../../ui/metric/drawings.js'
import type { Drawing } from '../../ui/metric/drawings.js'
import { FieldOptions } from '../../ui/metric/fields.js'
import type { Catalogue } from '../../ui/metric/load.js'
import { usualTitle } from '../../ui/metric/pin.js'
import { fieldsOf, pinOf, whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'

const PicturePanel = lazy(() => import('../../ui/metric/picture.js').then(m => m.PicturePanel))

const NOTHING = [['', 'Nothing']]

interface Props {
  view: View
  /** Unset until the user has chosen a split. */
  draw?: Drawing
}

export function SplitControls({ view, draw }: Props) {
  const { metric } = view
  const [first = '', second = ''] = draw ? view.by : []
  const pick = (...chosen: string[]) =>
    change({ by: chosen[0] ? [...new Set(chosen)].filter(Boolean).join() : 'none', sort: '', draw: '' })
  const drawings = draw ? drawingsOf(view) : []
  return (
    <>
      <Pick label="Split by" value={first} options={NOTHING} onPick={field => pick(field, second)}>
        <FieldOptions metric={metric} split chosen={first} />
      </Pick>
      {first && fieldsOf(metric).length > 1 && (
        <Pick label="And by" value={second} options={NOTHING} onPick={field => pick(first, field)}>
          <FieldOptions metric={metric} split chosen={second} except={first} />
        </Pick>
      )}
      {drawings.length > 1 && (
        <div class="seg s" role="group" aria-label="Show as">
          {drawings.map(one => (
            <button aria-pressed={one === draw} onClick={() => change({ draw: one })}>
              {DRAWINGS[one]}
            </button>
          ))}
        </div>
      )}
    </>
  )
}

export function Split({ view, draw, catalogue, when }: Props & { catalogue: Catalogue; when: string }) {
  const frame = { title: usualTitle({ show: 'table', ...pinOf(view), by: view.by }), what: draw && when, span: 12 }
  const isList = !draw || draw === 'list'
  return (
    <>
      {!isList && <PicturePanel frame={{ ...frame, id: 'p-picture' }} {...{ view, catalogue, draw }} onPick={zoom} />}
      {/* A picture has only the largest values, and no changes, so the list follows it. */}
      {(isList || !view.by.some(isSequence)) && (
        <Breakdown
          frame={{ ...frame, id: 'p-breakdown', ...(!isList && { title: 'Breakdown', what: '' }) }}
          view={view}
          catalogue={catalogue}
          narrow={where =>
            addressWith({ where: whereParam([...where, ...(view.ignored ?? [])]), by: '', sort: '', draw: '' })
          }
          sort={route.value.params.get('sort')}
          onSort={sort => set({ sort, draw })}
        />
      )}
    </>
  )
}
