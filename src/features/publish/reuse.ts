/**
 * Decides which entries need no request, because the plan has just read them and the earlier index has the rest. On
 * HashiCorp Vault an apply would otherwise request every entry twice. Pure.
 */
import { type Actual, type ActualEntry, isEntry, type Plan } from '../../core/plan/index.ts'
import { type ChangeList, type EntryIndex, type IndexedEntry, MAX_CHANGES } from '../../hub/entry-index.ts'
import { type Hub, isCopy } from '../../hub/index.ts'
import type { SecretVersions } from '../../vault/index.ts'

/** What an apply read for its plan. */
interface PlanReads {
  /** Unix ms, before the first read. */
  readonly at: number
  readonly actual: Actual[]
  /** For `onRead` of the comparison. */
  readonly keep: (actual: readonly Actual[]) => void
}

export type Planned = PlanReads & { readonly plan: Plan }

export function planReads(at: number = Date.now()): PlanReads {
  const actual: Actual[] = []
  const keep = (read: readonly Actual[]): void => {
    actual.length = 0
    for (const one of read) actual.push(one)
  }
  return { at, actual, keep }
}

interface Earlier {
  readonly index: Pick<EntryIndex, 'changesSeen' | 'entries' | 'shared'> | undefined
  readonly changed: ChangeList['changed']
}

/** By path. Each has only the newest version. */
export function reusableReads(
  hub: Hub,
  { plan, actual }: Planned,
  earlier: readonly Earlier[],
): Map<string, SecretVersions> {
  // What somebody changed while the plan waited for approval is in a change list, or in a row that differs from the plan's.
  const news = earlier.map(({ index, changed }) => changed.filter(({ since }) => since > (index?.changesSeen ?? 0)))
  if (news.some(({ length }) => length >= MAX_CHANGES)) return new Map()
  // An owner's row wins over that of a team that the entry is shared with.
  const rows = new Map(
    (['shared', 'entries'] as const)
      .flatMap((key) => earlier.flatMap<Pick<IndexedEntry, 'path' | 'newest'>>(({ index }) => index?.[key] ?? []))
      .map(({ path, newest }) => [path, newest]),
  )
  const written = new Set([...plan.changes, ...(plan.arrivals ?? [])].map(({ address }) => address))
  // The due date of a rotation needs the oldest version too.
  const rotated = hub.entries.filter(({ rotate }) => rotate !== undefined)
  const excluded = new Set([...news.flat(), ...rotated].map(({ path }) => path))
  const reuse = ({ address, path, version, liveSince, metadata, expiresAt }: ActualEntry) => {
    if (liveSince === undefined || written.has(address) || excluded.has(path)) return []
    const row = rows.get(path)
    const isSame = row?.version === version && row.at === liveSince && row.state === 'there'
    if (!isSame && !isCopy(metadata)) return []
    const known = isSame ? row : undefined
    const writer = known?.by === undefined ? {} : { createdBy: known.by }
    const newest = {
      version,
      createdAt: liveSince,
      deletedAt: expiresAt ?? known?.expiresAt,
      destroyed: false,
      ...writer,
    }
    return [
      [path, { currentVersion: version, updatedAt: liveSince, customMetadata: metadata, versions: [newest] }] as const,
    ]
  }
  return new Map(actual.filter(isEntry).flatMap(reuse))
}
