/**
 * Copies each variable's values out of an earlier release's shared secret, as the versions of its own entry.
 *
 * Invariants: an entry is marked only once its history is whole, and a revoked value is never copied.
 */
import { mapBounded } from '../../../base/concurrency/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { declaredEntry, titleOf } from '../../../core/entries/entry.ts'
import type { Session } from '../../../core/entries/find.ts'
import { firstMarks } from '../../../core/entries/write.ts'
import type { Holder } from '../../../core/apply/unsplit.ts'
import { mergeRevokedRecords, readRevokedRecords } from '../../../core/replaced/revoked.ts'
import { fieldAddress } from '../../../core/replaced/secrets.ts'
import { authoredMount } from '../../../core/runtime/author.ts'
import { readHistory, writeHistory } from '../../../core/store/history.ts'
import { revokedFields } from '../../../core/store/revoked.ts'
import { writeMarks, recordsOfCopies } from '../../../core/store/versions.ts'
import { isEnvVarEntry } from '../../../hub/env-var-entry.ts'
import type { Origin } from '../../../hub/formats/change-records.ts'
import { isMarkedFor } from '../../../hub/formats/marks.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import type { SecretData } from '../../../vault/index.ts'
import { isSameData, type KvMount, type KvValue } from '../../../vault/kv-mount.ts'
import { textAtKeys } from '../../../vault/listed-variables.ts'
import { formerPlace } from './lines.ts'

export interface ReadHolder extends Holder {
  readonly newest: KvValue
  readonly history: Awaited<ReturnType<typeof readHistory>>
}

interface Change {
  readonly data: SecretData
  readonly origin: Origin | undefined
}

export interface Move {
  readonly entry: DeclaredEntry
  readonly holder: ReadHolder
  readonly field: string
}

export interface Copy extends Move {
  readonly target: KvValue
  readonly changes: readonly Change[]
  /** How many of `changes` the entry already has. */
  readonly done: number
}

export async function readHolder(session: Session, holder: Holder): Promise<ReadHolder> {
  // Without the check of revoked values, which would drop a version for the sake of another field.
  const kv = authoredMount(session, session.client, { revocations: undefined })
  const newest = await kv.readValue(holder.path)
  if (newest.data === undefined) throw kv.conflict(holder.path)
  return { ...holder, newest, history: await readHistory(kv, { ...newest, data: newest.data }) }
}

/** Returns the variables that one of the secrets has a value for. */
export function movesOf({ hub }: Session, holders: readonly ReadHolder[]): Move[] {
  return hub.entries.filter(isEnvVarEntry).flatMap((entry) => {
    const { field, holders: names } = formerPlace(entry)
    const own = names.flatMap((name) => holders.filter((one) => one.project === entry.project && one.name === name))
    const holder = own.find(({ newest }) => newest.data && textAtKeys(newest.data, [field]))
    return holder === undefined ? [] : { entry, holder, field }
  })
}

/** Returns the moves whose entry lacks something. @throws {CommandError | VaultError} */
export async function dueCopies(session: Session, moves: readonly Move[]): Promise<Copy[]> {
  const kv = authoredMount(session, session.client)
  const due = await mapBounded(moves, session.client.pace, async (move): Promise<Copy | []> => {
    const target = await kv.readValue(move.entry.path)
    const changes = await unrevoked(kv, target, changesOf(move))
    const last = changes.at(-1)
    if (last === undefined) return []
    if (target.version === 0) return { ...move, target, changes, done: 0 }
    if (!isMarkedFor(target.marks, session.hub.name))
      return { ...move, target, changes, done: await copiedSoFar(kv, move, target, changes) }
    // An older checkout may have changed the value in the secret since the copy.
    const isNewer = (last.origin?.at ?? 0) > (target.createdAt ?? Infinity) && !isSameData(last.data, target.data)
    return isNewer ? { ...move, target, changes: [last], done: 0 } : []
  })
  return due.flat()
}

function changesOf({ holder: { history }, field }: Move): Change[] {
  const values = history.versions.map((data) => textAtKeys(data, [field])?.map((value) => ({ value })))
  return values.flatMap((data, at) => {
    if (data === undefined || isSameData(data, values[at - 1])) return []
    const origin = history.origins?.[at]
    if (origin === undefined) return { data, origin }
    const { moreFields: _, ...written } = origin
    return { data, origin: { ...written, fields: ['value'] } }
  })
}

/** A variable whose present value was revoked gets none, instead of an earlier one. */
async function unrevoked(kv: KvMount, target: KvValue, changes: readonly Change[]): Promise<Change[]> {
  const kept: Change[] = []
  for (const one of changes) if ((await revokedFields(kv, target, one.data)).length === 0) kept.push(one)
  return kept.at(-1) === changes.at(-1) ? kept : []
}

async function copiedSoFar(kv: KvMount, { entry }: Move, target: KvValue, changes: readonly Change[]): Promise<number> {
  const begun = target.data && (await readHistory(kv, { ...target, data: target.data }))
  if (begun?.versions.every((data, at) => isSameData(data, changes[at]?.data))) return begun.versions.length
  throw new CommandError(
    'upgrade-unfinished',
    `${entry.path} has other values, so ${titleOf(entry)} cannot move there`,
    {
      hint: `give the variable another \`vault_name\`, or set it with ${plenum('set')} after deleting that path`,
    },
  )
}

/** @throws {CommandError | VaultError} */
export async function writeCopies(session: Session, copies: readonly Copy[]): Promise<void> {
  const kv = authoredMount(session, session.client)
  await mapBounded(copies, session.client.pace, async ({ entry, holder, target, changes, done }) => {
    session.signal.throwIfAborted()
    const { settings, isUntimed, mountKeeps } = holder.history
    const [versions, origins] = [changes.map(({ data }) => data), changes.map(({ origin }) => origin)]
    const inherited = target.version === done && { settings, isUntimed, ...(mountKeeps && { mountKeeps }) }
    const { written, loss } = await writeHistory(kv, target, {
      ...inherited,
      versions,
      origins,
      done,
      current: target.data,
    })
    const isWhole = isSameData((await kv.readValue(entry.path)).data, versions.at(-1)) && loss === undefined
    if (!isWhole) throw new CommandError('upgrade-unfinished', loss ?? `${entry.path} does not have the copied value`)
    const marks = firstMarks(session, declaredEntry({ ...entry, external: true }, undefined))
    const unsaved = { ...(await recordsOfCopies(kv, entry.path, origins.slice(0, done))), ...written.unsaved }
    await writeMarks(kv, { ...written, unsaved }, (present) => ({ ...present, ...marks }))
  })
}

/** A value that does not look like a secret is barred only from the place where it was revoked. */
export async function carryRevocations(session: Session, holders: readonly Holder[]): Promise<void> {
  const addresses = new Map(
    session.hub.entries.filter(isEnvVarEntry).flatMap((entry) => {
      const { field, holders: names } = formerPlace(entry)
      const own = holders.filter(({ project, name }) => project === entry.project && names.includes(name))
      return own.map(
        ({ project, name }) =>
          [fieldAddress({ ...entry, id: `${project}/${name}` }, field), fieldAddress(entry, 'value')] as const,
      )
    }),
  )
  const records = [...(await readRevokedRecords(session)).reveal()].map(([path, record]) => {
    const carried = Object.entries(record.entries).flatMap(([of, digests]) =>
      addresses.has(of) ? [[addresses.get(of), digests]] : [],
    )
    return [path, { ...record, entries: Object.fromEntries(carried) }] as const
  })
  await mergeRevokedRecords(session, sensitive(new Map(records)))
}
