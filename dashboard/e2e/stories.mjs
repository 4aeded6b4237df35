// Serves the storybook, which isn't in the binary: its own files come from ../storybook, and the dashboard's from a
// running weir. Run as a program, it starts that weir and prints the address.
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Shop } from './shop.mjs'

const FOLDER = new URL('../storybook/', import.meta.url)
const TYPES = { '.js': 'text/javascript', '.css': 'text/css', '.json': 'application/json' }

/** Starts the server in front of the weir at a URL. It doesn't keep Node from exiting. Returns the storybook's URL. */
export async function serveStories(weir) {
  async function answer(path) {
    const file = readdirSync(FOLDER).find(name => path === '/storybook/' + name)
    if (file) return [200, { 'Content-Type': TYPES[extname(file)] }, readFileSync(new URL(file, FOLDER))]
    const isBook = path === '/storybook', response = await fetch(weir + (isBook ? '/' : path))
    const body = await response.text()
    const headers = [...response.headers].filter(([name]) => ['content-type', 'content-security-policy'].includes(name))
    // The storybook's page is the dashboard's, with another first script. weir's files can't change while it runs.
    return [response.status, { ...Object.fromEntries(headers), 'Cache-Control': 'max-age=3600' },
      isBook ? body.replace('/all.js"', '/storybook/storybook.js"') : body]
  }
  const server = createServer(async (request, response) => {
    const [status, headers, body] = await answer(request.url.split('?')[0]).catch(e => [502, {}, e.message])
    response.writeHead(status, headers).end(body)
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `http://127.0.0.1:${server.address().port}/storybook`
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const shop = await Shop.empty()
  process.once('exit', () => rmSync(shop.folder, { recursive: true, force: true, maxRetries: 5 }))
  console.log(`The storybook is at ${await serveStories(shop.url)}. Stop it with Ctrl-C.`)
}
