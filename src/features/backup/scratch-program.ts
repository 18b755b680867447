/**
 * Chooses the server binary that opens a snapshot, and decides whether it may run without a sandbox. Nothing is
 * downloaded.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { run } from '../../base/system/run.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type Engine, readEngines } from '../../vault/index.ts'
import { explainMissingProgram, findProgram, serverTitle } from '../cluster/index.ts'
import { activeParts, serverOfSnapshot } from './model/snapshot-keys.ts'
import { ignoring } from '../../vault/errors.ts'

export interface ScratchProgram {
  readonly server: 'vault' | 'openbao'
  readonly path: string
  /**
   * Set when OpenBao has to open a snapshot from HashiCorp Vault. That can fail even if the backup is intact, so this
   * function builds an error that does not blame the backup.
   */
  readonly mismatch?: (failure: string) => CommandError
}

/** Finds a server binary, preferring the product that took the snapshot. @throws {CommandError} 'backup-no-program' */
export function chooseProgram(session: Session, backup: Backup, keys: readonly string[]): ScratchProgram {
  const env = session.env.all()
  const server = serverOfSnapshot(keys)
  const matching = findProgram(server, env)
  if (matching !== undefined) return { server, path: matching }
  const { reason, hint } = explainMissingProgram(server, env)
  const missing = (more = '') =>
    new CommandError('backup-no-program', `${backup.name} needs ${serverTitle(server)}, but ${reason}${more}`, { hint })
  // OpenBao can migrate Vault's storage, but Vault cannot open OpenBao's.
  const other = server === 'vault' ? findProgram('openbao', env) : undefined
  if (other === undefined) throw missing()
  warn(session.observer, `${reason}, so OpenBao is used to open this HashiCorp Vault snapshot`, hint)
  return {
    server: 'openbao',
    path: other,
    mismatch: (failure) => missing(`; OpenBao could not open the backup (${failure})`),
  }
}

/**
 * Checks that a snapshot is safe to open without a sandbox: nothing in it may change other systems. `obstacle` says why
 * no sandbox is available.
 * @throws {CommandError} 'backup-not-isolated'
 */
export async function requirePassive(
  session: Session,
  { name }: Backup,
  { keys, program, obstacle }: { keys: readonly string[]; program: string; obstacle: string },
): Promise<void> {
  const engines = await enginesOf(session)
  const parts = activeParts(keys, engines ?? new Map())
  const { stdout } = await run(program, ['version'], { env: { PATH: session.env.get('PATH') }, signal: session.signal })
  if (stdout.includes('+ent')) parts.push("Vault Enterprise's replication, secrets sync and automated snapshots")
  if (parts.length === 0) return
  const types =
    engines === undefined
      ? '. With read access to sys/mounts, Plenum can also recognise KV version 1 engines as harmless'
      : ''
  throw new CommandError(
    'backup-not-isolated',
    `cannot open backup ${name} safely: a temporary server would run ${visible(parts.join(', '))}, which may change live systems. The server cannot be isolated because ${obstacle}`,
    {
      hint: `to isolate the server, Plenum needs Linux, bubblewrap with user namespaces, and a Shamir, static or transit seal. Alternatively, restore into new nodes on an isolated network${types}`,
    },
  )
}

/** Returns the running Vault's secrets engines, or undefined if the token is not allowed to list them. */
export function enginesOf({ client, signal }: Session): Promise<Map<string, Engine> | undefined> {
  return readEngines(client, signal).catch(ignoring('vault-denied'))
}
