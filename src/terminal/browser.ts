/** Starts the person's browser: the program in BROWSER, else the one that the desktop opens pages with. No shell is involved. */
import { spawn } from 'node:child_process'

/** An opener ends at once. A program that still runs after this time is taken to be the browser itself. */
const TIMEOUT_MS = 2000

/** False if there is no browser, or it did not start. */
export async function openBrowser(address: string, processEnv: NodeJS.ProcessEnv): Promise<boolean> {
  const program = opener(processEnv)
  if (program === undefined) return false
  // The browser outlives this command, and has no use for its token.
  const env = { ...processEnv, VAULT_TOKEN: undefined }
  const child = spawn(program, [address], { stdio: 'ignore', detached: true, env })
  child.unref()
  return new Promise((resolve) => {
    child.once('error', () => resolve(false))
    child.once('exit', (status) => resolve(status === 0))
    setTimeout(resolve, TIMEOUT_MS, true).unref()
  })
}

function opener({ BROWSER = '', DISPLAY = '', WAYLAND_DISPLAY = '' }: NodeJS.ProcessEnv): string | undefined {
  if (BROWSER !== '') return BROWSER
  if (process.platform === 'darwin') return 'open'
  return DISPLAY + WAYLAND_DISPLAY === '' ? undefined : 'xdg-open'
}
