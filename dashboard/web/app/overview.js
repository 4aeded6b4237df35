// Gives the boards the reports' tables, since pages can't import each other.
import { html } from '../html.js'
import { Boards } from '../pages/overview/overview.js'
import { BETWEEN, REPORTS } from '../pages/reports/declarations.js'
import { lazy } from '../ui/lazy.js'

const pin = (title, table, by) => ({ show: 'report', title, query: 'table=' + table, by: by?.split(',') })

const reports = {
  Table: lazy(() => import('../pages/reports/pinned.js').then(m => m.PinnedTable)),
  pins: Object.values(REPORTS).flatMap(({ splits, statement, cohorts }) => [
    ...statement ? [pin('From gross sales to money captured', 'statement')] : [],
    ...cohorts ? [pin('Cohorts', 'cohorts')] : [],
    ...splits.map(({ title, id, by }) => pin(title, id, Object.values(by)[0])),
  ]).concat(BETWEEN),
}

export const Overview = ({ id }) => html`<${Boards} id=${id} reports=${reports} />`
