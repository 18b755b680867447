/**
 * Prevents repeated logins with a bad secret ID from locking out the role.
 *
 * By default, Vault locks a role ID after five failed logins. The count resets after a successful login, or after 15
 * minutes without a failure. This module waits slightly longer, 16 minutes, before it retries rejected credentials. The
 * wait applies only to the same credentials on the same server.
 */
import { createHash } from 'node:crypto'
import { lstatSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VaultError } from './errors.ts'
import { type AppRoleCredentials, loginAppRole, type LoginResult, type LoginTransport } from './login.ts'
import { encodeFolder } from './path.ts'

const PAUSE_MS = 16 * 60_000

/**
 * Returns the folder in which to record rejected logins. The files must survive a restart of the service. systemd
 * clears a service's private /tmp on restart, so StateDirectory is used if it is set.
 */
export function refusalFolderOf(env: NodeJS.ProcessEnv): string {
  return env['STATE_DIRECTORY']?.split(':')[0] || env['TMPDIR'] || tmpdir()
}

export class LoginGuard {
  readonly #now: () => number
  readonly #folder: string | undefined
  /** The most recent rejected login. This field is used only if the rejection could not be recorded in a file. */
  #last: { readonly digest: string; readonly at: number; readonly error: VaultError } | undefined

  /**
   * If `folder` is set, each rejected login is recorded as an empty file in that folder. The file tells the same user's
   * other processes not to retry those credentials.
   */
  constructor(now: () => number, folder: string | undefined) {
    this.#now = now
    this.#folder = folder
  }

  async logIn(transport: LoginTransport, { mount, roleId, secretId }: AppRoleCredentials): Promise<LoginResult> {
    const { address } = transport
    const digest = createHash('sha256')
      .update(JSON.stringify([address, mount, roleId.reveal(), secretId.reveal()]))
      .digest('hex')
    if (this.#last?.digest === digest && this.#isRecent(this.#last.at)) throw this.#last.error
    const file = this.#folder === undefined ? undefined : join(this.#folder, `plenum-refused-${digest.slice(0, 32)}`)
    const refusedAt = file === undefined ? undefined : recordedAt(file)
    if (file !== undefined && refusedAt !== undefined && this.#isRecent(refusedAt))
      throw loginPausedError(address, mount, file, refusedAt)
    try {
      return await loginAppRole(transport, { mount, roleId, secretId })
    } catch (error) {
      // Only a 400 counts as a rejected login. A 403 means that the role is already locked out, and Vault does not
      // count it as another failure.
      if (error instanceof VaultError && error.code === 'vault-bad-request') {
        const at = this.#now()
        if (file === undefined || !record(file, at)) this.#last = { digest, at, error }
      }
      throw error
    }
  }

  /**
   * Checks whether a login was rejected too recently to retry. Compares the absolute time difference, so that setting
   * the clock back cannot block logins indefinitely.
   */
  #isRecent(at: number): boolean {
    return Math.abs(this.#now() - at) < PAUSE_MS
  }
}

/**
 * Returns when the rejected login was recorded. Ignores files owned by other users, because the folder may be shared.
 * Read errors are ignored too, so that they never block a login.
 */
function recordedAt(file: string): number | undefined {
  try {
    const found = lstatSync(file)
    return found.isFile() && found.uid === (process.geteuid?.() ?? found.uid) ? found.mtimeMs : undefined
  } catch {
    return undefined
  }
}

/** Records a rejected login. Returns false if the folder is not writable, as in a read-only container. */
function record(file: string, at: number): boolean {
  try {
    rmSync(file, { force: true })
    writeFileSync(file, '', { flag: 'wx', mode: 0o600 })
    utimesSync(file, new Date(at), new Date(at))
    return true
  } catch {
    return false
  }
}

function loginPausedError(address: string, mount: string, file: string, refusedAt: number): VaultError {
  const path = `auth/${encodeFolder(mount)}/login`
  const until = `${new Date(refusedAt + PAUSE_MS).toISOString().slice(11, 19)} UTC`
  const message = `POST ${path}: Vault rejected this role ID and secret ID. To avoid locking out the role, Plenum will not retry the login until ${until}. Install a new secret ID, or delete ${file} to retry now`
  return new VaultError('vault-bad-request', message, { method: 'POST', path, address }, { status: 400 })
}
