/** What opens a backup: a recipient's private key for its file, and the server's seal or shares for the snapshot in it. */
import { join } from 'node:path'
import type { Identities } from '../../base/encryption/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { openKeyFiles } from '../cluster/index.ts'
import { clusterPath } from '../../core/cluster/folder.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Backup } from '../../core/backups/stored.ts'

export interface BackupKeys {
  readonly identities?: Identities | undefined
  /** Default: those in the cluster's folder that the identities open. A person is asked for the rest. */
  readonly shares?: readonly Sensitive<string>[] | undefined
  /** The folder that `plenum cluster config` wrote. Default: `cluster/<environment>` of the hub. */
  readonly dir?: string | undefined
  /** A file with the server's `seal` block, or the key file of Plenum's own server. */
  readonly seal?: string | undefined
  readonly observer: Observer
}

/** Exactly as many different shares as the backup needs. @throws 'backup-locked' if there are fewer */
export async function sharesOf(hub: OpenHub, { name, seal }: Backup, keys: BackupKeys): Promise<Sensitive<string>[]> {
  const shares = new Map((keys.shares ?? (await sharesInFolder(hub, keys))).map((one) => [one.reveal(), one]))
  const { person } = keys.observer
  while (shares.size < seal.threshold) {
    const typed = await person?.askSecret(`Share ${shares.size + 1} of ${seal.threshold} (nothing to stop)`)
    const share = typed?.map((text) => text.trim())
    if (share === undefined || share.reveal() === '') {
      const kind = seal.type === 'shamir' ? 'unseal' : 'recovery'
      throw new BackupError(
        'backup-locked',
        `${name} needs ${seal.threshold} of its ${kind} shares, and this run has ${shares.size}`,
      )
    }
    shares.set(share.reveal(), share)
  }
  return [...shares.values()].slice(0, seal.threshold)
}

async function sharesInFolder(
  { hub, environment }: OpenHub,
  { identities, dir }: BackupKeys,
): Promise<Sensitive<string>[]> {
  if (identities === undefined || identities.files.length === 0) return []
  try {
    return await openKeyFiles(join(clusterPath({ hub: hub.file, environment, dir }), 'keys'), 'share', identities)
  } catch (error) {
    if (error instanceof CommandError && error.code === 'cluster-keys-closed') return []
    throw error
  }
}

export function wrongShares({ name }: Backup): BackupError {
  return new BackupError('backup-locked', `these shares do not open ${name}`)
}

/** Whether this run lacks keys, a program or isolation, which says nothing against the backup. */
export function isUntestable(error: unknown): error is BackupError | CommandError {
  const codes = ['backup-locked', 'backup-no-program', 'backup-not-isolated']
  return (error instanceof BackupError || error instanceof CommandError) && codes.includes(error.code)
}
