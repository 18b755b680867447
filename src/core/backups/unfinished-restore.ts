/**
 * The marker of a restore that has begun and has not yet shut out what was revoked since its backup. It is written before
 * anything is replaced, and keeps what the replaced store knew. While it exists, `verify` fails and the monitor alerts.
 */
import { existsSync } from 'node:fs'
import { z } from 'zod'
import type { Problem } from '../../base/findings/failure.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { localPath, readLocal, removeLocal, writeLocal } from './local-files.ts'
import type { RevocationEvent } from './revocation-events.ts'
import { EVENTS } from './revocation-log.ts'

export interface UnfinishedRestore {
  /** The backup's name. */
  readonly name: string
  /** The restored entries, as `kind:id`. Undefined if everything is restored. */
  readonly entries?: readonly string[] | undefined
  /** Whether Vault is known to hold the backup. */
  readonly isInstalled: boolean
  readonly events: readonly RevocationEvent[]
  /** To be revoked unless they are, whatever the store's own log says. */
  readonly revoked: readonly string[]
  /** When the replaced store's log was read, in Unix ms. Undefined if there was none to read. */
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

export const UNFINISHED_RESTORE: Problem = {
  code: 'restore-unfinished',
  message: 'a restore is not finished: what was revoked, removed or retired after its backup may work again',
  hint: 'run the same `plenum backup restore` again',
}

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
