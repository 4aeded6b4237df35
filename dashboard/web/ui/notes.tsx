// What accompanies a number: the link to its orders, and warnings.
import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useContext, useId, useLayoutEffect } from 'preact/hooks'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'
import { material, noteOf } from '../notes.js'
import { Explain, sentenceOf } from '../parts.js'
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

/**
 * Warnings with one code say the same, if with other numbers. But orders without lines are named for each period,
 * because an import can leave the earlier one without any products.
 */
function kindOf(text: string) {
  const code = noteOf(text)?.code
  return code && code !== 'no_lines' ? code : text
}

const lacksRate = (text: string) => kindOf(text) === 'no_rate'
const CURRENCIES = /[A-Z]{3}(, [A-Z]{3})*/
const currenciesIn = (texts: string[]) =>
  texts.filter(lacksRate).flatMap(t => CURRENCIES.exec(t)?.[0].split(', ') ?? [])

/** Returns the warnings that matter, one of each kind, unless that was `said` already. Missing rates are merged. */
export function unsaid(warnings: unknown[], said: string[] = []) {
  const all = material(warnings)
  const kinds = new Set(material(said).map(kindOf))
  const others = all.filter(text => !lacksRate(text) && !kinds.has(kindOf(text)) && kinds.add(kindOf(text)))
  const codes = [...new Set(currenciesIn(all))].filter(code => !currenciesIn(said).includes(code)).sort()
  return codes.length ? [...others, all.find(lacksRate)!.replace(CURRENCIES, codes.join(', '))] : others
}

/** The server's warnings that each Warnings on the page has, in the order in which they were first drawn. */
const onPage = signal<Record<string, string[]>>({})

/**
 * Shows what a reader must know in order not to misread a figure, unless the page already says it. In a panel's strip,
 * it puts the rest, and the texts of `about`, behind the panel's menu.
 */
export function Warnings({ of = [], about = [] }: { of?: unknown[]; about?: unknown[] }) {
  const id = useId()
  const explain = useContext(Explain)
  const place = Object.keys(onPage.value).indexOf(id)
  const before = Object.values(onPage.value).filter((_, i) => place < 0 || i < place)
  const shown = unsaid(of, before.flat())
  const shared = material(of).filter(noteOf)
  const rest = [...of, ...about].filter(text => !shown.includes(text as string))
  useLayoutEffect(() => void (onPage.value = { ...onPage.peek(), [id]: shared }), [shared.join()])
  useLayoutEffect(() => explain?.(rest), [rest.join()])
  useLayoutEffect(
    () => () => {
      onPage.value = Object.fromEntries(Object.entries(onPage.peek()).filter(([key]) => key !== id))
      explain?.([])
    },
    [],
  )
  const text = shown.map(sentenceOf).join(' ')
  return text ? (
    <div class="strip info metric-caveats">
      <Icon name="warn" size="14" />
      {prose(text)}
    </div>
  ) : null
}
