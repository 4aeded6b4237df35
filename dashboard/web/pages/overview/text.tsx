// A panel of plain text. With only a title, it is a heading between other panels.
import { h } from '../../html.js'
import type { Pin } from '../../ui/metric/pin.js'

const ADDRESS = /(https?:\/\/[^\s<>"]*[^\s<>".,;:!?)])/

const linked = (text: string) =>
  text.split(ADDRESS).map((part, i) =>
    i % 2 ? (
      <a class="link" href={part} target="_blank" rel="noreferrer">
        {part}
      </a>
    ) : (
      part
    ),
  )

export const Text = ({ panel: { title, text } }: { panel: Pin }) => (
  <div class={text ? 'panel board-text' : 'board-text'} dir="auto">
    {title && <h2>{title}</h2>}
    {text && <p tabIndex={0}>{linked(text)}</p>}
  </div>
)
