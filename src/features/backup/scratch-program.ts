/** Decides which program opens a snapshot, and whether it may do so without a sandbox. Nothing is downloaded. */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { run } from '../../base/system/run.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type Engine, readEngines, VaultError } from '../../vault/index.ts'
import { explainMissingProgram, findProgram, serverTitle } from '../cluster/index.ts'
import { activeParts, serverOfSnapshot } from './model/snapshot-keys.ts'

export interface ScratchProgram {
  readonly server: 'vault' | 'openbao'
  readonly path: string
  /** Set if another server took the snapshot. This program's failure to open it then says nothing about the backup. */
  readonly mismatch?: (failure: string) => CommandError
}

/** Prefers the server that took the snapshot. @throws {CommandError} 'backup-no-program' */
export async function chooseProgram(
  session: Session,
  backup: Backup,
  keys: readonly string[],
): Promise<ScratchProgram> {
  const env = session.env.all()
  const server = serverOfSnapshot(keys)
  const matching = await findProgram(server, env)
  if (matching !== undefined) return { server, path: matching }
  const { reason, hint } = explainMissingProgram(server, env)
  const missing = (more = '') =>
    new CommandError('backup-no-program', `${backup.name} needs ${serverTitle(server)}, and ${reason}${more}`, { hint })
  // OpenBao migrates Vault's storage. Nothing migrates it back.
  const other = server === 'vault' ? await findProgram('openbao', env) : undefined
  if (other === undefined) throw missing()
  warn(session.observer, `${reason}, so OpenBao opens this snapshot of HashiCorp Vault`, hint)
  return { server: 'openbao', path: other, mismatch: (failure) => missing(`; OpenBao did not open it (${failure})`) }
}

/** `obstacle` says why there is no sandbox. @throws {CommandError} 'backup-not-isolated' */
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
  const types = engines === undefined ? '; read access to sys/mounts lets Plenum recognise KV version 1' : ''
  throw new CommandError(
    'backup-not-isolated',
    `${name} was not opened: a scratch server would run ${visible(parts.join(', '))}, which may change live systems, and it cannot be isolated because ${obstacle}`,
    {
      hint: `isolation needs Linux, bubblewrap with user namespaces, and a Shamir, static or transit seal; otherwise restore into new nodes on a closed network${types}`,
    },
  )
}

/** Undefined if this login may not list them. */
export async function enginesOf({ client, signal }: Session): Promise<Map<string, Engine> | undefined> {
  try {
    return await readEngines(client, signal)
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-denied') return undefined
    throw error
  }
}
