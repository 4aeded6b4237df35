// Finds Chromium. Run as a program, it prints what the browser tests lack, or nothing. It imports no library, because
// those may be what is missing.
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const MINIMUM_NODE = 20 // for playwright-core

// The headless shell is Chromium without windows and menus. It opens a page in a fraction of the CPU time.
const NAMES = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
export const CHROMIUM = process.env.WEIR_CHROMIUM ??
  NAMES.flatMap(name => process.env.PATH.split(':').map(folder => `${folder}/${name}`)).find(existsSync)

function missing() {
  if (parseInt(process.versions.node) < MINIMUM_NODE)
    return `node ${process.version} is too old: install version ${MINIMUM_NODE} or newer`
  if (!CHROMIUM) return 'install Chromium: apt-get install chromium-headless-shell, or set WEIR_CHROMIUM to its path'
  const library = ['playwright-core', 'axe-core']
    .find(name => !existsSync(new URL('node_modules/' + name, import.meta.url)))
  return library ? library + ' is missing: cd dashboard/e2e && npm ci' : ''
}

if (process.argv[1] === fileURLToPath(import.meta.url)) process.stdout.write(missing())
