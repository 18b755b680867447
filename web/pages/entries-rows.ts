/** The rows of Entries: the inventories of all environments side by side, and the filters over them. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { type Attention, attentionOf, declaredType, type Entry, hasOwnFolder, KINDS } from '../model/entry.ts'
import { ASK_AGAIN_AFTER, type Loaded } from '../parts/hooks.ts'
import { complete, type Inventory, isIncomplete, isOriginal, type Item } from '../vault/inventory.ts'
import { AT_ONCE } from '../vault/kv.ts'
import { DAY } from '../words.ts'

export const OLD_DAYS = 180

export interface Column extends Loaded<Inventory | undefined> {
  readonly env: string
}

export interface Row {
  readonly key: string
  readonly entry: Entry
  readonly project: string
  /** What the filter searches. */
  readonly words: string
  readonly items: Item[]
}

export function rowsOf(columns: readonly Column[]): Row[] {
  const rows = new Map<string, Row>()
  for (const item of columns.flatMap(({ value }) => value?.items.filter(isOriginal) ?? [])) {
    const { entry } = item
    const { kind, id, catalog } = entry
    const project = catalog?.project ?? ''
    const common = `${KINDS.indexOf(kind)} ${id}`
    // Teams that are apart may each have an entry of the same id.
    const isOther = catalog && hasOwnFolder(catalog, kind) && (rows.get(common)?.project ?? project) !== project
    const key = isOther ? `${common} ${project}` : common
    const row = rows.get(key) ?? {
      key,
      entry,
      project,
      words: [id, kind, declaredType(entry), project, catalog?.owner].join(' ').toLowerCase(),
      items: [],
    }
    row.items.push(item)
    rows.set(key, row)
  }
  return [...rows.values()].sort((a, b) =>
    (a.project === b.project ? a.key < b.key : (a.project || '~') < (b.project || '~')) ? -1 : 1,
  )
}

export function attentionTo({ env, entry, history, loss, lacks }: Item): Attention | undefined {
  return lacks === 'history' || lacks === 'right' ? undefined : attentionOf(env, entry, history, loss)
}

export function needsLook({ items }: Row): boolean {
  return items.some(attentionTo)
}

export function isOld({ items }: Row): boolean {
  return items.some(
    ({ history }) => history?.state === 'there' && (history.origin ?? history).at < Date.now() - OLD_DAYS * DAY,
  )
}

/** Asks for what these rows lack, a batch at a time, so that rows which have left the view are not asked for. */
export function useCompletion(rows: readonly Row[], onLearnt: () => void): unknown {
  const busy = useRef(new Set<string>())
  const [failure, setFailure] = useState<{ env: string; error: unknown }>()
  useLayoutEffect(() => {
    const lacking = rows.flatMap(({ items }) => items.filter(isIncomplete))
    for (const { env } of lacking) {
      if (busy.current.has(env)) continue
      busy.current.add(env)
      const goOn = () => {
        busy.current.delete(env)
        setFailure((before) => (before?.env === env ? undefined : before))
        onLearnt()
      }
      mapBounded(lacking.filter((item) => item.env === env).slice(0, 10 * AT_ONCE), AT_ONCE, complete).then(
        goOn,
        (error: unknown) => {
          setFailure({ env, error })
          setTimeout(goOn, ASK_AGAIN_AFTER)
        },
      )
    }
  })
  return failure?.error
}
