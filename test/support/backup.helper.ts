/** A hub with a key and a folder for its backups, for operations that run in the test's process. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { vi } from 'vitest'
import { type OpenHub, openHub, type OperationEvent, silent } from '../../src/api/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import type { RestoreBackupOptions } from '../../src/features/backup/restore-options.ts'
import type { BackupOptions } from '../../src/features/backup/take.ts'
import { listAllSecrets, readSecret, readSecretVersions, type VaultClient, writeSecret } from '../../src/vault/index.ts'
import type { Place } from './hub-place.helper.ts'

export const CANARY = 'planted-in-a-backup'
export const REPORT = 'airflow/variables/project_trading_report'

export interface Backups {
  readonly how: BackupOptions & RestoreBackupOptions
  readonly identity: string
  readonly recipient: string
  readonly warnings: OperationEvent[]
  readonly open: (environment?: string) => OpenHub
}

export async function backupsOf({ hub, home }: Place): Promise<Backups> {
  vi.stubEnv('HOME', home)
    .stubEnv('XDG_CONFIG_HOME', join(home, 'config'))
    .stubEnv('XDG_DATA_HOME', undefined)
    .stubEnv('VAULT_ADDR', undefined)
    .stubEnv('VAULT_TOKEN', undefined)
  const [identity, key] = [join(home, 'backup.key'), await generateX25519Identity()]
  writeFileSync(identity, key)
  const recipient = await identityToRecipient(key)
  const warnings: OperationEvent[] = []
  const how: Backups['how'] = {
    place: join(home, 'backups'),
    recipient: [recipient],
    identities: { files: [identity] },
    observer: { tell: (event) => void (event.kind === 'warning' && warnings.push(event)) },
    signal: new AbortController().signal,
    approve: async () => true,
  }
  return { how, identity, recipient, warnings, open: (environment = 'dev') => openHub({ hub, environment }, silent) }
}

/** Writes versions `from` to `to` of an entry. Each value contains its version number. */
export async function writeValues(client: VaultClient, path: string, from: number, to: number): Promise<void> {
  for (let at = from; at <= to; at += 1)
    await writeSecret(client, 'secret', path, sensitive({ value: `${CANARY} ${at}` }), at - 1)
}

/** Returns the number in the value of each version of an entry, oldest first. A deleted version gives 0. */
export async function valuesOf(client: VaultClient, path: string): Promise<number[]> {
  const { versions = [] } = (await readSecretVersions(client, 'secret', path)) ?? {}
  const read = await Promise.all(versions.map(({ version }) => readSecret(client, 'secret', path, { version })))
  return read.map((one) => (one.kind === 'found' ? Number(/\d+/.exec(JSON.stringify(one.data.reveal()))) : 0))
}

/**
 * Returns the versions, timestamps and marks of every entry except `left`. Change lists are omitted, because they
 * record every write.
 */
export async function allBut(client: VaultClient, left: string): Promise<unknown[]> {
  const paths = (await listAllSecrets(client, 'secret', '', { concurrency: 4 })).filter(
    (path) => path !== left && !/\/catalog\/[^/]+\/changes$/.test(path),
  )
  return Promise.all(paths.map(async (path) => [path, await readSecretVersions(client, 'secret', path)]))
}

export function textsIn(folder: string): string {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name))
  return paths.map((path) => (statSync(path).isFile() ? readFileSync(path, 'latin1') : '')).join()
}
