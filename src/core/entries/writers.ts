/**
 * Names who wrote or deleted a version, from what Vault has recorded and from the change record. Vault records a token's
 * display name, which is the same for every AppRole role; OpenBao records nothing.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { attribute, type Attribution } from '../../hub/change-authors.ts'
import { type ChangeRecord, readChangeRecord } from '../../hub/change-records.ts'
import { roleOfEntity } from '../../vault/identity.ts'
import type { SecretVersion, SecretVersions, VaultClient } from '../../vault/index.ts'

export interface Writer {
  /** `role NAME`, a person, or the display name of the token. Null if it is not known. */
  readonly writtenBy: string | null
  readonly writtenBySource: Attribution['source']
  /** The writer's entity ID, if Vault's own record names only the auth method. */
  readonly writtenByEntity?: string
  /** What the writer reported, unchecked by Vault. Null without a change record, as for a write outside Plenum. */
  readonly reported: ChangeRecord | null
}

/** What is stored about one write or deletion. */
export interface Trace {
  readonly actor?: string | undefined
  readonly entity?: string | undefined
  readonly record?: ChangeRecord | undefined
}

export function traceOfWrite({ customMetadata }: SecretVersions, one: SecretVersion): Trace {
  const record = readChangeRecord(customMetadata, { action: 'write', version: one.version, at: one.createdAt })
  return { actor: one.createdBy, entity: one.createdByEntity, record }
}

export function traceOfDeletion({ customMetadata }: SecretVersions, one: SecretVersion, at: number): Trace {
  const record = readChangeRecord(customMetadata, { action: 'delete', version: one.version, at })
  return { actor: one.deletedBy, entity: one.deletedByEntity, record }
}

export function traceOfNewest(stored: SecretVersions | undefined): Trace {
  const newest = stored?.versions.at(-1)
  return stored === undefined || newest === undefined ? {} : traceOfWrite(stored, newest)
}

/** `roles` has the AppRole role of each entity, as far as it is known. */
export function writerOf(trace: Trace, roles: ReadonlyMap<string, string | undefined> = new Map()): Writer {
  const entity = unnamedEntity(trace)
  const role = entity === undefined ? undefined : roles.get(entity)
  const { by, source } = attribute(role === undefined ? trace.actor : `role ${role}`, trace.record)
  const unresolved = entity !== undefined && role === undefined ? { writtenByEntity: entity } : {}
  return { writtenBy: by, writtenBySource: source, ...unresolved, reported: trace.record ?? null }
}

/** Returns `writerOf` with the roles that Vault knows for these traces. @throws {VaultError} */
export async function readWriters(
  { client, signal }: { readonly client: VaultClient; readonly signal: AbortSignal },
  traces: readonly Trace[],
): Promise<(trace: Trace) => Writer> {
  const ids = [...new Set(traces.flatMap((one) => unnamedEntity(one) ?? []))]
  const roles = new Map(
    await mapBounded(ids, client.pace, async (id) => [id, await roleOfEntity(client, id, signal)] as const),
  )
  return (trace) => writerOf(trace, roles)
}

/** Other auth methods put the person's name after that of their mount: `userpass-analyst`. */
function unnamedEntity({ actor = '', entity }: Trace): string | undefined {
  return actor.includes('-') && !actor.endsWith('approle') ? undefined : entity
}
