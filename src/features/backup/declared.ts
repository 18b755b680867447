/**
 * Checks whether a backup contains the entries that plenum.yaml declares. A restore test does not notice missing
 * entries: even a backup of an empty store passes it.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { reasonOf } from '../../core/backups/errors.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { isLive } from '../../core/entries/entry.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { readSecretVersions, type VaultClient, VaultError } from '../../vault/index.ts'
import { ignoring } from '../../vault/errors.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Declared extends NonNullable<Backup['declared']> {
  /**
   * The IDs of the missing entries. They are left out of the backup's description file, because that file is not
   * encrypted. Only their count is saved.
   */
  readonly ids?: readonly string[]
}

/**
 * Counts the declared entries and lists those missing from Vault. If Vault returns an error, warns and returns
 * undefined, so that the backup can continue.
 */
export async function readDeclared(
  { hub }: OpenHub,
  client: VaultClient,
  { observer, signal }: OperationOptions,
): Promise<Declared | undefined> {
  try {
    const missing = await mapBounded(hub.entries, client.pace, async ({ id, path }) =>
      (await hasValue(client, hub.vault.mount, path, signal)) ? [] : id,
    )
    const ids = missing.flat()
    return { total: hub.entries.length, missing: ids.length, ids }
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    warn(observer, `could not check whether the backup contains the declared entries: ${reasonOf(error)}`)
    return undefined
  }
}

async function hasValue(client: VaultClient, mount: string, path: string, signal: AbortSignal): Promise<boolean> {
  // A new store has no mount yet.
  return isLive(await readSecretVersions(client, mount, path, signal).catch(ignoring('vault-not-found')))
}

export function warnIfIncomplete(observer: Observer, name: string, declared: Declared | undefined): void {
  if (declared === undefined || declared.missing === 0) return
  const { total, missing, ids } = declared
  observer.tell({
    kind: 'warning',
    code: 'backup-incomplete',
    text: `${name} is missing ${missing} of ${total} declared entries${ids === undefined ? '' : `: ${abridged(ids, 8)}`}`,
    hint: `run ${plenum('backup list')} to look for a backup with the missing entries, or ${plenum('status')} to see how to add them`,
    isUrgent: true,
  })
}
