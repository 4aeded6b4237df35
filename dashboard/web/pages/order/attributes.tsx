// Shows the custom fields that the shop sends with an order.
import type * as api from 'weir/api'
import { Fragment, h } from '../../html.js'
import { sentence } from '../../say.js'

const valueText = ({ value }: api.Attribute) => (typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value))

/** Formats a field for use in running text, such as "avs result mismatch". */
export const attributeText = (a: api.Attribute) => `${a.name.replaceAll('_', ' ')} ${valueText(a)}`

export function Attributes({ of }: { of?: api.Attribute[] }) {
  if (!of?.length) return null
  return (
    <section class="panel" aria-labelledby="p-own">
      <header>
        <h2 id="p-own">Custom fields</h2>
      </header>
      <dl class="dl">
        {of.map(a => (
          <Fragment key={a.name}>
            <dt title={a.name}>{a.help || sentence(a.name)}</dt>
            <dd class="ell" title={valueText(a)}>
              {valueText(a)}
            </dd>
          </Fragment>
        ))}
      </dl>
    </section>
  )
}
