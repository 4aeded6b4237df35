// Every page, by its address. An icon puts it into the navigation; other pages name the entry that they are `under`.
// After g, its `key` opens it. Pages `overTime` share range, currency and filters. `load` gets a page's script when it is first opened.
// A page with a `range` shares only the range, and opens with that one until the user chooses another.
// On phones, only pages marked `phone` are in the bar; the others are under More. A `divider` starts a group.
// Where people sign in, a page with a `role` is in the navigation of those who have it.
// `item` loads another page for the addresses that end with an id.
// Pages whose addresses end with an id are also in `pages` of dashboard.go, since an id may look like a file's name.
const entity = () => import('./entity.js').then(m => m.Entity)

export const PAGES = {
  '/': {
    title: 'Today', icon: 'pulse', key: 't', phone: true,
    load: () => import('../pages/today/today.js').then(m => m.Today),
  },
  '/overview': {
    title: 'Overview', icon: 'home', key: 'o', overTime: true, phone: true,
    load: () => import('./overview.js').then(m => m.Overview),
  },
  '/reports': {
    title: 'Reports', icon: 'table', key: 's', range: '30d',
    load: () => import('../pages/reports/reports.js').then(m => m.Reports),
  },
  '/explore': {
    title: 'Explore', icon: 'zoom', key: 'e', range: '24h',
    load: () => import('../pages/explore/explore.js').then(m => m.Explore),
  },
  '/funnel': {
    title: 'Funnel', icon: 'funnel', key: 'n', overTime: true, load: () => import('./funnel.js').then(m => m.Funnel),
  },
  '/monitors': {
    title: 'Monitors', icon: 'bell', key: 'a', load: () => import('../pages/monitors/monitors.js').then(m => m.Monitors),
  },
  '/cases': {
    title: 'Cases', icon: 'shield', key: 'f', phone: true,
    load: () => import('../pages/cases/cases.js').then(m => m.Cases),
    item: () => import('../pages/case/case.js').then(m => m.Case),
  },
  '/fraud': { title: 'Alerts', under: 'cases', load: () => import('./fraud.js').then(m => m.Fraud) },
  '/orders': {
    title: 'Orders', icon: 'box', key: 'd', range: 'all', phone: true,
    load: () => import('./order.js').then(m => m.Page),
  },
  '/decisions': {
    title: 'Decisions', icon: 'gate', key: 'k',
    load: () => import('../pages/decisions/decisions.js').then(m => m.Decisions),
  },
  '/report': {
    title: 'Weekly report', icon: 'report', key: 'w',
    load: () => import('../pages/report/report.js').then(m => m.WeeklyReport),
  },
  '/customers': { title: 'Customers', under: 'orders', load: entity },
  '/entities': { title: 'Entities', under: 'orders', load: entity },
  '/rules': { title: 'Rules', icon: 'rule', key: 'r', divider: true, load: () => import('./rules.js').then(m => m.Rules) },
  '/learn': { title: 'Learn', under: 'rules', load: () => import('../pages/learn/learn.js').then(m => m.Learn) },
  '/lists': { title: 'Lists', icon: 'list', key: 'l', load: () => import('../pages/lists/lists.js').then(m => m.Lists) },
  '/metric-definitions': {
    title: 'Metrics', icon: 'metric', key: 'm', load: () => import('../pages/metrics/metrics.js').then(m => m.Metrics),
  },
  '/connect': { title: 'Connect', icon: 'plug', key: 'c', role: 'admin', load: () => import('../pages/connect/connect.js').then(m => m.Connect) },
  '/operations': {
    title: 'Operations', icon: 'ops', key: 'p', load: () => import('./operations.js').then(m => m.Operations),
  },
  '/people': {
    title: 'Access', icon: 'users', role: 'admin',
    load: () => import('../pages/people/people.js').then(m => m.People),
  },
  '/query-api': { title: 'Query API', icon: 'code', load: () => import('../pages/api/api.js').then(m => m.Api) },
}
