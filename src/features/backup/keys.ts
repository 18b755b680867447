/**
 * The keys needed to open a backup. A recipient's private key decrypts the file. The server's seal or key shares then
 * unlock the snapshot inside. A backup of a Vault on this machine includes that key, encrypted for the same recipients.
 */
import type { Identities } from '../../base/encryption/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { distinctShares, openShareSets } from '../cluster/index.ts'
import { keyFolderOf } from '../../core/cluster/key-folder.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { isOpenedBy } from '../../core/backups/snapshot-seal.ts'

export interface BackupKeys {
  readonly identities?: Identities | undefined
  /**
   * The key shares. By default, Plenum decrypts the shares in the cluster's folder with `identities`, and prompts for
   * any that are still needed.
   */
  readonly shares?: readonly Sensitive<string>[] | undefined
  /** The folder that `plenum cluster config` wrote. Default: `cluster/<environment>` in the hub's folder. */
  readonly dir?: string | undefined
  /** A file with the server's `seal` block, or the key file of the embedded server. */
  readonly seal?: string | undefined
  readonly observer: Observer
}

/** Returns exactly as many distinct key shares as the backup needs. @throws 'backup-locked' if they are too few or wrong */
export async function sharesOf(
  hub: OpenHub,
  { backup, snapshot }: { readonly backup: Backup; readonly snapshot: Buffer },
  keys: BackupKeys,
): Promise<Sensitive<string>[]> {
  const { identities, shares, dir } = keys
  const { threshold } = backup.seal
  const isFromFolder = shares === undefined && identities !== undefined && identities.files.length > 0
  const sets = isFromFolder ? await openShareSets(keyFolderOf(hub, dir), identities) : [distinctShares(shares ?? [])]
  const fits = async (set: Sensitive<string>[]) => (await isOpenedBy(backup, snapshot, set)) !== false
  for (const set of sets.map((one) => one.slice(0, threshold)))
    if (set.length === threshold && (await fits(set))) return set
  const completed = await completeShares(backup, sets[0] ?? [], keys)
  if (await fits(completed)) return completed
  throw wrongShares(backup)
}

async function completeShares({ name, seal }: Backup, known: readonly Sensitive<string>[], keys: BackupKeys) {
  const shares = new Map(known.map((one) => [one.reveal(), one]))
  const { person } = keys.observer
  while (shares.size < seal.threshold) {
    const typed = await person?.askSecret(`Share ${shares.size + 1} of ${seal.threshold} (leave empty to cancel)`)
    const share = typed?.map((text) => text.trim())
    if (share === undefined || share.reveal() === '') {
      const kind = seal.type === 'shamir' ? 'unseal' : 'recovery'
      throw new BackupError(
        'backup-locked',
        `${name} needs ${seal.threshold} of its ${kind} shares, but got ${shares.size}`,
      )
    }
    shares.set(share.reveal(), share)
  }
  return [...shares.values()].slice(0, seal.threshold)
}

export function wrongShares({ name }: Backup): BackupError {
  return new BackupError(
    'backup-locked',
    `these key shares do not unlock ${name}: they are from before or after a rekey, or from another server`,
  )
}

/**
 * Returns true if a restore test could not run, because keys, a server binary or network isolation were unavailable.
 * The backup itself may be fine.
 */
export function isUntestable(error: unknown): error is BackupError | CommandError {
  const codes = [
    'backup-locked',
    'backup-no-program',
    'backup-not-isolated',
    'service-unavailable',
    'key-file-missing',
    'key-file-wrong-store',
  ]
  return (error instanceof BackupError || error instanceof CommandError) && codes.includes(error.code)
}
