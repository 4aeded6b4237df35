// What accompanies a number: the link to its orders, and warnings.
import type { ComponentChildren } from 'preact'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { sentenceOf } from '../parts.js'
import { prose } from '../say.js'

/** Shows a number as a link to its orders, if they can be listed. */
export const Behind = ({ href, children }: { href?: string | false; children: ComponentChildren }) =>
  href ? (
    <a class="plain" href={href} title="Show these orders">
      {children}
    </a>
  ) : (
    <>{children}</>
  )

const NO_RATE = /^Money in (.+) is left out where it has no exchange rate\.$/
const currenciesIn = (warnings: unknown[]) => warnings.flatMap(w => NO_RATE.exec(String(w))?.[1].split(', ') ?? [])

/** Returns each warning once, unless it was `said` already. Those about missing exchange rates become one. */
export function unsaid(warnings: unknown[], said: string[] = []) {
  const codes = [...new Set(currenciesIn(warnings))].filter(code => !currenciesIn(said).includes(code)).sort()
  const others = [...new Set(warnings)].filter(w => w && !said.includes(w as string) && !NO_RATE.test(String(w)))
  const rates = codes.length ? [`Money in ${codes.join(', ')} is left out where it has no exchange rate.`] : []
  return [...others.map(String), ...rates]
}

/** Shows what a reader must know in order not to misread a panel. */
export function Warnings({ of = [] }: { of?: unknown[] }) {
  const text = unsaid(of).map(sentenceOf).join(' ').replaceAll('Weir ', 'weir ')
  return text ? (
    <div class="strip info metric-caveats">
      <Icon name="warn" size="14" />
      {prose(text)}
    </div>
  ) : null
}
