/** Finds and starts the locally installed Chromium for the web UI's tests, screenshots and benchmark. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export const NO_CHROMIUM = 'Chromium not found: add it to PATH or set PLENUM_TEST_CHROMIUM'

export function findChromium() {
  const folders = (process.env.PATH ?? '').split(delimiter)
  // The headless shell does not open a window for each test, which saves a third of the tests' CPU time.
  const usual = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome'].flatMap((name) =>
    folders.map((one) => join(one, name)),
  )
  return process.env.PLENUM_TEST_CHROMIUM ?? usual.find((path) => existsSync(path))
}

/** Starts Chromium with background network requests disabled. It can reach only this machine, and a test's own `container`. */
export async function startChromium(container = 'localhost') {
  const executablePath = findChromium()
  if (executablePath === undefined) throw new Error(NO_CHROMIUM)
  const { chromium } = await import('playwright-core')
  const off = ['gpu', 'quic', 'background-networking', 'component-update', 'sync'].map((name) => `--disable-${name}`)
  const hosts = `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost, EXCLUDE ${container}`
  return chromium.launch({ executablePath, args: [...off, hosts, '--no-first-run', '--font-render-hinting=none'] })
}
