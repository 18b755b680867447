/**
 * Restores a whole backup into the nodes of an environment.
 *
 * Invariant: nodes that were initialised before this restore are overwritten only if three conditions hold:
 * - `replace` is set.
 * - A scratch server has opened the backup.
 * - The nodes' current data has been backed up.
 */
import { type InitialKeys, sealStatus, staticToken } from '../../vault/index.ts'
import { awaitVoters, submitShares, putIntoService } from '../cluster/index.ts'
import { findCluster, type FoundCluster, readNodeStates, openNode, problemsOfNodes } from '../../core/cluster/nodes.ts'
import { CommandError, throwIfProblems } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { writeUnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import { warnOfActiveEngines } from './active-engines.ts'
import { beginRestore } from './begin-restore.ts'
import { type Fetched, listDescribed, placeOf } from './find.ts'
import { dropFirstKeys, saveFirstKeys, readFirstKeys } from './first-keys.ts'
import { initialiseFor, install, isWrongShares, serveInstalled } from './install.ts'
import { sharesOf } from './keys.ts'
import type { Replaced, RestoreBackupOptions, RestoreRun } from './restore-options.ts'
import { enginesOf } from './scratch-program.ts'
import { withScratch } from './scratch.ts'
import { recipientsOf, save } from './take.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { connect, tokensFor } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { sealKeyIdOf } from '../../core/backups/archive.ts'
import { sealKeyFile } from '../../core/cluster/description.ts'
import { describeNeighbours } from '../../hub/index.ts'
import { checkVault } from '../../core/runtime/with-vault.ts'
import { plenum } from '../../base/findings/command-line.ts'

const OLD_CREDENTIALS = 'key shares, passwords and credentials are now as they were when the backup was taken'
const resumedRestoreNote = (): string =>
  `this run resumed an interrupted restore: if ${plenum('cluster status')} shows a node that does not catch up, restart all nodes`

export async function isInitialised(hub: OpenHub, options: RestoreBackupOptions): Promise<boolean> {
  return (await readNodeStates(await findCluster(hub, options))).some(({ state }) => state !== 'uninitialised')
}

export async function restoreInto(hub: OpenHub, fetched: Fetched, given: RestoreRun): Promise<Replaced> {
  const { backup, snapshot } = fetched
  const { name } = backup
  const cluster = await findCluster(hub, given)
  const isEmpty = await requireCompatibleNodes(cluster, fetched)
  if (isEmpty) await requireSealKeyId(cluster, fetched)
  const begun = isEmpty || given.replace === true ? undefined : readFirstKeys(hub, snapshot)
  const isInUse = !isEmpty && begun === undefined
  if (isInUse && given.replace !== true)
    throw new CommandError(
      'backup-target-in-use',
      `${cluster.endpoint.address} is already initialised; nothing was changed`,
      {
        hint: 'pass --overwrite and --recipient to back up this Vault and then replace its data, or pass --entry ID to restore one entry',
      },
    )
  guardNeighbours(hub, isInUse, given)
  const options = backup.seal.type === 'shamir' ? { ...given, shares: await sharesOf(hub, fetched, given) } : given
  if (isInUse) return replace(cluster, fetched, options)
  const notes = [OLD_CREDENTIALS, ...(await warnOfActiveEngines(fetched, undefined, options))]
  if (!(await options.approve([`restore everything from ${name} into the empty Vault`], cluster.endpoint.address)))
    return { outcome: 'declined', name, notes: [] }
  const { restore } = await beginRestore(hub, backup, options)
  const first = begun ?? (await initialiseFor(cluster, backup))
  saveFirstKeys(hub, snapshot, first)
  try {
    const tokens = staticToken(first.rootToken)
    const restored = await nodesWithSnapshot(cluster, fetched, first)
    if (restored === 'nobody' && cluster.addresses.length > 1) await awaitVoters(cluster, tokens)
    if (restored !== 'most') await install(cluster, fetched, tokens)
    await serveInstalled(cluster, backup, options.shares ?? [])
  } catch (error) {
    warn(
      options.observer,
      'the restore is not finished',
      'run the restore again; to use a different seal key, first clear the storage of the nodes',
    )
    throw error
  }
  writeUnfinishedRestore(hub, { ...restore, isInstalled: true })
  dropFirstKeys(hub)
  return { outcome: 'restored', name, notes: begun === undefined ? notes : [...notes, resumedRestoreNote()] }
}

/** A snapshot contains every environment in the Vault, but the revocation log covers only this one. */
function guardNeighbours({ hub, target, environment }: OpenHub, isInUse: boolean, options: RestoreRun): void {
  const others = describeNeighbours(hub, target)
  if (others === undefined) return
  if (isInUse && options.allEnvironments !== true)
    throw new CommandError(
      'backup-target-in-use',
      `restoring the whole Vault of ${environment} would also roll back ${others}; nothing was changed`,
      { hint: 'pass --entry ID to restore one entry, or --all-environments to roll back every environment' },
    )
  warn(
    options.observer,
    `this restore also rolls back ${others}, where credentials, people and values revoked since the backup will work again`,
    `Plenum reapplies only the revocations of ${environment}; repeat the others afterwards`,
  )
}

/**
 * Checks that the nodes are compatible with the backup. Returns true if all nodes are uninitialised. Every node must
 * respond, because an unreachable node may contain the data of an existing cluster.
 */
async function requireCompatibleNodes(cluster: FoundCluster, { backup }: Fetched): Promise<boolean> {
  const nodes = await readNodeStates(cluster)
  throwIfProblems(problemsOfNodes(nodes.filter(({ state }) => state === 'unreachable')))
  for (const { address, seal } of nodes) {
    if ((seal?.storageType === 'raft') !== (backup.server === 'raft'))
      throw new CommandError(
        'backup-foreign',
        `${backup.name} was taken from a different kind of server than ${address}`,
        {
          hint: 'restore the backup to the kind of server that created it, then move the entries with `plenum promote`',
        },
      )
    if (seal?.type !== backup.seal.type)
      throw new BackupError(
        'backup-foreign',
        `${backup.name} needs a ${backup.seal.type} seal, but ${address} uses ${seal?.type}`,
      )
  }
  return nodes.every(({ state }) => state === 'uninitialised')
}

/**
 * Checks that the nodes use the same seal key ID as the backup. The static seal rejects even the correct key if its ID
 * differs. Without this check, the mismatch would show only after initialisation, and the user would have to wipe the
 * nodes.
 */
async function requireSealKeyId({ described }: FoundCluster, { backup, snapshot }: Fetched): Promise<void> {
  if (described?.seal.kind !== 'static') return
  const { seal, path } = described
  const id = await sealKeyIdOf(snapshot)
  if (id === undefined || id === seal.keyId || id === seal.previous?.keyId) return
  const file = sealKeyFile(id)
  throw new CommandError(
    'backup-foreign',
    `${backup.name} needs the seal key with ID ${id}, but the nodes use ID ${seal.keyId}; nothing was changed`,
    {
      hint: `copy the backup's seal key to ${shown(path)}/${file}, and set "keyId": "${id}" and "keyFile": "${file}" in that folder's cluster.json. Then run ${plenum('cluster config')}, restart the nodes with their new files, and restore again`,
    },
  )
}

/**
 * Counts the nodes that received the snapshot during an interrupted restore. Unseals the other nodes with their initial
 * keys.
 *
 * If the leader crashed during the restore, it may be the only node with the snapshot. A node that has the snapshot
 * cannot communicate with nodes that lack it.
 */
async function nodesWithSnapshot(
  cluster: FoundCluster,
  { backup }: Fetched,
  { keys }: InitialKeys,
): Promise<'nobody' | 'few' | 'most'> {
  const empty: string[] = []
  for (const { address, state, seal } of await readNodeStates(cluster)) {
    try {
      if (state === 'sealed' && seal?.type === 'shamir')
        await withClient(openNode(cluster, address), (client) => submitShares(client, keys, cluster.signal))
      if (seal?.clusterId !== backup.origin) empty.push(address)
    } catch (error) {
      if (!isWrongShares(error)) throw error
    }
  }
  if (empty.length <= cluster.addresses.length / 2) return 'most'
  await putIntoService({ ...cluster, addresses: empty }, async () => keys)
  const seen = await waitUntil(
    cluster,
    () => readNodeStates(cluster),
    (nodes) => nodes.some(({ state }) => state === 'active'),
  )
  const holders = seen.filter(({ address, seal }) => !empty.includes(address) || seal?.clusterId === backup.origin)
  if (holders.length === 0) return 'nobody'
  return holders.some(({ state }) => state === 'active') ? 'most' : 'few'
}

async function replace(cluster: FoundCluster, fetched: Fetched, options: RestoreRun): Promise<Replaced> {
  const { hub, endpoint, observer, signal } = cluster
  const { name } = fetched.backup
  const recipients = await recipientsOf(options)
  const place = placeOf(hub, options)
  const steps = [
    `back up the current data to ${place.address}`,
    `replace ALL data in Vault with ${name}, including data that does not belong to this hub`,
  ]
  return withClient(connect(hub, { as: 'operator', endpoint }), async (client) => {
    const session = { ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }
    // Only another environment's data is refused: moving to a new Vault is what a restore is for.
    await checkVault(session, 'read')
    const notes = [OLD_CREDENTIALS, ...(await warnOfActiveEngines(fetched, await enginesOf(session), options))]
    if ((await sealStatus(client, signal)).clusterId !== fetched.backup.origin)
      warn(observer, `backup ${name} comes from a different cluster than the one you are about to overwrite`)
    const isApproved = await options.approve(steps, endpoint.address)
    if (isApproved || options.isDryRun) await withScratch(session, fetched, options, async () => undefined)
    if (!isApproved) return { outcome: 'declined', name, notes: [] }
    const { backup: before } = await save(session, place, recipients, await listDescribed(hub, options), true)
    const { restore, digests } = await beginRestore(hub, fetched.backup, options, (work) => work(session))
    await install(cluster, fetched, tokensFor(hub, { as: 'operator', endpoint }), before.markedAt)
    await serveInstalled(cluster, fetched.backup, options.shares ?? [])
    writeUnfinishedRestore(hub, { ...restore, isInstalled: true })
    dropFirstKeys(hub)
    return { outcome: 'restored', name, before: before.name, digests, notes }
  })
}
