// Runs the steps of the Go tests in dashboard/, which serve the pages from fixtures in memory: see page_test.go. Each
// line of input is a step with its arguments, and gets one line with its value or its error.
import { createInterface } from 'node:readline'
import { launch, openIn, profile, shows } from './browser.mjs'

const browser = await launch(), profiles = new Map(), pages = []

/** Steps on a test's profile, which the test names. */
const PROFILE_STEPS = {
  async open(name, timezoneId, width, height) {
    if (!profiles.has(name)) profiles.set(name, await profile(browser, { locale: 'en-US', timezoneId }))
    const page = await openIn(profiles.get(name))
    await page.setViewportSize({ width, height })
    return pages.push(page) - 1
  },
  // The console also reports each failed request.
  errors: name => profiles.get(name).pages().flatMap(page => page.wrong).filter(line => !line.startsWith('request:')),
  close: name => profiles.get(name)?.close(),
}

const PAGE_STEPS = {
  visit: async (page, url) => void await page.goto(url),
  addScript: async (page, source) => void await page.addInitScript(source),
  eval: async (page, code) => String(await page.evaluate(code)),
  until: (page, what, expression, want) =>
    shows(page, what, `Promise.resolve(${expression}).then(String)`, want).catch(async e => {
      throw new Error(`${e.message}\nerrors: ${page.wrong}\npage: ${(await page.innerText('body')).slice(0, 2000)}`)
    }),
  press: (page, key) => page.keyboard.press(key),
  enter: (page, text) => page.keyboard.insertText(text),
  hover: (page, selector) => page.hover(selector),
  click: (page, selector) => page.click(selector),
}

for await (const line of createInterface({ input: process.stdin })) {
  const [step, target, ...args] = JSON.parse(line)
  try {
    const value = await (PROFILE_STEPS[step]?.(target, ...args) ?? PAGE_STEPS[step]?.(pages[target], ...args))
    console.log(JSON.stringify({ value }))
  } catch (e) {
    console.log(JSON.stringify({ error: e.message }))
  }
}
await browser.close()
