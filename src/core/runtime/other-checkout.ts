/** Relates a hub's local store to those of its other checkouts. */
import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { git } from '../../base/system/git.ts'
import { HUB_FILE, type OpenHub, reopenHub } from './open-hub.ts'
import { locateStores, createSeparateStore, describeUntrusted } from './store-location.ts'
import { type Observer, warn } from './observer.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Returns undefined if `folder` has no plenum.yaml. @throws {ProblemsError} */
export function openCheckout(open: OpenHub, folder: string): OpenHub | undefined {
  const file = resolve(folder, HUB_FILE)
  return existsSync(file) ? reopenHub({ ...open, hub: { ...open.hub, file } }, 'unchecked') : undefined
}

/** Whether that checkout may already use this hub's named store. Asking for its values is then consent to share it. */
export function hasSameStore(open: OpenHub, folder: string): boolean {
  const other = open.target.kind === 'embedded' ? openCheckout(open, folder) : undefined
  return other !== undefined && locateStores(other).folder === locateStores(open).named
}

/**
 * A checkout that brings its own values in `file` needs no access to the named store of another folder. Gives it a
 * separate store, and returns the hub with that.
 */
export function separateIfGiven(open: OpenHub, file: string | undefined, observer: Observer): OpenHub {
  const location = open.target.kind === 'embedded' && open.hub.store !== undefined ? locateStores(open) : undefined
  const isFile = file !== undefined && statSync(file, { throwIfNoEntry: false })?.isFile() === true
  if (location?.kind !== 'untrusted' || !isFile) return open
  const path = createSeparateStore(open)
  warn(
    observer,
    `${describeUntrusted(open, location.name)}, so this folder gets a separate store`,
    `to share that store instead, run ${plenum('down')}, delete ${path}, and run ${plenum('up --trust')}`,
  )
  return reopenHub(open, 'by-project')
}

/** Whether the hub is in a linked git worktree, and its local Vault is not the main checkout's. */
export function hasWorktreeStore(open: OpenHub): boolean {
  const { hub, target, env } = open
  const isShared = target.kind === 'embedded' && hub.store !== undefined && locateStores(open).kind === 'named'
  if (target.kind === 'remote' || isShared) return false
  const folder = git('rev-parse', ['--absolute-git-dir'], { cwd: hub.folder, env: env.all() }).stdout?.toString()
  return folder !== undefined && existsSync(resolve(folder.trimEnd(), 'commondir'))
}
