/** Finds the seal key of a backup of the compose service. That key also gives the login, so no shares are needed. */
import { createHmac } from 'node:crypto'
import { existsSync, readdirSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { readSealKey } from '../../core/runtime/service/login.ts'
import { findServiceStore, servicePaths } from '../../core/runtime/service/store.ts'
import { usesService } from '../../core/runtime/with-vault.ts'
import type { BackupKeys } from './keys.ts'

/** Returns the key file of the folder's store, if the command uses the service. */
export function serviceKeyFile(hub: OpenHub): string | undefined {
  return usesService(hub) ? findServiceStore(hub)?.sealKey : undefined
}

/** Identifies the key in a file without revealing it. Returns undefined if there is no such file. */
export function keyDigestOf(sealKey: string | undefined): string | undefined {
  if (sealKey === undefined || !existsSync(sealKey)) return undefined
  return createHmac('sha256', readSealKey({ sealKey }).reveal()).update('plenum backup').digest('hex').slice(0, 32)
}

/**
 * If the backup lacks its key, searches all stores on this machine, because a replaced store keeps its key.
 * @throws {CommandError}
 */
export function serviceKeyOf(
  { config }: Pick<OpenHub, 'config'>,
  {
    backup: { name, keyDigest },
    unsealKey,
  }: { readonly backup: Backup; readonly unsealKey?: Sensitive<Buffer> | undefined },
  { seal }: Pick<BackupKeys, 'seal'>,
): Sensitive<string> {
  if (seal === undefined && unsealKey !== undefined) return unsealKey.map(String)
  const stores = existsSync(config.serviceKeys) ? readdirSync(config.serviceKeys) : []
  const files = seal === undefined ? stores.map((id) => servicePaths(config, id).sealKey) : [seal]
  const sealKey = files.find((file) => keyDigestOf(file) === keyDigest)
  if (sealKey !== undefined) return readSealKey({ sealKey })
  const hint =
    'pass your copy of the key with --seal FILE; on the machine that took the backup, the key is in ~/.config/plenum/services/ID/server/seal.key'
  if (seal !== undefined && existsSync(seal))
    throw new CommandError('key-file-wrong-store', `${shown(seal)} is not the unseal key of ${name}`, { hint })
  const why = seal === undefined ? 'it is not on this machine' : `${shown(seal)} does not exist`
  throw new CommandError('key-file-missing', `${name} needs its unseal key, but ${why}`, { hint })
}
