/** When the list sends requests: as it opens, as the tab regains focus, on Refresh, and for rows that have no index. */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { ASK_AGAIN_AFTER, useAction, useLoad, useRedraw, useWindowEvent } from '../parts/hooks.ts'
import { complete, type Inventory, isIncomplete, isUnconfirmed, readInventory } from '../vault/inventory.ts'
import { AT_ONCE } from '../vault/kv.ts'
import { memoryOf } from '../vault/memory.ts'
import { forgetCatalogs } from '../vault/read-catalogs.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { MINUTE } from '../words.ts'
import type { Column, Row } from './entries-rows.ts'

/** Shown while the list loads again, so that going back to it is instant and can restore the scroll position. */
const latest = new WeakMap<object, Inventory>()

export function useColumns(): { columns: Column[]; isLoading: boolean; reload: () => void } {
  const [round, nextRound] = useRedraw()
  const [, redraw] = useRedraw()
  const startedAt = useRef(Date.now())
  const reload = () => {
    startedAt.current = Date.now()
    for (const env of ENVIRONMENTS) forgetCatalogs(env)
    nextRound()
  }
  useWindowEvent('published', reload)
  for (const type of ['focus', 'visibilitychange'])
    useWindowEvent(type, () => !document.hidden && Date.now() - startedAt.current > MINUTE && reload())
  // Each environment loads by itself, so that a slow one does not delay the others.
  const columns = ENVIRONMENTS.map((env) => {
    const memory = memoryOf(env)
    const load = async () => {
      const show = (inventory: Inventory) => {
        latest.set(memory, inventory)
        redraw()
      }
      if (sessions.has(env)) latest.set(memory, await readInventory(env, latest.has(memory) ? undefined : show))
      return { round, memory }
    }
    const { value: loaded, error } = useLoad(load, [memory, round])
    const isLoading = error === undefined && (loaded?.round !== round || loaded.memory !== memory)
    return { env, value: latest.get(memory), error, isLoading }
  })
  return { columns, isLoading: columns.some(({ isLoading }) => isLoading), reload }
}

/** Checks rows live and then reloads. `progress` is set meanwhile. Leaving the list stops it. */
export function useRefresh(reload: () => void) {
  const { run, error } = useAction()
  const [progress, setProgress] = useState<{ done: number; total: number }>()
  const isOpen = useRef(true)
  useEffect(() => () => void (isOpen.current = false), [])
  const refresh = (rows: readonly Row[]) =>
    run(async () => {
      const due = rows.flatMap(({ items }) => items.filter(isUnconfirmed))
      try {
        await mapBounded(due, AT_ONCE, async (item, done) => {
          if (done % 50 === 0) setProgress({ done, total: due.length })
          if (isOpen.current) await complete(item)
        })
      } finally {
        setProgress(undefined)
        reload()
      }
    })
  return { refresh, progress, error }
}

/** For projects without an index: requests what these rows lack, in batches, so that rows scrolled past are skipped. */
export function useCompletion(rows: readonly Row[], onLearnt: () => void): unknown {
  const busy = useRef(new Set<string>())
  const [failure, setFailure] = useState<{ env: string; error: unknown }>()
  useLayoutEffect(() => {
    const lacking = rows.flatMap(({ items }) => items.filter((item) => isIncomplete(item) && !item.indexed))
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
