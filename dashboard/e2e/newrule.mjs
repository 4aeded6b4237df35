// From a case to a rule: the draft, its preview, completion, and starting it in shadow.
import test from 'node:test'
import assert from 'node:assert/strict'
import { accessible, close, fits, open, shows, text } from './browser.mjs'
import { until } from './shop.mjs'

const yaml = `document.querySelector('textarea')?.value`
const status = text('[aria-labelledby=p-back] .pill')
const chosen = `document.querySelector('.curve :checked')?.ariaLabel`

export function newRule(at) {
  test('a case becomes a rule in shadow, with the threshold chosen on its curve', async () => {
    const { browser, shop } = at()
    const draft = await until('a case with a pattern', async () => {
      for (const { id } of (await shop.get('/v1/cases')).cases) {
        const rule = await shop.get(`/v1/cases/${id}/rule`)
        if (rule.yaml.includes('distinct(') && rule.conditions.length) return { ...rule, case: id }
      }
    })
    const page = await open(browser, `${shop.url}/rules/new?case=${draft.case}`, { author: 'ana' })
    let previews = 0
    page.on('request', r => { if (r.url().endsWith('/v1/rules/preview')) previews++ })
    await shows(page, 'the draft', yaml, draft.yaml)
    await shows(page, 'its tests', text('.verdict .good'), 'Valid, 2 tests passed')
    await shows(page, 'the preview', status, 'Up to date')
    await shows(page, 'the case’s orders', text('.preview-case'), /^It matches [1-9]\d* of the case’s \d+ orders/)
    await shows(page, 'what it adds', text('.preview-adds'),
      /^It adds (nothing to|[1-9]\d* orders? .* to the cases of) your live rules/)
    assert.doesNotMatch(await page.evaluate(text('.preview-adds.caught')) ?? '', /nothing|none of them/, 'it is green')
    assert.deepEqual(await accessible(page, 'New rule'), [], 'axe')

    const lower = Number(/\) >= (\d+)/.exec(draft.yaml)[1]) - 1
    await page.focus('.curve :checked')
    await page.keyboard.press('ArrowLeft')
    await shows(page, 'the lower threshold', yaml, draft.yaml.replace(/\) >= \d+/, ') >= ' + lower))
    await shows(page, 'its column', chosen, new RegExp(`^${lower}: `))
    await shows(page, 'its tests', text('.verdict .good'), 'Valid, 2 tests passed')
    assert.equal(previews, 1, 'moving along the curve needs no new preview')

    await page.click('.rule-action .chip')
    assert.ok((await page.evaluate(yaml)).includes(`\n  and ${draft.conditions[0].when}\n`))
    await shows(page, 'the second threshold', `document.querySelectorAll('.curve-of option').length > 1`, true)
    await shows(page, 'the new preview', status, 'Up to date')
    await page.selectOption('.curve-of select', { index: 1 })
    await shows(page, 'another curve', `document.querySelector('.curve-of select').selectedIndex + ${status}`, '1Up to date')
    await page.setViewportSize({ width: 390, height: 800 })
    await fits(page, 'New rule on a phone')

    await page.click('button:text-is("Start in shadow")')
    await shows(page, 'the rule’s page', `location.pathname + ${text('.head .pill')}`, `/rules/${draft.id}Shadow`)
    assert.match((await shop.get('/v1/rules/' + draft.id)).rule.text, new RegExp(`\\) >= ${lower}\n`))
    await close(page)
    await fetch(`${shop.url}/v1/rules/${draft.id}/state`, { method: 'POST', headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify({ state: 'retired', author: 'ana' }) })
  })

  test('the rule editor completes fields, features and lists', async () => {
    const { browser, shop } = at()
    const page = await open(browser, shop.url + '/rules/new', { author: 'ana' })
    const offered = text('.completion [aria-selected=true] b')
    await page.fill('textarea', 'id: card_testing_ip\nstate: shadow\nwhen: ')
    for (const [typed, term, key] of [['customer_a', 'customer_age', 'Enter'], [' < 1d and ip in @tr', '@trusted_networks', 'Tab'],
      ['\n  and orders_of_em', /^orders_of_email/, 'Enter']]) {
      await page.keyboard.type(typed)
      await shows(page, 'the suggestion', offered, term)
      if (key === 'Tab') assert.deepEqual(await accessible(page, 'Suggestions'), [], 'axe')
      await page.keyboard.press(key)
    }
    await page.keyboard.type(' > 3\ntitle: cus')
    await shows(page, 'the text', yaml, /when: customer_age < 1d and ip in @trusted_networks\n {2}and orders_of_email\S* > 3\n/)
    assert.equal(await page.evaluate(offered), undefined, 'a title has no suggestions')
    await shows(page, 'that the id is taken', text('.head .warn'), 'Another rule has this id.')
    assert.ok(await page.isDisabled('button:text-is("Start in shadow")'))
    await close(page)
  })
}
