/**
 * Recovers `generate` and `prompt` values when a deleted entry or a dropped field is declared again. Such a value exists
 * only in Vault, and a new one would lock out whatever uses the old one.
 *
 * Invariant: only a field's last value comes back, and only if it was not revoked. The search stops at a version that
 * cannot be read, because that version may have replaced the older values.
 */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import {
  type DeclaredEntry,
  fieldsOf,
  type Hub,
  isCopy,
  PROJECT,
  projectNamed,
  RENAMED_FROM,
  type ResolvedEntry,
} from '../../hub/index.ts'
import { RECOVERING } from '../../hub/formats/marks.ts'
import { readSecretVersions, type SecretData, type VaultClient } from '../../vault/index.ts'
import { kvMount } from '../../vault/kv2-mount.ts'
import { capabilitiesOn } from '../apply/index.ts'
import {
  type Actual,
  type ActualEntry,
  type Address,
  addressOf,
  type Change,
  type Hold,
  isEntry,
  type Plan,
  type Recovery,
} from '../plan/index.ts'
import { originalOf } from '../plan/placing.ts'
import { type Fields, RevokedValues } from '../replaced/index.ts'
import { isRecoverable, mayHaveHad } from '../replaced/recoverable.ts'
import { type KvMount, remove, requireUnchanged, undelete, writeMarks } from '../store/index.ts'
import { fieldsKeptByRule } from '../../hub/rotation-methods.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface RecoveryOptions {
  readonly client: VaultClient
  readonly resolved: readonly ResolvedEntry[]
  readonly signal: AbortSignal
}

/**
 * Finds the planned writes that must recover values, and refuses those that the token cannot recover. Sends requests
 * only for existing entries that lack a `generate` or `prompt` field.
 * @throws {CommandError | VaultError}
 */
export async function readRecoveries(
  hub: Hub,
  { changes }: Plan,
  actual: readonly Actual[],
  { client, resolved, signal }: RecoveryOptions,
): Promise<ReadonlyMap<Address, Hold>> {
  const { mount } = hub.vault
  const planned = new Map(changes.flatMap((one) => (one.place === undefined ? [[one.address, one]] : [])))
  const entries = actual.filter(isEntry)
  const found = groupBy(entries, ({ address }) => address)
  const revoked = new RevokedValues({ hub, client, signal })
  const recoveries = new Map<Address, Recovery>()
  await mapBounded(resolved, client.pace, async (one) => {
    const { entry } = one
    const address = addressOf(entry.kind, entry.id)
    const lacking = lackingFields(one, planned.get(address))
    const last = lacking.length === 0 ? undefined : lastStored(hub, entry, found.get(address) ?? [])
    if (last === undefined) return
    const hasSuccessor = entries.some(
      ({ kind, team, metadata }) => kind === entry.kind && team === last.team && metadata[RENAMED_FROM] === entry.id,
    )
    const recovery = await searchHistory({ entry, last, lacking, hasSuccessor }, { client, mount, revoked, signal })
    if (recovery !== undefined) recoveries.set(address, recovery)
  })
  const undeletes = ({ path, versions }: Recovery): string[] =>
    versions.some(({ isDeleted }) => isDeleted) ? [`${mount}/undelete/${path}`] : []
  const may = await capabilitiesOn(client, [...recoveries.values()].flatMap(undeletes), signal)
  return new Map(
    [...recoveries].map(([address, recovery]) => {
      const isDenied = undeletes(recovery).some((path) => may(path, 'update') === false)
      return [address, { returns: [], samples: [], recovery, refusal: isDenied ? refusalOf(recovery) : undefined }]
    }),
  )
}

function refusalOf({ fields }: Recovery): Hold['refusal'] {
  return {
    text: `${fields.join(', ')} must be recovered from a deleted version, but this token may not undelete it`,
    hint: `ask the hub's operator to run ${plenum('apply')}`,
  }
}

function lackingFields({ entry, fields }: ResolvedEntry, planned: Change | undefined): string[] {
  if (planned?.action !== 'create' && planned?.action !== 'update') return []
  const isAdded = (name: string): boolean =>
    planned.action === 'create' || planned.fields.some(({ field, change }) => field === name && change === 'added')
  const kept = [...fields].flatMap(([name, { kind }]) => (kind === 'keep' ? name : []))
  return [...kept, ...fieldsKeptByRule(entry)].filter(isAdded)
}

/** Finds where the entry's history is. The entry may have been deleted before the teams got their own folders. */
function lastStored(hub: Hub, entry: DeclaredEntry, found: readonly ActualEntry[]): ActualEntry | undefined {
  const own = found.filter(
    ({ managed, metadata, path, team }) =>
      managed &&
      !isCopy(metadata) &&
      (path === entry.path || (team === undefined && projectNamed(hub, metadata[PROJECT]) === entry.project)),
  )
  return originalOf(found, entry.path) ?? own.sort((a, b) => b.changedAt - a.changedAt)[0]
}

interface Search {
  readonly entry: DeclaredEntry
  readonly last: ActualEntry
  readonly lacking: readonly string[]
  readonly hasSuccessor: boolean
}

async function searchHistory(
  { entry, last, lacking, hasSuccessor }: Search,
  vault: Omit<RecoveryOptions, 'resolved'> & { readonly mount: string; readonly revoked: RevokedValues },
): Promise<Recovery | undefined> {
  const { client, mount, revoked, signal } = vault
  const { path, version: newest } = last
  const stored = await readSecretVersions(client, mount, path, signal)
  if (stored === undefined) return undefined
  const kv = kvMount(client, mount, { signal })
  const open = new Set(lacking)
  const fields = new Set<string>()
  const versions: Recovery['versions'][number][] = []
  for (const one of stored.versions.toReversed()) {
    const { version } = one
    if (open.size === 0) break
    const data = version === newest && last.deleted ? undefined : (await kv.readValue(path, version)).data
    const had = data && fieldsOf(entry, data)
    if (had === undefined && (!isRecoverable(stored, one, hasSuccessor) || (await revoked.hasDeleted(entry, version))))
      break
    const here = [...open].filter((field) => (had === undefined ? mayHaveHad(stored, field) : had.has(field)))
    if (here.length > 0) versions.push({ version, isDeleted: had === undefined })
    for (const field of here) {
      if (had !== undefined) open.delete(field)
      if (had === undefined || !(await revoked.has(entry, had, field))) fields.add(field)
    }
  }
  return fields.size === 0 ? undefined : { path, newest, fields: [...fields], versions }
}

/** Reads the values to recover. Omits fields that were revoked or never stored. @throws {CommandError | VaultError} */
export async function recoverValues(
  kv: KvMount,
  revoked: RevokedValues,
  entry: DeclaredEntry,
  recovery: Recovery,
): Promise<Fields> {
  const open = new Set(recovery.fields)
  const values = new Map<string, Sensitive<Json>>()
  for (const { version, isDeleted } of recovery.versions) {
    if (open.size === 0) break
    const data = isDeleted
      ? await readDeleted(kv, recovery, version)
      : (await kv.readValue(recovery.path, version)).data
    if (data === undefined) throw kv.conflict(recovery.path)
    const had = fieldsOf(entry, data)
    for (const [field, value] of had)
      if (open.delete(field) && !(await revoked.has(entry, had, field))) values.set(field, value)
  }
  if (revoked.unchecked.has(addressOf(entry.kind, entry.id)))
    throw new CommandError('entry-denied', 'this token cannot check whether the values to recover were revoked', {
      hint: `ask the hub's operator to run ${plenum('apply')}`,
    })
  return values
}

/**
 * Undeletes a version in order to read it. Vault serves the newest version, which may contain a revoked value, so that
 * version is deleted again at once. After a crash in between, `RECOVERING` makes the next apply start over.
 */
async function readDeleted(kv: KvMount, { path, newest }: Recovery, version: number): Promise<SecretData | undefined> {
  const seen = { path, version: newest }
  const read = async () => {
    await undelete(kv, seen, version)
    return (await kv.readValue(path, version)).data
  }
  if (version !== newest) return read()
  await writeMarks(kv, await requireUnchanged(kv, seen), (marks) => ({ ...marks, [RECOVERING]: String(version) }))
  try {
    return await read()
  } finally {
    await remove(kv, seen)
    await writeMarks(kv, await requireUnchanged(kv, seen), (marks) => {
      const { [RECOVERING]: _, ...rest } = marks
      return rest
    })
  }
}
