/**
 * The marker file for an unfinished restore. Restoring a backup undoes all later revocations, so a restore is finished
 * only when Plenum has reapplied them.
 *
 * Plenum writes the marker before it replaces any data, and saves the current revocations in it. While the marker
 * exists, `plenum verify` fails and `plenum monitor` raises an alert.
 */
import { existsSync } from 'node:fs'
import * as z from 'zod'
import type { Problem } from '../../base/findings/failure.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { localPath, readLocal, removeLocal, writeLocal } from './local-files.ts'
import type { RevocationEvent } from './revocation-events.ts'
import { EVENTS } from './revocation-log.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UnfinishedRestore {
  /** The backup's name. */
  readonly name: string
  /** The restored entries, as `kind:id`. Undefined if everything is restored. */
  readonly entries?: readonly string[] | undefined
  /** True once the backup is known to have been restored into Vault. */
  readonly isInstalled: boolean
  readonly events: readonly RevocationEvent[]
  /**
   * The names to revoke after the restore. Plenum checks whether each revocation is actually in effect, instead of
   * trusting the restored revocation log.
   */
  readonly revoked: readonly string[]
  /**
   * Before replacing any data, a restore reads the current revocation log. This is the time of that read, in Unix ms,
   * or undefined if there was no log.
   */
  readonly replacedAt?: number | undefined
}

const STORED = z.object({
  version: z.literal(1),
  name: z.string(),
  entries: z.array(z.string()).optional(),
  isInstalled: z.boolean(),
  events: EVENTS,
  revoked: z.array(z.string()),
  replacedAt: z.number().optional(),
})

export const unfinishedRestore = (): Problem => ({
  code: 'restore-unfinished',
  message:
    'a restore has not finished: anything that was revoked, removed or retired after the backup was taken may work again',
  hint: `run the same ${plenum('backup restore')} command again`,
})

export function hasUnfinishedRestore(hub: OpenHub): boolean {
  return existsSync(localPath(hub, 'unfinished-restore'))
}

export function readUnfinishedRestore(hub: OpenHub): UnfinishedRestore | undefined {
  return readLocal(hub, 'unfinished-restore', STORED)
}

export function writeUnfinishedRestore(hub: OpenHub, restore: UnfinishedRestore): void {
  writeLocal(hub, 'unfinished-restore', restore)
}

export function removeUnfinishedRestore(hub: OpenHub): void {
  removeLocal(hub, 'unfinished-restore')
}
