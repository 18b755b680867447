/**
 * Restores the embedded store of `plenum up`. Builds the new store next to the old one, and checks that the key
 * unseals the backup. Only then are the two stores swapped. The old store is renamed, not deleted.
 */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { sensitive } from '../../base/sensitive/index.ts'
import { startServer, writeKeyFile } from '../../server/index.ts'
import { readMounts, restoreSnapshot, staticToken, VaultClient } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { prepareHome, requireStoreConsent } from '../../core/runtime/store-location.ts'
import { addressAt, readPort, rememberPort } from '../../core/runtime/embedded/ports.ts'
import { findRunning } from '../../core/runtime/embedded/running.ts'
import { ensureStoresFile } from '../../core/runtime/stores.ts'
import { prepareStart, waitForOthersTurn } from '../../core/runtime/embedded/turn.ts'
import { writeUnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { beginRestore, readOnlySession, requireOverwrite } from './begin-restore.ts'
import { readDeclared, warnIfIncomplete } from './declared.ts'
import type { Fetched } from './find.ts'
import type { Replaced, RestoreRun } from './restore-options.ts'
import { storeKeyOf, withScratchStore } from './scratch-store.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function isInitialised({ run }: OpenHub): Promise<boolean> {
  return existsSync(run.vault)
}

export async function restoreInto(hub: OpenHub, fetched: Fetched, options: RestoreRun): Promise<Replaced> {
  const { backup, snapshot } = fetched
  const { run } = hub
  if (backup.server !== 'plenum')
    throw new BackupError(
      'backup-foreign',
      `${backup.name} is a backup of ${backup.keyDigest === undefined ? 'a cluster' : 'the OpenBao service'}, but environment ${hub.environment} uses the embedded server`,
    )
  requireStoreConsent(hub)
  await requireStopped(hub)
  const aside = existsSync(run.vault) ? `${run.vault}.before-${Date.now()}` : undefined
  if (aside !== undefined) requireOverwrite(hub, backup.name, options)
  const keyFile = hub.config.unsealKey(backup.origin)
  storeKeyOf(hub, fetched, options).fill(0)
  const declared = await withScratchStore(hub, fetched, options, async (client) => {
    await readMounts(client)
    return readDeclared(hub, client, options)
  })
  warnIfIncomplete(options.observer, backup.name, declared)
  const moved = aside === undefined ? [] : [`move the current store to ${shown(aside)}`]
  const copied = options.isDryRun && !existsSync(keyFile) ? [`copy the unseal key to ${shown(keyFile)}`] : []
  if (!(await options.approve([...copied, ...moved, `restore everything from ${backup.name}`], shown(run.vault))))
    return { outcome: 'declined', name: backup.name, notes: [] }
  const key = storeKeyOf(hub, fetched, options)
  writeKeyFile(keyFile, key, backup.origin)
  key.fill(0)
  prepareHome(hub)
  ensureStoresFile(run.data, hub.stores)
  const draft = `${run.vault}.new`
  await build(draft, snapshot)
  const withReplaced = aside === undefined ? undefined : readOnlySession(hub, options)
  const { restore, digests } = await beginRestore(hub, backup, options, withReplaced)
  await waitForOthersTurn(hub, options)
  await requireStopped(hub)
  const port = readPort(run) ?? backup.port
  if (port !== undefined) rememberPort(run, addressAt(port))
  if (aside !== undefined) renameSync(run.vault, aside)
  renameSync(draft, run.vault)
  writeUnfinishedRestore(hub, { ...restore, isInstalled: true })
  await prepareStart(hub, options)
  return {
    outcome: 'restored',
    name: backup.name,
    before: aside && join(run.home, basename(aside)),
    digests,
    notes: [
      port === undefined
        ? `run ${plenum('up', hub.environment)} to serve the restored store; the backup does not record the server's port, so add --port to keep using the same port`
        : `run ${plenum('up', hub.environment)} to serve the restored store at ${addressAt(port)} and write Airflow's settings`,
      `credentials that are not in the backup no longer work; run ${plenum('up', hub.environment)} or ${plenum('credentials renew', hub.environment)} to replace them`,
      `if your airflow.cfg is git-ignored and had to be recreated, it lacks the Vault settings from ${plenum('adopt')}: run ${plenum('adopt --yes')} to add them again`,
    ],
  }
}

async function requireStopped(hub: OpenHub): Promise<void> {
  if ((await findRunning(hub.run)) === undefined) return
  throw new CommandError('backup-target-in-use', `the embedded server of environment ${hub.environment} is running`, {
    hint: `stop it with ${plenum('down', hub.environment)}, or pass --entry ID to restore one entry while it runs`,
  })
}

async function build(folder: string, snapshot: Buffer): Promise<void> {
  rmSync(folder, { recursive: true, force: true })
  let token = ''
  const server = await startServer({
    storage: { kind: 'lmdb', folder },
    port: 0,
    async beforeListen(core) {
      const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
      for (const key of keys) await core.unsealWithKey(key)
      token = rootToken
    },
  })
  const client = new VaultClient({ address: server.address, tokens: staticToken(sensitive(token)) })
  try {
    await restoreSnapshot(client, snapshot, true)
  } finally {
    await client.close()
    await server.close()
  }
}
