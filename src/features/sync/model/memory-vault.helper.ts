/** An in-memory KV v2 engine for the tests in this folder. It records every request and lets a test inject failures. */
import type { JsonObject } from '../../../airflow/index.ts'
import { type FingerprintKey, fingerprintKey, sensitive } from '../../../base/sensitive/index.ts'
import { VaultError, type VaultErrorCode } from '../../../vault/index.ts'
import type { AirflowRow } from './follow.ts'
import { digestOf, type MetadataChanges, recordOf } from './record.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

export const KEY: FingerprintKey = fingerprintKey(Buffer.alloc(32, 1))

/** The maximum number of keys in custom_metadata. */
const MAX_KEYS = 64

export interface StoredSecret {
  readonly versions: { readonly data: JsonObject; isDeleted: boolean; deletedAt?: number }[]
  custom: Record<string, string>
}

export class MemoryVault implements SyncVault {
  readonly secrets: Map<string, StoredSecret> = new Map()
  /** The requests received, in order, such as `look variable:x`. */
  readonly asked: string[] = []
  /** The current time in Unix ms, used to timestamp deletions. */
  now = 0
  /** Called before each request. */
  fault: (request: string) => void = () => undefined

  /** Writes a new version as another Vault client would. */
  put(path: string, value: string, custom?: Readonly<Record<string, string>>): void {
    const secret = this.#secret(path)
    secret.versions.push({ data: { value }, isDeleted: false })
    if (custom !== undefined) secret.custom = { ...custom }
  }

  /** Returns the value that Airflow would read, or undefined if there is none. */
  value(path: string): unknown {
    const newest = this.secrets.get(path)?.versions.at(-1)
    return newest === undefined || newest.isDeleted ? undefined : newest.data['value']
  }

  look(path: string): Promise<VaultObject> {
    return this.#ask(`look ${path}`, () => {
      const secret = this.secrets.get(path)
      if (secret === undefined) return { kind: 'absent' }
      const { versions, custom } = secret
      const newest = versions.at(-1)
      const isDeleted = newest?.isDeleted === true
      const deletedAt = isDeleted ? newest.deletedAt : undefined
      const version = versions.length
      return { kind: 'present', version, isDeleted, deletedAt, custom: { ...custom }, record: recordOf(custom) }
    })
  }

  readValue(path: string, version: number): ReturnType<SyncVault['readValue']> {
    return this.#ask(`read ${path} ${version}`, () => {
      const found = this.secrets.get(path)?.versions[version - 1]
      return found === undefined || found.isDeleted ? undefined : sensitive(found.data)
    })
  }

  createMetadata(path: string): Promise<void> {
    return this.#ask(`create ${path}`, () => void this.#secret(path))
  }

  patchMetadata(path: string, changes: MetadataChanges): Promise<boolean> {
    return this.#ask(`patch ${path}`, () => {
      const secret = this.secrets.get(path)
      if (secret === undefined) return false
      const merged = Object.entries({ ...secret.custom, ...changes })
      const custom = merged.filter((pair): pair is [string, string] => pair[1] !== null)
      if (custom.length > MAX_KEYS) throw vaultError('vault-bad-request')
      secret.custom = Object.fromEntries(custom)
      return true
    })
  }

  write(path: string, data: Parameters<SyncVault['write']>[1], over: number): ReturnType<SyncVault['write']> {
    return this.#ask(`write ${path} over ${over}`, () => {
      const { versions } = this.#secret(path)
      if (versions.length !== over) return false
      versions.push({ data: data.reveal(), isDeleted: false })
      return {}
    })
  }

  deleteVersion(path: string, version: number): ReturnType<SyncVault['deleteVersion']> {
    return this.#ask(`delete ${path} ${version}`, () => {
      const found = this.secrets.get(path)?.versions[version - 1]
      if (found !== undefined) Object.assign(found, { isDeleted: true, deletedAt: this.now })
      return {}
    })
  }

  /** Restores a deleted version. Sync itself has no permission to do this. */
  undelete(path: string, version: number): Promise<void> {
    return this.#ask(`undelete ${path} ${version}`, () => {
      const found = this.secrets.get(path)?.versions[version - 1]
      if (found !== undefined) found.isDeleted = false
    })
  }

  async #ask<T>(request: string, work: () => T): Promise<T> {
    await Promise.resolve()
    this.asked.push(request)
    this.fault(request)
    return work()
  }

  #secret(path: string): StoredSecret {
    const secret = this.secrets.get(path) ?? { versions: [], custom: {} }
    this.secrets.set(path, secret)
    return secret
  }
}

export function vaultError(code: VaultErrorCode): VaultError {
  return new VaultError(code, `${code}: told`, { method: 'GET', path: 'x', address: 'http://vault' })
}

export function rowOf(address: string, value: string, metadata: Readonly<Record<string, string>> = {}): AirflowRow {
  const data = sensitive({ value })
  const digest = digestOf(address, data, KEY)
  return { kind: 'present', digest, metadata, data, project: 'trading', owner: 'trading@example.com' }
}
