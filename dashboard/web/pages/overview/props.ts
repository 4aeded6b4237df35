// What a board passes to each kind of panel.
import type { MenuItem } from '../../ui/menu.js'
import type { Catalogue } from '../../ui/metric/load.js'
import type { View } from '../../ui/metric/view.js'

/** The props of the Panel. */
export interface Frame {
  id: string
  title: string
  what: string
  menu?: MenuItem[]
}

export interface FigureProps {
  frame: Frame
  view: View
  catalogue: Catalogue
  /** Names the page's filters that don't apply. */
  note: string
}
