// Places a board's panels so that they leave no holes. Pure.
//
// A board is a stack of bands. A band has blocks side by side, and a block has lines of panels, so that numbers can
// stand above each other beside a chart. Each level shares out all of its room, in proportion to the stored sizes.

export interface Sized {
  id: string
  show?: string
  width: number
  height: number
}

/** The grid rows of a panel's band, and the panel's edges as shares of that band. */
export type Place = Record<'start' | 'rows' | 'x' | 'y' | 'w' | 'h', number>

type Line = Sized[]
type Block = Line[]

const COLUMNS = 12

const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b, 0)
const lineWidth = (line: Line) => sum(line.map(p => p.width))
const lineHeight = (line: Line) => Math.max(...line.map(p => p.height))
const blockWidth = (block: Block) => lineWidth(block[0])
const blockHeight = (block: Block) => sum(block.map(lineHeight))
const bandHeight = (band: Block[]) => Math.max(...band.map(blockHeight))

/** Adds a panel at the end of a band, or below its lower panels. Returns false if there is no room. */
function join(band: Block[], panel: Sized) {
  if (sum(band.map(blockWidth)) + panel.width <= COLUMNS) {
    const [line, below] = band.at(-1)!
    return !!(!below && lineHeight(line) === panel.height ? line.push(panel) : band.push([[panel]]))
  }
  return band.some(block => {
    const line = block.at(-1)!
    const spare = bandHeight(band) - blockHeight(block)
    if (lineWidth(line) + panel.width <= blockWidth(block) && panel.height <= spare + lineHeight(line))
      return line.push(panel)
    return panel.width <= blockWidth(block) && panel.height <= spare && block.push([panel])
  })
}

/** Breaks a single low line into as many as fit, because stretching it would make its panels tall and thin. */
function folded(block: Block, height: number): Block {
  if (block.length > 1) return block
  const [line] = block
  const each = Math.ceil(line.length / Math.floor(height / lineHeight(line)))
  return Array.from({ length: Math.ceil(line.length / each) }, (_, i) => line.slice(i * each, (i + 1) * each))
}

/** Returns each part with the start and the length of its share. */
function shares<T>(parts: T[], sizeOf: (part: T) => number) {
  const sizes = parts.map(sizeOf)
  return parts.map((part, i) => [part, sum(sizes.slice(0, i)) / sum(sizes), sizes[i] / sum(sizes)] as const)
}

/** Small screens have fewer panels side by side. */
function widthOn(screen: number, { width, show }: Sized) {
  if (screen >= 1100) return width
  if (screen < 640) return width <= 3 && show === 'number' ? 6 : COLUMNS
  return width <= 3 ? 4 : width <= 6 ? 6 : COLUMNS
}

/** Returns the place of each panel by its id, on a screen of the given width in pixels. */
export function layout(panels: Sized[], screen: number) {
  const bands: Block[][] = []
  for (const panel of panels.map(p => ({ ...p, width: widthOn(screen, p) })))
    if (!bands.length || !join(bands.at(-1)!, panel)) bands.push([[[panel]]])
  const places = new Map<string, Place>()
  let start = 1
  for (const band of bands) {
    const rows = bandHeight(band)
    for (const [block, left, width] of shares(band, blockWidth))
      for (const [line, y, h] of shares(folded(block, rows), lineHeight))
        for (const [{ id }, x, w] of shares(line, p => p.width))
          places.set(id, { start, rows, x: left + x * width, y, w: w * width, h })
    start += rows
  }
  return places
}
