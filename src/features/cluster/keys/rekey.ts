/**
 * `plenum cluster rekey`: replaces the key shares and the holders' files.
 *
 * Invariant: at every moment, the key folder or one of its subfolders has all of the valid shares. The server switches
 * only after the new files are on disk, and a repeated run tries every subfolder.
 */
import { existsSync, renameSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isAgeRecipient } from '../../../base/encryption/encrypt.ts'
import { CommandError, ProblemsError, usageError, throwIfProblems } from '../../../base/findings/failure.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { flush } from '../../../base/system/flush.ts'
import { requireUnix } from '../../../base/system/platform.ts'
import { writeDurably } from '../../../base/system/private-files.ts'
import { readFingerprint } from '../../../core/backups/snapshot-seal.ts'
import { changeBackupState } from '../../../core/backups/state.ts'
import { readText } from '../../../core/cluster/folder.ts'
import { keyFilesIn, readKeySet, unfinishedRekeys } from '../../../core/cluster/key-folder.ts'
import { findOwnCluster, openNode, problemsOfNodes, readNodeStates } from '../../../core/cluster/nodes.ts'
import { checkKeyShares } from '../../../core/health/key-shares.ts'
import { KEY_SET, type KeySet } from '../../../core/records/key-set.ts'
import { changeRecord, readRecord } from '../../../core/records/vault-record.ts'
import { tokensFor } from '../../../core/runtime/connect.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../../core/runtime/preview.ts'
import type { AccessOptions } from '../../../core/runtime/steps.ts'
import { checkVault } from '../../../core/runtime/with-vault.ts'
import { type KeySplit, serverTime, VaultError } from '../../../vault/index.ts'
import { openRekey, type Rekey } from '../../../vault/rekey.ts'
import { withClient } from '../../../vault/with-client.ts'
import { readHolders, splitOf } from './init.ts'
import {
  distinctShares,
  type KeyFile,
  keyFileOf,
  keyMessage,
  openShareSets,
  prepareKeyFolder,
  writeKeySet,
} from './key-files.ts'
import { isRejectedShare, type ShareOptions } from './unseal.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface RekeyOptions extends ShareOptions, PreviewOptions, Pick<AccessOptions, 'approve'> {
  /** As for `initCluster`. Default: the current holders and threshold. */
  readonly holders?: readonly string[] | undefined
  readonly threshold?: number | undefined
}

export interface Rekeyed extends KeySplit {
  readonly files: readonly KeyFile[]
}

/** Returns undefined if declined, and in a dry run. @throws {CommandError | ProblemsError | VaultError} */
export async function rekeyCluster(hub: OpenHub, options: RekeyOptions): Promise<Rekeyed | undefined> {
  requireUnix('replacing the key shares')
  const cluster = await findOwnCluster(hub, options)
  const { keys: folder, endpoint, observer, signal } = cluster
  const nodes = await readNodeStates(cluster)
  // A node that misses the rekey would need the old shares to unseal.
  throwIfProblems(problemsOfNodes(nodes))
  const { address = '', seal } = nodes.find(({ state }) => state === 'active') ?? nodes[0] ?? {}
  if (seal === undefined) throw new ProblemsError(problemsOfNodes(nodes))
  return withClient(openNode(cluster, address, tokensFor(hub, { as: 'operator', endpoint })), async (client) => {
    const session = { ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }
    const rekey = await openRekey(client, seal.type !== 'shamir').catch(explainDenial)
    await checkVault(session, 'read')
    const wanted = holdersOf(options, folder, (await readRecord(KEY_SET, session)).content)
    const split = splitOf(wanted)
    const holders = await readHolders(wanted.holders, split, observer)
    const candidates = await currentShares(options, folder, seal.threshold)
    const files = holders.map((holder, at) => keyFileOf(folder, `share-${at + 1}`, holder))
    const time = new Date().toISOString().replace(/[-:.]/g, '')
    const [draft, archive] = [join(folder, `new-${time}`), join(folder, `before-${time}`)]
    const old = keyFilesIn(folder, 'share')
    const steps = [
      ...(rekey.isStarted ? ['cancel the rekey that is in progress'] : []),
      `replace the key shares, with a new threshold of ${split.threshold} of ${split.shares}`,
      ...(old.length > 0 ? [`move the holders' files to ${shown(archive)}, for earlier backups`] : []),
      ...files.map(({ file, holder }) => `write ${shown(file)}, encrypted for ${holder.join(', ')}`),
    ]
    for (const step of steps) options.preview?.(step)
    if (options.preview !== undefined || !(await options.approve(steps, address))) return undefined
    if (!existsSync(folder)) prepareKeyFolder(folder)

    const { keys, verify } = await startWithAny(rekey, candidates, split)
    for (const [at, key] of keys.entries())
      writeDurably(join(draft, basename(files[at]?.file ?? '')), await keyMessage(holders[at] ?? [], key))
    copyShares(folder, archive)
    flush(folder, 'folder')
    await verify()
    for (const file of old) rmSync(file)
    copyShares(draft, folder)

    const [fingerprint, replacedAt] = [await readFingerprint(client), await serverTime(client)]
    const set = writeKeySet(folder, files, keys, { fingerprint, replacedAt, threshold: split.threshold })
    await changeRecord(KEY_SET, { client, hub: hub.hub }, () => set)
    await changeBackupState(client, hub.hub, (state) => ({ ...state, fingerprint, isRekeyed: true }))
    rmSync(draft, { recursive: true })
    // A backup may have been taken while these were valid.
    for (const left of unfinishedRekeys(folder)) renameSync(left, left.replace(/new(?=-\w+$)/, 'interrupted'))
    for (const { message, hint } of (await checkKeyShares(session, folder)).findings)
      warn(observer, message, hint ?? undefined)
    return { ...split, files }
  })
}

function explainDenial(cause: unknown): never {
  if (!(cause instanceof VaultError && cause.code === 'vault-denied')) throw cause
  throw new CommandError('cluster-sign-in', 'only an administrator can replace the key shares', {
    hint: `run ${plenum('login --admin')}`,
    cause,
  })
}

/** An outdated folder may name a holder who has left, and the `operator` role can write the record. So both must agree. */
function holdersOf({ holders, threshold }: RekeyOptions, folder: string, recorded: KeySet | undefined) {
  if (holders !== undefined) return { holders, threshold }
  const set = readKeySet(folder)
  const isCurrent = isDeepStrictEqual(set?.shares, (recorded ?? set)?.shares) && unfinishedRekeys(folder).length === 0
  const known = set?.shares.map(({ holder }) => holder.join())
  if (isCurrent && known?.every(isAgeRecipient)) return { holders: known, threshold: threshold ?? set?.threshold }
  throw usageError(`${shown(folder)} does not have the current holders' public keys`, 'pass --holder for each holder')
}

async function currentShares({ shares }: RekeyOptions, folder: string, needed: number): Promise<Sensitive<string>[][]> {
  const sets =
    typeof shares === 'function' ? [distinctShares(await shares(needed))] : await openShareSets(folder, shares)
  const complete = sets.filter(({ length }) => length >= needed)
  if (complete.length > 0) return complete
  throw new CommandError(
    'unseal-shares',
    `a rekey needs ${needed} of the key shares, but got ${sets[0]?.length ?? 0}`,
    {
      hint: `pass --shares, or an --identity for each holder who has a file in ${shown(folder)}`,
    },
  )
}

async function startWithAny(rekey: Rekey, candidates: readonly Sensitive<string>[][], split: KeySplit) {
  for (const shares of candidates) {
    try {
      return await rekey.start(shares, split)
    } catch (error) {
      if (!isRejectedShare(error)) throw error
    }
  }
  await rekey.cancel()
  throw new CommandError('key-shares', 'the server rejected these key shares; nothing was changed', {
    hint: "pass the shares from the last rekey with --shares; after a restore, pass the --identity of the backup's holders",
  })
}

function copyShares(from: string, to: string): void {
  for (const file of keyFilesIn(from, 'share')) writeDurably(join(to, basename(file)), readText(file))
}
