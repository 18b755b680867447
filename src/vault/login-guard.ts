/**
 * Keeps a refused secret ID from locking its role. By default Vault locks a role ID after five failed logins, and forgets
 * them only after a successful one or 15 minutes without a failure. So refused credentials are held back for longer than
 * that. Other credentials, and the same ones for another server, are sent at once.
 */
import { createHash } from 'node:crypto'
import { lstatSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VaultError } from './errors.ts'
import { type AppRoleCredentials, loginAppRole, type LoginResult, type LoginTransport } from './login.ts'
import { encodeFolder } from './path.ts'

const PAUSE_MS = 16 * 60_000

/** A folder for `refusalFolder` that survives a restart. systemd empties a private /tmp, but not a StateDirectory. */
export function refusalFolderOf(env: NodeJS.ProcessEnv): string {
  return env['STATE_DIRECTORY']?.split(':')[0] || env['TMPDIR'] || tmpdir()
}

export class LoginGuard {
  readonly #now: () => number
  readonly #folder: string | undefined
  /** The last refusal, unless a file records it. */
  #last: { readonly digest: string; readonly at: number; readonly error: VaultError } | undefined

  /** With a `folder`, a refusal is recorded as an empty file there, which this user's other processes obey too. */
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
      throw heldBack(address, mount, file, refusedAt)
    try {
      return await loginAppRole(transport, { mount, roleId, secretId })
    } catch (error) {
      // A role that is locked already gets a 403, which Vault does not count.
      if (error instanceof VaultError && error.code === 'vault-bad-request') {
        const at = this.#now()
        if (file === undefined || !record(file, at)) this.#last = { digest, at, error }
      }
      throw error
    }
  }

  /** A clock that is set back must not hold credentials back indefinitely. */
  #isRecent(at: number): boolean {
    return Math.abs(this.#now() - at) < PAUSE_MS
  }
}

/** The folder may be shared, so another user's file does not count. Nor does a folder that cannot be read stop a login. */
function recordedAt(file: string): number | undefined {
  try {
    const found = lstatSync(file)
    return found.isFile() && found.uid === (process.geteuid?.() ?? found.uid) ? found.mtimeMs : undefined
  } catch {
    return undefined
  }
}

/** False if the folder cannot be written, as in a read-only container. */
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

function heldBack(address: string, mount: string, file: string, refusedAt: number): VaultError {
  const path = `auth/${encodeFolder(mount)}/login`
  const until = `${new Date(refusedAt + PAUSE_MS).toISOString().slice(11, 19)} UTC`
  const message = `POST ${path}: Vault refused this role ID and secret ID. To avoid locking the role, they are not sent again before ${until}. Install a new secret ID, or delete ${file} to retry now`
  return new VaultError('vault-bad-request', message, { method: 'POST', path, address }, { status: 400 })
}
