// Shortens labels in charts. SVG text can't end in an ellipsis by CSS.
let ruler: CanvasRenderingContext2D | undefined

/** Returns the width of a chart's label in pixels. */
function textWidth(text: string): number {
  if (!ruler) {
    ruler = document.createElement('canvas').getContext('2d')!
    ruler.font = `600 12px ${getComputedStyle(document.body).fontFamily}`
  }
  return ruler.measureText(text).width
}

// No label has room for more. This bounds the work for very long values.
const MAX_CHARACTERS = 60

/** Returns text, shortened with an ellipsis if it is wider than width pixels. */
export function fitted(text: string, width: number, keep: 'start' | 'end' = 'start'): string {
  const all = [...text]
  let label = text
  for (let n = Math.min(all.length - 1, MAX_CHARACTERS); n > 0 && textWidth(label) > width; n--)
    label = keep === 'start' ? all.slice(0, n).join('') + '…' : '…' + all.slice(-n).join('')
  return label
}
