/**
 * The temporary server that opens a snapshot of the embedded server. It runs in memory, inside this process, and
 * neither listens on a port nor opens the audit devices in the snapshot.
 */
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { decodeShare, Quorum, readKeyFile, readStored, startServer } from '../../server/index.ts'
import { readSnapshot } from '../../server/snapshot/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { openLocally } from '../../core/runtime/embedded/embedded.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { Fetched } from './find.ts'
import { type BackupKeys, sharesOf, wrongShares } from './keys.ts'
import type { Backup } from '../../core/backups/stored.ts'

type Content = Awaited<ReturnType<typeof readStored>>
type Work<T> = (client: VaultClient) => Promise<T>

export async function withScratchStore<T>(hub: OpenHub, fetched: Fetched, keys: BackupKeys, work: Work<T>): Promise<T> {
  const batches: Content[] = []
  await readSnapshot(ReadableStream.from([fetched.snapshot]), async (entries) => void batches.push(entries))
  return serve(batches.flat(), fetched.backup, () => keyOf(hub, fetched, keys), work)
}

/**
 * Like `withScratchStore`, but serves a copy of the live embedded store. The copy is unsealed with the backup's key.
 */
export async function withCopyOfStore<T>(hub: OpenHub, fetched: Fetched, keys: BackupKeys, work: Work<T>): Promise<T> {
  return serve(await readStored(hub.run.vault), fetched.backup, () => keyOf(hub, fetched, keys), work)
}

async function serve<T>(content: Content, backup: Backup, findKey: () => Promise<Buffer>, work: Work<T>): Promise<T> {
  const server = await startServer({ storage: { kind: 'memory', content }, auditPlace: { isCopy: true } })
  let key: Buffer | undefined
  try {
    try {
      key = await findKey()
      await server.core.unsealWithKey(key)
    } catch (error) {
      throw error instanceof Error && 'code' in error && error.code === 'invalid-request' ? wrongShares(backup) : error
    }
    return await work(openLocally(server, sensitive(await server.core.generateRootToken(key))))
  } finally {
    key?.fill(0)
    await server.close()
  }
}

/** Returns the unseal key of an embedded store's backup. The caller must zero it. @throws {CommandError | KeyFileError} */
export function storeKeyOf(hub: OpenHub, { backup, unsealKey }: Fetched, options: BackupKeys): Buffer {
  if (options.seal === undefined && unsealKey !== undefined) return Buffer.from(unsealKey.reveal())
  const keyFile = hub.config.unsealKey(backup.origin)
  const { seal = keyFile } = options
  if (!existsSync(seal))
    throw new CommandError(
      'key-file-missing',
      `${backup.name} needs its unseal key, but ${shown(seal)} does not exist`,
      {
        hint: `pass your copy of the key with --seal FILE; on the machine that took the backup, the key is in ~/.config/plenum/unseal/${basename(keyFile)}`,
      },
    )
  return readKeyFile(seal, backup.origin)
}

async function keyOf(hub: OpenHub, fetched: Fetched, keys: BackupKeys): Promise<Buffer> {
  const { backup, unsealKey } = fetched
  if (keys.seal !== undefined) return readKeyFile(keys.seal, backup.origin)
  if (unsealKey !== undefined || existsSync(hub.config.unsealKey(backup.origin))) return storeKeyOf(hub, fetched, keys)
  const quorum = new Quorum()
  for (const share of await sharesOf(hub, fetched, keys)) quorum.add(decodeShare(share.reveal()))
  const key = await quorum.combine()
  if (key === undefined) throw wrongShares(backup)
  return key
}
