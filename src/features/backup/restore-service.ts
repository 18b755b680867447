/**
 * Restores the store of the compose service. The new store is built next to the old one, and replaces it only once it
 * serves the backup. The service stays stopped until the later revocations have been reapplied.
 */
import { existsSync, readdirSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { writeUnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import type { Session } from '../../core/entries/find.ts'
import { machineTokens } from '../../core/runtime/connect.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { rebuildService } from '../../core/runtime/service/create.ts'
import { newSealKey } from '../../core/runtime/service/login.ts'
import { findServiceLoss, requireOwnStore } from '../../core/runtime/service/problems.ts'
import { startService } from '../../core/runtime/service/start.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { readEngines, readMounts, restoreSnapshot } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { readContent, writeContent } from '../upgrade/index.ts'
import { warnOfActiveEngines } from './active-engines.ts'
import { planRestore, readOnlySession, requireOverwrite } from './begin-restore.ts'
import { readDeclared, warnIfIncomplete } from './declared.ts'
import type { Fetched } from './find.ts'
import { serveInstalled, singleNode } from './install.ts'
import type { Replaced, RestoreRun } from './restore-options.ts'
import { withScratchService } from './scratch-service.ts'
import { storeKeyOf, withScratchStore } from './scratch-store.ts'
import { serviceKeyOf } from './service-key.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** A backup that a temporary server has opened. */
interface Opened {
  readonly step: string
  readonly notes: readonly string[]
  readonly sealKey: Sensitive<string>
  /** Writes the backup to an empty store that has `sealKey`. */
  readonly fill: (draft: Session) => Promise<void>
}

export async function isInitialised(hub: OpenHub): Promise<boolean> {
  return findServiceStore(hub) !== undefined && findServiceLoss(hub) === undefined
}

export async function restoreInto(hub: OpenHub, fetched: Fetched, options: RestoreRun): Promise<Replaced> {
  const { backup } = fetched
  const { name } = backup
  const { observer, signal } = options
  if (backup.server === 'raft' && backup.keyDigest === undefined)
    throw new CommandError(
      'backup-foreign',
      `${name} is a backup of a cluster, but environment ${hub.environment} uses the OpenBao service`,
      {
        hint: 'pass --entry ID to restore one entry, or restore the backup to a cluster and copy the entries with `plenum promote`',
      },
    )
  requireOwnStore(hub)
  const { raft = '' } = findServiceStore(hub) ?? {}
  const hasData = existsSync(raft) && readdirSync(raft).length > 0
  if (hasData) requireOverwrite(hub, name, options)
  const { step, notes, sealKey, fill } = await (backup.server === 'raft' ? openOwn : openEmbedded)(
    hub,
    fetched,
    options,
  )
  const aside = `${raft}.replaced-${Date.now()}`
  const moved = hasData ? [`stop the service, and move the current store to ${shown(aside)}`] : []
  if (!(await options.approve([...moved, step], 'the OpenBao service'))) return { outcome: 'declined', name, notes: [] }
  const withReplaced = (await isInitialised(hub)) ? readOnlySession(hub, options) : undefined
  const { restore, digests } = await planRestore(hub, backup, options, withReplaced)
  await rebuildService(
    hub,
    { observer, signal, sealKey, aside: hasData ? aside : undefined },
    async (endpoint, client) => {
      await fill({ ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount })
      writeUnfinishedRestore(hub, restore)
    },
  )
  writeUnfinishedRestore(hub, { ...restore, isInstalled: true })
  const next = `credentials that are not in the backup no longer work; run ${plenum('up', hub.environment)} to replace them, then restart Airflow's containers`
  return { outcome: 'restored', name, before: hasData ? aside : undefined, digests, notes: [...notes, next] }
}

/** Starts the service, which a running Airflow needs. The restore has succeeded even if this fails. */
export async function serveRestored(hub: OpenHub, { observer, signal }: OperationOptions): Promise<void> {
  try {
    await startService(hub, { observer, signal })
  } catch (error) {
    if (!(error instanceof CommandError)) throw error
    warn(observer, error.message, error.hint, error.code)
  }
}

async function openOwn(hub: OpenHub, fetched: Fetched, options: RestoreRun): Promise<Opened> {
  const { backup, snapshot } = fetched
  const { observer, signal } = options
  const sealKey = serviceKeyOf(hub, fetched, options)
  const notes = await withScratchService({ ...hub, observer, signal }, fetched, options, async (client) => {
    warnIfIncomplete(observer, backup.name, await readDeclared(hub, client, options))
    return warnOfActiveEngines(fetched, await readEngines(client, signal), options)
  })
  const fill = async (draft: Session): Promise<void> => {
    await restoreSnapshot(draft.client, snapshot, false)
    await serveInstalled(singleNode(draft, draft.endpoint), backup, [])
    await withClient(openClient(draft.endpoint, machineTokens(sealKey)), readMounts)
  }
  return { step: `restore everything from ${backup.name}`, notes, sealKey, fill }
}

/** OpenBao cannot load the embedded server's snapshot, so its content is copied as when a project moves over. */
async function openEmbedded(hub: OpenHub, fetched: Fetched, options: RestoreRun): Promise<Opened> {
  const { name } = fetched.backup
  const { observer, signal } = options
  storeKeyOf(hub, fetched, options).fill(0)
  const content = await withScratchStore(hub, fetched, options, async (client) => {
    warnIfIncomplete(observer, name, await readDeclared(hub, client, options))
    return readContent(hub, client, signal)
  })
  if (content === undefined) throw new CommandError('backup-lacks-entry', `backup ${name} has no entries`)
  warn(
    observer,
    `${name} is a backup of the embedded store, so people, credentials, deleted versions, and mounts or policies that you added yourself are not restored`,
  )
  return {
    step: `restore all entries and their history from ${name}`,
    notes: [],
    sealKey: newSealKey(),
    fill: async (draft) => void (await writeContent(draft, content, 'old')),
  }
}
