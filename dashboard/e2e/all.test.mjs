// The dashboard as people use it: one shop, one browser, one thing after the other. cmd/weir's TestDashboardInABrowser runs it.
import { after, before } from 'node:test'
import { launch } from './browser.mjs'
import { casePage } from './case.mjs'
import { cases } from './cases.mjs'
import { connections } from './connections.mjs'
import { explore } from './explore.mjs'
import { decisions } from './decisions.mjs'
import { demo } from './demo.mjs'
import { find } from './find.mjs'
import { guards } from './guards.mjs'
import { history } from './history.mjs'
import { hour } from './hour.mjs'
import { importing } from './import.mjs'
import { learn } from './learn.mjs'
import { links } from './links.mjs'
import { lists } from './lists.mjs'
import { live } from './live.mjs'
import { look } from './look.mjs'
import { monitors } from './monitors.mjs'
import { money } from './money.mjs'
import { newRule } from './newrule.mjs'
import { orders } from './orders.mjs'
import { places } from './places.mjs'
import { questions } from './questions.mjs'
import { reports } from './reports.mjs'
import { risk } from './risk.mjs'
import { setup } from './setup.mjs'
import { Shop } from './shop.mjs'
import { storybook } from './storybook.mjs'
import { today } from './today.mjs'
import { work } from './work.mjs'

let browser, shop
const at = () => ({ browser, shop })
before(async () => { [shop, browser] = await Promise.all([Shop.open(), launch()]) })
after(async () => { await browser?.close(); await shop?.close() })

look(at)
places(at)
today(at)
money(at)
cases(at)
work(at)
explore(at)
guards(at)
monitors(at)
links(at)
lists(at)
newRule(at)
orders(at)
find(at)
decisions(at)
live(at)
casePage(at)
risk(at)
demo(at)
history(at)
hour(at)
importing(at)
setup(at)
connections(at)
questions(at)
reports(at)
learn(at)
storybook(at)
