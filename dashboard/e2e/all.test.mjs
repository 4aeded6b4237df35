// The dashboard as people use it, in one browser. cmd/weir's TestDashboardInABrowser runs it.
import { after, before, describe } from 'node:test'
import { launch } from './browser.mjs'
import { boards } from './boards.mjs'
import { casePage } from './case.mjs'
import { cases } from './cases.mjs'
import { connections } from './connections.mjs'
import { explore } from './explore.mjs'
import { expressions } from './expressions.mjs'
import { decisions } from './decisions.mjs'
import { demo } from './demo.mjs'
import { figures } from './figures.mjs'
import { find } from './find.mjs'
import { guards } from './guards.mjs'
import { history } from './history.mjs'
import { home } from './home.mjs'
import { hour } from './hour.mjs'
import { importing } from './import.mjs'
import { learn } from './learn.mjs'
import { links } from './links.mjs'
import { lists } from './lists.mjs'
import { live } from './live.mjs'
import { loading } from './loading.mjs'
import { look } from './look.mjs'
import { monitors } from './monitors.mjs'
import { money } from './money.mjs'
import { moving } from './moving.mjs'
import { newRule } from './newrule.mjs'
import { orders } from './orders.mjs'
import { pipelineEvents } from './pipeline-events.mjs'
import { pipelineFlow } from './pipeline-flow.mjs'
import { pipelineLetters } from './pipeline-letters.mjs'
import { pipelineMetrics } from './pipeline-metrics.mjs'
import { places } from './places.mjs'
import { questions } from './questions.mjs'
import { recovery } from './recovery.mjs'
import { reports } from './reports.mjs'
import { risk } from './risk.mjs'
import { selfMonitoring } from './self-monitoring.mjs'
import { setup } from './setup.mjs'
import { Shop } from './shop.mjs'
import { smallShop } from './smallshop.mjs'
import { storybook } from './storybook.mjs'
import { sums } from './sums.mjs'
import { today } from './today.mjs'
import { undo } from './undo.mjs'
import { work } from './work.mjs'

let browser, shop
const at = () => ({ browser, shop })

/** WEIR_ONLY=live,casePage runs only the tests that those functions declare. */
const only = process.env.WEIR_ONLY?.split(',')

/** Declares tests that run one after the other. */
const inOrder = (...files) => files.filter(({ name }) => only?.includes(name) ?? true).map(declare => declare(at))

// The lanes run side by side, because much of a test's time is waiting for event time or a scheduled task.
describe('the dashboard', { concurrency: true }, () => {
  before(async () => { browser = await launch() })
  after(() => browser?.close())

  describe('on the shared shop', { concurrency: 1 }, () => {
    const declared = inOrder(look, places, today, money, cases, work, explore, boards, guards, monitors, links, lists,
      orders, find, decisions, newRule, recovery, live, casePage)
    if (declared.length) before(async () => { shop = await Shop.open() })
    after(() => shop?.close())
  })
  // Each of the other tests starts its own weir.
  describe('on new shops', { concurrency: 1 }, () =>
    void inOrder(setup, connections, reports, sums, figures, home, smallShop, loading, storybook))
  describe('on imported and replayed orders', { concurrency: 1 }, () =>
    void inOrder(importing, undo, risk, questions, learn))
  describe('on the demo and a long history', { concurrency: 1 }, () => void inOrder(demo, hour, history, moving))
  describe('as an engineer', { concurrency: 1 }, () =>
    void inOrder(pipelineFlow, pipelineEvents, pipelineLetters, pipelineMetrics, expressions, selfMonitoring))
})
