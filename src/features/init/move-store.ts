/**
 * Moves the embedded server's data (one store per environment) from `.plenum` to the folder specified by `store` in
 * plenum.yaml.
 *
 * Invariant: the old files are deleted only after a complete copy is on disk and in use, so a crash loses nothing.
 */
import { cpSync, existsSync, lstatSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { requireUnix } from '../../base/system/platform.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { flush } from '../../base/system/flush.ts'
import { makePrivateFolder } from '../../base/system/private-files.ts'
import { embeddedOf, type OpenHub, runOf, shown } from '../../core/runtime/open-hub.ts'
import { silent } from '../../core/runtime/observer.ts'
import { waitForOthersTurn } from '../../core/runtime/embedded/turn.ts'
import { twoStoresHint } from '../../core/runtime/embedded/missing-store.ts'
import { findRunning } from '../../core/runtime/embedded/running.ts'
import { claimStore, homesIn } from '../../core/runtime/store-location.ts'
import { plenum } from '../../base/findings/command-line.ts'

const SERVER_FILES =
  /^(?:stores\.json|vault(?:\..+)?|audit\.log.*|\.plenum-audit-reserve|server\.log|port|environments)$/
const RECORD = /^(?:(?:destinations|revocations|unfinished-restore)\.(.+)\.json|restoring-(.+))$/

/**
 * Moves the embedded server's data for all environments to the folder `to`. `name` is the value of the `store` key in
 * plenum.yaml.
 * @throws {CommandError}
 */
export async function moveStores(hub: OpenHub, name: string, to: string, dryRun = false): Promise<void> {
  requireUnix('the embedded server')
  const from = hub.run.path
  if (existsSync(to))
    throw new CommandError('store-unmoved', `cannot move the store in ${shown(from)}: ${to} already exists`, {
      hint: twoStoresHint(hub),
    })
  await requireStopped(hub)
  if (dryRun) return
  const embedded = new Set([hub.stores.first, ...embeddedOf(hub.hub)])
  const moved = readdirSync(from).filter((file) => {
    const [, environment = '', restoring = ''] = RECORD.exec(file) ?? []
    return SERVER_FILES.test(file) || embedded.has(environment) || embedded.has(restoring)
  })
  // The `removed` folder holds the backups made by `plenum remove`. Copy it instead of moving it, because other
  // environments also use it.
  const copied = [...moved, ...(existsSync(join(from, 'removed')) ? ['removed'] : [])]
  // Store names never start with a dot, so this temporary name cannot collide with a store.
  const draft = join(dirname(to), `.${name}.new`)
  claimStore(hub, name)
  rmSync(draft, { recursive: true, force: true })
  try {
    makePrivateFolder(draft)
    for (const file of copied) cpSync(join(from, file), join(draft, file), { recursive: true, dereference: true })
    flushTree(draft)
    await requireStopped(hub)
    renameSync(draft, to)
  } finally {
    rmSync(draft, { recursive: true, force: true })
  }
  flush(dirname(to), 'folder')
  for (const file of moved) rmSync(join(from, file), { recursive: true })
}

async function requireStopped(hub: OpenHub): Promise<void> {
  const others = homesIn(hub.run.path).slice(1)
  for (const environment of [hub.stores.first, ...others.map((home) => basename(home))]) {
    const run = runOf(hub, environment)
    await waitForOthersTurn({ ...hub, run }, { observer: silent })
    if ((await findRunning(run)) !== undefined)
      throw new CommandError(
        'store-unmoved',
        `cannot move the store while the server for environment ${environment} is running`,
        {
          hint: `stop it with ${plenum('down', environment)}, and run ${plenum('init')} again`,
        },
      )
  }
}

function flushTree(path: string): void {
  if (!lstatSync(path).isDirectory()) return flush(path, 'file')
  makePrivateFolder(path)
  for (const name of readdirSync(path)) flushTree(join(path, name))
  flush(path, 'folder')
}
