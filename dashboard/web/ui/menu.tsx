// A button that opens a list of worded actions. The browser's popover closes it, and keeps panels from clipping it.
import { useRef, useState } from 'preact/hooks'
import { Fragment, h } from '../html.js'
import { Icon } from '../icons.js'

export interface MenuItem {
  label: string
  icon?: string
  onClick?: () => unknown
  href?: string
  download?: string | boolean
  disabled?: boolean
  /** Makes the item a switch. */
  checked?: boolean
}

interface Props {
  label?: string
  /** The accessible name, if the page has several menus with one label. It should start with the label. */
  name?: string
  icon?: string
  class?: string
  items: (MenuItem | false | null | undefined | '' | 0)[]
}

const GAP = 4

function Item({ label, icon, checked, ...rest }: MenuItem) {
  const role = checked == null ? 'menuitem' : 'menuitemcheckbox'
  const own = { role, tabIndex: -1, 'aria-checked': checked, type: rest.href ? undefined : 'button' }
  return h(
    (rest.href && !rest.disabled ? 'a' : 'button') as string,
    { ...own, ...rest } as object,
    icon && <Icon name={icon} size="14" />,
    <span>{label}</span>,
    checked && <Icon name="check" size="14" />,
  )
}

export function Menu({ label = 'More', name, icon, class: classes = 'btn s ghost', items }: Props) {
  const button = useRef<HTMLButtonElement>(null)
  const list = useRef<HTMLDivElement>(null)
  const [isOpen, setOpen] = useState(false)
  const enabled = () => [...list.current!.querySelectorAll<HTMLElement>('[role]:not(:disabled)')]
  const close = () => {
    list.current?.hidePopover()
    button.current?.focus()
  }
  const toggle = (e: Event) => {
    e.preventDefault()
    const menu = list.current!
    button.current!.popoverTargetElement = menu // or a second click would dismiss the menu, and open it again
    if (!menu.togglePopover()) return
    const { right, top, bottom } = button.current!.getBoundingClientRect()
    const height = menu.offsetHeight + GAP
    menu.style.left = scrollX + Math.max(GAP, right - menu.offsetWidth) + 'px'
    menu.style.top = scrollY + (bottom + height > innerHeight && top > height ? top - height : bottom + GAP) + 'px'
    enabled()[0]?.focus()
  }
  const onKeyDown = (e: KeyboardEvent) => {
    e.stopPropagation() // the page's shortcuts don't apply here
    if (e.key === 'Tab') return close()
    const all = enabled()
    const at = all.indexOf(e.target as HTMLElement)
    const next = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[e.key]
    if (next == null) return
    e.preventDefault()
    all.at(next % all.length)?.focus()
  }
  return items.some(Boolean) ? (
    <>
      <button
        type="button"
        class={classes}
        ref={button}
        aria-label={name}
        aria-haspopup="menu"
        aria-expanded={isOpen}
        onClick={toggle}
      >
        {icon && <Icon name={icon} size="14" />}
        {label}
        <Icon name="down" size="12" />
      </button>
      <div
        class="menu"
        popover="auto"
        role="menu"
        ref={list}
        aria-label={name ?? label}
        onToggle={e => setOpen(e.newState === 'open')}
        onKeyDown={onKeyDown}
        onClickCapture={close}
      >
        {items.map(item => (item ? <Item key={item.label} {...item} /> : null))}
      </div>
    </>
  ) : null
}
