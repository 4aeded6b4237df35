// The queue's filters: a form to set them, and a chip for each one that is set.
import { useEffect, useRef, useState } from 'preact/hooks'
import { useAsk } from '../../api.js'
import { h } from '../../html.js'
import { Icon } from '../../icons.js'
import { set } from '../../router.js'
import { SEVERITY, sentence } from '../../say.js'
import { stuck } from '../../ui/inbox.js'
import { FILTERS } from './queue.js'

type Narrowed = Record<string, string>

export function Chips({ narrowed }: { narrowed: Narrowed }) {
  if (!Object.keys(narrowed).length) return null
  return (
    <div class="chips q-chips">
      {Object.entries(narrowed).map(([name, value]) => {
        const shown = ['severity', 'rule', 'typology'].includes(name) ? sentence(value) : value
        const text = `${FILTERS[name as 'q']}: ${shown}`
        return (
          <span class="chip on" key={name}>
            <span class="ell">{text}</span>
            <button aria-label={'Remove filter ' + text} onClick={() => set({ [name]: '' })}>
              <Icon name="x" size="12" />
            </button>
          </span>
        )
      })}
    </div>
  )
}

export function Choice(props: { name: string; label: string; value: string; options: string[][]; hidden?: boolean }) {
  return (
    <label class="btn s pick">
      <span class={props.hidden ? 'sr' : 'muted'}>{props.label}</span>
      <select value={props.value} onChange={e => set({ [props.name]: e.currentTarget.value })}>
        {props.options.map(([value, word]) => (
          <option value={value}>{word}</option>
        ))}
      </select>
      <Icon name="down" size="12" />
    </label>
  )
}

export function Filters({ narrowed, onClose }: { narrowed: Narrowed; onClose: () => void }) {
  const [text, setText] = useState(narrowed.q ?? '')
  const field = useRef<HTMLInputElement>(null)
  const rules = Object.keys(useAsk('/v1/alerts?limit=1').data?.facets.rule ?? {}).sort()
  const operations = stuck.value.data?.findings.map(row => row.rule) ?? []
  useEffect(() => field.current!.focus(), [])
  useEffect(() => setText(narrowed.q ?? ''), [narrowed.q])
  useEffect(() => {
    const timer = setTimeout(() => set({ q: text }), 250)
    return () => clearTimeout(timer)
  }, [text])
  function submit(e: Event) {
    e.preventDefault()
    set({ q: text })
    onClose()
  }
  const any = ['', 'any']
  return (
    <form class="filters" aria-label="Filters" onSubmit={submit} onKeyDown={e => e.key === 'Escape' && submit(e)}>
      <label class="field">
        <Icon name="search" size="14" />
        <input
          ref={field}
          type="search"
          aria-label="Search cases"
          placeholder="Words, or a whole id"
          maxLength={200}
          value={text}
          onInput={e => setText(e.currentTarget.value)}
        />
      </label>
      <div class="row">
        <Choice
          name="severity"
          label="Severity"
          value={narrowed.severity ?? ''}
          options={[any, ...Object.entries(SEVERITY).map(([value, [, word]]) => [value, word])]}
        />
        <Choice
          name="rule"
          label="Rule"
          value={narrowed.rule ?? ''}
          options={[any, ...rules.filter(r => !operations.includes(r)).map(r => [r, sentence(r)])]}
        />
      </div>
    </form>
  )
}
