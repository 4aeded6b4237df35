// The menus above a board.
import { useState } from 'preact/hooks'
import type * as api from 'weir/api'
import { at } from '../../base.js'
import { Fragment, h } from '../../html.js'
import { tell } from '../../notice.js'
import { copy } from '../../parts.js'
import { set } from '../../router.js'
import { Menu } from '../../ui/menu.js'
import { pathOf } from '../../ui/metric/boards.js'
import { addressWith } from '../../ui/metric/controls.js'
import { iso } from '../../ui/metric/load.js'
import type { Period } from '../../ui/metric/period.js'
import { START_PAGE, startPage } from '../../ui/places.js'

async function copyLink({ months, days, from, to }: Period) {
  // A calendar period keeps its name, so that it is still compared with the same part of the one before.
  const link =
    location.origin + at(addressWith({ ...(!months && !days && { range: '' }), from: iso(from), to: iso(to) }))
  if (await copy(link)) tell('Link copied')
  else prompt('Couldn’t use the clipboard. Copy it from here:', link)
}

interface Props {
  board: api.Board
  period: Period | null
  mayEdit: boolean
  open: (dialog: 'copy' | 'rename' | 'mail') => void
}

export function Menus({ board, period, mayEdit, open }: Props) {
  const [start, setStart] = useState(startPage)
  const isStart = start === pathOf(board.id)
  function switchStart() {
    try {
      localStorage.setItem(START_PAGE, isStart ? '' : pathOf(board.id))
      tell(`In this browser, weir now opens on ${isStart ? 'Home' : board.title}`)
    } catch {
      tell('This browser doesn’t let weir save your start page.', { bad: true })
    }
    setStart(startPage())
  }
  const mail = board.schedule ? `Emailed ${board.schedule.every}…` : 'Send by email…'
  return (
    <>
      <Menu
        label="Share"
        items={[
          period && { label: 'Copy link', icon: 'link', onClick: () => copyLink(period) },
          mayEdit && { label: mail, icon: 'at', onClick: () => open('mail') },
          { label: 'Print or save as PDF', icon: 'print', onClick: () => print() },
          { label: 'Wall screen', icon: 'tv', onClick: () => set({ wall: '1' }, false) },
        ]}
      />
      <Menu
        name="More about this board"
        items={[
          { label: 'Use as my start page', icon: 'pin', checked: isStart, onClick: switchStart },
          mayEdit && { label: 'Make a copy…', icon: 'copy', onClick: () => open('copy') },
          mayEdit && { label: 'Rename or delete…', icon: 'draft', onClick: () => open('rename') },
        ]}
      />
    </>
  )
}
