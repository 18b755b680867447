/**
 * Names who wrote or deleted a version, from what Vault has recorded and from the change record. Vault records a token's
 * display name, which is the same for every AppRole role; OpenBao records nothing.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { attribute, type Attribution } from '../../hub/change-authors.ts'
import { type ChangeRecord, readChangeRecord, recordOfOrigin } from '../../hub/change-records.ts'
import { roleOfEntity } from '../../vault/identity.ts'
import type { SecretVersion, SecretVersions, VaultClient } from '../../vault/index.ts'

const SAME_COMMAND_MS = 10_000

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
  /** The actor is taken from a change record too. */
  readonly isReported?: true
}

/** Who wrote a version and when, which a rename, move, promotion or restore does not change. */
export interface Authorship extends Writer {
  /** ISO 8601. */
  readonly writtenAt: string
  /** Set if the version was copied here: by whom, and when. */
  readonly copied?: Writer & { readonly at: string }
}

export function traceOfWrite({ customMetadata }: SecretVersions, one: SecretVersion): Trace {
  const record = readChangeRecord(customMetadata, { action: 'write', version: one.version, at: one.createdAt })
  return { actor: one.createdBy, entity: one.createdByEntity, record }
}

/** The write that first stored a version's value. It is the version's own, unless that was copied. */
export function firstWrite(stored: SecretVersions, one: SecretVersion): { readonly at: number; readonly trace: Trace } {
  const trace = traceOfWrite(stored, one)
  const origin = trace.record?.origin
  if (origin === undefined) return { at: one.createdAt, trace }
  return { at: origin.at, trace: { actor: origin.by, record: recordOfOrigin(origin), isReported: true } }
}

export function authorshipOf(
  stored: SecretVersions,
  one: SecretVersion,
  identify: (trace: Trace) => Writer,
): Authorship {
  const { at, trace } = firstWrite(stored, one)
  const copied = trace.isReported && {
    at: new Date(one.createdAt).toISOString(),
    ...identify(traceOfWrite(stored, one)),
  }
  return { writtenAt: new Date(at).toISOString(), ...identify(trace), ...(copied && { copied }) }
}

/** Whether one command copied both versions, as far as their writers and times tell. */
export function isSameCopy(a: Authorship['copied'], b: Authorship['copied']): boolean {
  if (a === undefined || b === undefined) return false
  const writer = ({ writtenBy, writtenByEntity, reported }: Writer): string =>
    JSON.stringify([writtenBy, writtenByEntity, { ...reported, fields: undefined, moreFields: undefined }])
  return writer(a) === writer(b) && Math.abs(Date.parse(a.at) - Date.parse(b.at)) < SAME_COMMAND_MS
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
  const { origin: _, ...record } = trace.record ?? {}
  const writtenBySource = trace.isReported && source !== null ? 'reported' : source
  return { writtenBy: by, writtenBySource, ...unresolved, reported: trace.record === undefined ? null : record }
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
