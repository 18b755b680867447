/** Keeps the dates and states of rotations current in the index, so that the web UI needs no apply after a rotation. */
import { groupBy } from '../../base/collections/groups.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { declaredEntry, type Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { traceOfNewest } from '../../core/entries/writers.ts'
import { mayPublish, newestOf, orWarn, readIndex, updateIndex, type WholeIndex } from '../../core/entry-index/index.ts'
import type { IndexedEntry, IndexedRotation, RotationState } from '../../hub/entry-index.ts'
import { type DeclaredEntry, type RotationRule, vaultNameOf } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { Journal } from './journal.ts'
import { rotationOf } from './list.ts'
import { NEVER_ROTATED, type RotationRecord } from './model/record.ts'

/** Undefined without a rule. @throws {VaultError} */
export async function indexedRotation(
  session: Session,
  entry: Entry,
  before: IndexedEntry | undefined,
): Promise<IndexedRotation | undefined> {
  const rule = entry.declared?.rotate
  if (rule === undefined) return undefined
  const checkedAt = Date.now()
  const record = await Journal.peek(session, entry)
  const state = record === undefined ? carriedState(entry, rule, before) : stateOf(entry, rule, record, checkedAt)
  return { by: rule.by, field: rule.field, everyMs: rule.everyMs, state }
}

/** For a token that may not read the record, such as a team's pipeline: what the earlier index still proves. */
function carriedState(entry: Entry, rule: RotationRule, before: IndexedEntry | undefined): RotationState | undefined {
  const { by, field, state } = before?.rotation ?? {}
  if (state === undefined || by !== rule.by || field !== rule.field) return undefined
  const isSameVersion = entry.stored?.versions.at(-1)?.createdAt === before?.newest?.at
  if (state.stage !== null) return isSameVersion ? state : undefined
  if (!isSameVersion && traceOfNewest(entry.stored).record?.via === 'rotate') return undefined
  return stateOf(entry, rule, { ...NEVER_ROTATED, rotatedAt: state.rotatedAt }, state.checkedAt)
}

function stateOf(entry: Entry, rule: RotationRule, record: RotationRecord, checkedAt: number): RotationState {
  const { rotatedAt, dueAt, stage, isStopped, login } = rotationOf(entry, rule, record)
  const timeOf = (iso: string | null): number | null => (iso === null ? null : Date.parse(iso))
  return { checkedAt, rotatedAt: timeOf(rotatedAt), dueAt: timeOf(dueAt), stage, isStopped, login }
}

/**
 * Replaces the rows of those of these entries that have a rule, in the indexes that exist and that the token may write.
 * Never throws.
 */
export async function publishRotations(session: Session, entries: readonly DeclaredEntry[]): Promise<void> {
  const ruled = entries.filter(({ rotate }) => rotate !== undefined)
  const byIndex = groupBy(ruled, ({ project }) => vaultNameOf(session.hub, project))
  if (byIndex.size === 0 || session.signal.aborted) return
  await orWarn(session, 'the state of rotations', async () => {
    for (const name of await mayPublish(session, [...byIndex.keys()]))
      await unlessDenied(async () =>
        updateIndex(
          session,
          await readIndex(session, name),
          async (before) => before && withRotations(session, before, byIndex.get(name) ?? []),
        ),
      )
  })
}

/** An entry without a row gets none, because a row without `uses` says that no DAG uses it. */
async function withRotations(
  session: Session,
  index: WholeIndex,
  ruled: readonly DeclaredEntry[],
): Promise<WholeIndex> {
  const { client, mount, signal } = session
  const rows = new Map(index.entries.map((row) => [row.path, row]))
  await mapBounded(ruled, client.pace, async (declared) => {
    const row = rows.get(declared.path)
    const stored = row && (await unlessDenied(() => readSecretVersions(client, mount, declared.path, signal)))
    if (row === undefined || stored === 'hidden') return
    const entry = declaredEntry(declared, stored)
    const newest = await newestOf(session, entry, row.newest)
    // The copies were checked against the earlier version.
    const staleCopies = newest?.version === row.newest?.version ? row.staleCopies : undefined
    rows.set(row.path, { ...row, newest, staleCopies, rotation: await indexedRotation(session, entry, row) })
  })
  return { ...index, entries: [...rows.values()] }
}
