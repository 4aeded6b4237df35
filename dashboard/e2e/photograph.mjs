// Helpers for the programs that take the manual's pictures.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { up } from './demo.mjs'
import { drawn } from './pages.mjs'
import { until } from './shop.mjs'

export const DOCS = fileURLToPath(new URL('../../docs', import.meta.url))
export const GUIDE_SIZE = { width: 1280, height: 820 }
// Git keeps every version of a picture.
const MAX_BYTES = 200_000

/** Starts weir up in a folder that is deleted when this program ends. */
export async function scratchWeir(...flags) {
  const folder = mkdtempSync(join(tmpdir(), 'weir-picture-'))
  const weir = await up({ after: kill => process.once('exit', kill) }, folder, ...flags)
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  return { ...weir, folder, get: async path => (await fetch(weir.url + path)).json() }
}

/** Saves a picture of the window, or of the element that a selector matches, in docs/pictures. */
export async function photograph(page, name, selector) {
  await drawn(page)
  await page.mouse.move(0, 0)
  await page.evaluate(() => scrollTo(0, 0))
  const file = join(DOCS, 'pictures', name + '.png')
  const picture = await (selector ? page.locator(selector) : page).screenshot()
  assert.ok(picture.length <= MAX_BYTES, `${name} has ${picture.length} bytes; show less of the page`)
  writeFileSync(file, picture)
  console.log(`wrote ${file}: ${picture.length} bytes`)
}

/** Adds an instance to a scratch weir, and saves a picture of Pipeline. The instance ends with that weir. */
export async function photographPipeline(page, { url, get, folder }) {
  spawn(process.env.WEIR_BINARY, ['process', '--data', join(folder, 'data')], { stdio: 'ignore', env: {} })
  await until('the partitions have moved', async () => {
    const { state, instances } = await get('/v1/pipeline')
    return state === 'ok' && instances.length === 2 && instances.every(i => Object.keys(i.partitions).length === 2)
  })
  await page.setViewportSize({ ...GUIDE_SIZE, height: 1020 })
  await page.goto(url + '/pipeline')
  await page.locator('.flow-partitions td:text-matches("MB$")').waitFor()
  await photograph(page, 'pipeline')
}
