// A short list of names and values, each with a bar for its size.
import { h } from '../../html.js'

interface Row {
  name: string
  href: string
  note?: string
  text?: string
  size?: number
}

export function Ranked({ rows }: { rows: Row[] }) {
  const most = Math.max(1, ...rows.map(row => row.size ?? 0))
  const digits = Math.max(...rows.map(row => row.text?.length ?? 0))
  return (
    <ol class="today-ranked">
      {rows.map(({ name, href, note, text, size = 0 }) => (
        <li key={href}>
          <a href={href}>
            <i class="metric-bar" style={{ width: `calc((100% - ${digits + 3}ch) * ${Math.max(0, size / most)})` }} />
            <bdi class="ell" title={name}>
              {name}
            </bdi>{' '}
            <span class="sm muted">{note}</span> {text && <b class="b">{text}</b>}
          </a>
        </li>
      ))}
    </ol>
  )
}
