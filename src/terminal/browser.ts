/**
 * Opens the user's browser: the program named by the `BROWSER` environment variable, or else the desktop's default. No
 * shell is used.
 */
import { spawn } from 'node:child_process'

/**
 * A launcher such as `xdg-open` exits immediately. A program that is still running after this time is assumed to be the
 * browser itself.
 */
const TIMEOUT_MS = 2000

/** Opens `address` in the browser. Returns false if there is no browser or it failed to start. */
export async function openBrowser(address: string, processEnv: NodeJS.ProcessEnv): Promise<boolean> {
  const program = opener(processEnv)
  if (program === undefined) return false
  // Remove the Vault token from the browser's environment. The browser does not need it, and keeps running after this
  // command exits.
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
