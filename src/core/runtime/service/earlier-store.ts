/**
 * Notices a store that this folder used before `vault: service`, so that an empty service never takes its place.
 * `plenum upgrade` moves its values, and leaves an empty marker file next to it.
 */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { realPath } from '../../../base/system/programs.ts'
import { forgetStore } from '../embedded/missing-store.ts'
import { hasOldWiring } from '../old-wiring.ts'
import type { OpenHub } from '../open-hub.ts'
import { hasStore } from '../store-location.ts'
import { findServiceStore } from './store.ts'

const MOVED = 'moved-to-service'

const digestOf = (path: string, length: number): string =>
  createHash('sha256').update(path).digest('hex').slice(0, length)

/** Returns the folder in which the old `compose` environment has its keys, unless the project was moved since. */
export function oldKeysFolder({ hub, config }: OpenHub): string {
  return join(config.path, 'clusters', `${hub.name}-${digestOf(hub.folder, 8)}`)
}

export const hasOldKeys = (folder: string): boolean => existsSync(join(folder, 'cluster.json'))

/** Several folders can share a named store, and each of them needs its own copy. */
function embeddedMarker({ hub, run }: OpenHub): string {
  return join(run.home, hub.store === undefined ? MOVED : `${MOVED}-${digestOf(realPath(hub.folder), 16)}`)
}

/** False once the store was moved, or the user started over. */
export function hasEarlierStore(hub: OpenHub): boolean {
  if (findServiceStore(hub)?.isReplacement === true) return false
  const keys = oldKeysFolder(hub)
  if (hasOldKeys(keys) && !existsSync(join(keys, MOVED))) return true
  return hasStore(hub.run.home) && !hasMoved(hub)
}

function hasMoved(hub: OpenHub): boolean {
  return [join(hub.run.home, MOVED), embeddedMarker(hub)].some((file) => existsSync(file))
}

/** A branch from before the upgrade would read outdated values, and write where nobody reads. @throws {CommandError} */
export function requireUnmovedStore(hub: OpenHub): void {
  if (hasOldWiring(hub) && hasMoved(hub))
    throw new CommandError(
      'upgrade-needed',
      `the values of ${hub.environment} have moved to the Vault service, but this branch still has the embedded server`,
      { hint: `merge the commit that upgraded the project, or run ${plenum('upgrade', hub.environment)}` },
    )
}

/** @throws {CommandError} */
export function requireNoEarlierStore(hub: OpenHub): void {
  if (hub.isUpgrading === true || !existsSync(hub.hub.file) || !hasEarlierStore(hub)) return
  const { environment } = hub
  throw new CommandError('upgrade-needed', `your values for ${environment} have not moved to the Vault service yet`, {
    hint: `run ${plenum('upgrade', environment)}`,
  })
}

/** Marks this folder's earlier stores as outdated, or as another hub's. Deletes nothing. @throws {CommandError} */
export function dismissEarlierStores(hub: OpenHub): void {
  if (hasStore(hub.run.home)) writePrivateFile(embeddedMarker(hub), '')
  if (hasOldKeys(oldKeysFolder(hub))) writePrivateFile(join(oldKeysFolder(hub), MOVED), '')
  forgetStore(hub)
}
