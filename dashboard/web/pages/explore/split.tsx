// Explore's breakdown, with the menus that choose its fields.
import { h } from '../../html.js'
import { route, set } from '../../router.js'
import { Breakdown } from '../../ui/metric/breakdown.js'
import { Pick, addressWith, change } from '../../ui/metric/controls.js'
import { FieldOptions } from '../../ui/metric/fields.js'
import type { Catalogue } from '../../ui/metric/load.js'
import { fieldsOf, whereParam } from '../../ui/metric/view.js'
import type { View } from '../../ui/metric/view.js'

const NOTHING = [['', 'Nothing']]

export function Split({ view, catalogue }: { view: View; catalogue: Catalogue }) {
  const { metric, by, worse } = view
  const pick = (...chosen: string[]) => change({ by: [...new Set(chosen)].filter(Boolean).join() || 'none', sort: '' })
  // A second field stays only if the user chose it.
  const second = route.value.params.has('by') ? by[1] : ''
  const first = (
    <Pick label="By" value={by[0] ?? ''} options={NOTHING} onPick={field => pick(field, second)}>
      <FieldOptions metric={metric} split />
    </Pick>
  )
  if (!by.length) return <div class="c12">{first}</div>
  const choice = (
    <div class="chips wrap">
      {first}
      {fieldsOf(metric).length > 1 && (
        <Pick label="And by" value={by[1] ?? ''} options={NOTHING} onPick={field => pick(by[0], field)}>
          <FieldOptions metric={metric} split except={by[0]} />
        </Pick>
      )}
      <Pick
        label="Worse is"
        value={worse}
        options={Object.entries({ down: 'Lower', up: 'Higher' })}
        onPick={worse => change({ worse })}
      />
    </div>
  )
  return (
    <Breakdown
      view={view}
      catalogue={catalogue}
      choice={choice}
      hasChart
      narrow={where => addressWith({ where: whereParam([...where, ...(view.ignored ?? [])]), by: '', sort: '' })}
      sort={route.value.params.get('sort')}
      onSort={sort => set({ sort })}
    />
  )
}
