/**
 * Generates the pictures in `docs/pictures`, which show `npm start` and `plenum ui` on a copy of the example hub.
 * Requires Chromium.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { startChromium } from './chromium.mjs'
import { build, root } from './setup.mjs'

build()
const home = mkdtempSync(join(tmpdir(), 'plenum-pictures-'))
const cwd = join(home, 'hub')
cpSync(join(root, 'examples/hub'), cwd, {
  recursive: true,
  filter: (path) => !/^\.(?:plenum|env)$/.test(basename(path)),
})
const options = { cwd, env: { PATH: process.env.PATH, HOME: home }, stdio: ['ignore', 'pipe', 'inherit'] }
const plenum = join(root, 'bin/plenum.js')

execFileSync(process.execPath, [plenum, 'up', '--detach', '--quiet'], options)
const ui = spawn(process.execPath, [plenum, 'ui', '--port', '0', '--print-link'], options)
const browser = await startChromium()
try {
  const [link] = await once(createInterface(ui.stdout), 'line')
  const tab = await browser.newPage()
  await tab.goto(link)
  await tab.getByRole('button', { name: 'Sign out' }).waitFor()
  for (const [name, path, height] of [
    ['entries', 'entries', 800],
    ['entry', 'dev/connections/project_analytics_warehouse', 760],
    ['overview', 'overview', 670],
  ]) {
    await tab.setViewportSize({ width: 1280, height })
    await tab.goto(new URL(`/ui/${path}`, link).href, { waitUntil: 'networkidle' })
    await tab.screenshot({ path: join(root, `docs/pictures/${name}.png`) })
  }
} finally {
  await browser.close()
  ui.kill()
  await once(ui, 'exit')
  execFileSync(process.execPath, [plenum, 'down', '--quiet'], options)
  rmSync(home, { recursive: true })
}
