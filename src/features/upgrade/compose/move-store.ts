/**
 * Moves the data of an old store to the Vault service.
 *
 * Invariant: the old store is never deleted, and counts as moved only after everything was read back from the service.
 * Every step can be repeated.
 */
import { plenum } from '../../../base/findings/command-line.ts'
import { plural } from '../../../base/text/plural.ts'
import { carryBackupRecords } from '../../../core/backups/carry-records.ts'
import { type OperationOptions, silent, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { requireDocker } from '../../../core/runtime/service/docker.ts'
import { dismissEarlierStores, hasEarlierStore } from '../../../core/runtime/service/earlier-store.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { bringDown } from '../../lifecycle/index.ts'
import type { Migration } from '../migration.ts'
import { type Winner, writeContent } from './content.ts'
import { stopOldService } from './old-service.ts'
import { asEmbedded, namesAt, type OldStore, readOldStore } from './old-store.ts'

/** For a teammate who has pulled the upgraded files. A value that the service already has is the newer one. */
export const moveOwnStore: Migration = async (context) => {
  const hub = openHub({ ...context.options, isUpgrading: true }, silent, 'unchecked')
  if (hub.target.kind !== 'service' || !hasEarlierStore(hub)) return undefined
  await requireDocker(hub.env.all(), { folder: hub.hub.folder, pull: false, signal: context.signal })
  const old = await readOldStore(hub, context)
  return {
    changes: [old === undefined ? 'stop using the old store, which has no values' : announceMove(old, context)],
    async run() {
      await moveStore(hub, 'service', context)
      return [`Run ${plenum('up', hub.environment)}, and then \`docker compose up -d --remove-orphans\`.`]
    },
  }
}

/** Warns of what does not move, and returns the line for the plan. */
export function announceMove({ entries, where, warnings }: OldStore, { observer }: OperationOptions): string {
  for (const text of warnings) warn(observer, text)
  return `copy ${plural(entries.length, 'entry', 'entries')} with all versions from ${where} to the Vault service, then stop the old server and keep its store. A running Airflow gets no secrets until the next steps are done`
}

/** Reads the old store again, because it may have changed since the plan. @throws {CommandError | VaultError} */
export async function moveStore(hub: OpenHub, wins: Winner, options: OperationOptions): Promise<void> {
  const { observer, signal } = options
  const old = await readOldStore(hub, options)
  if (old !== undefined) {
    if (old.service === undefined) carryBackupRecords(asEmbedded(hub), hub)
    const kept = await withVault({
      hub,
      env: {},
      observer,
      signal,
      work: (endpoint, client) => writeContent({ ...hub, endpoint, client, observer, signal }, old, wins),
    })
    if (kept.length > 0)
      warn(
        observer,
        `kept the service's own value of ${namesAt(hub, kept).join(', ')}`,
        `the old value is still in ${old.where}`,
      )
    if (old.service !== undefined) await stopOldService(hub, old.service)
  }
  await bringDown({ hub: hub.hub.file, environment: hub.environment, processEnv: hub.env.all() })
  dismissEarlierStores(hub)
}
