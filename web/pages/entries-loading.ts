/**
 * Loads the entry list. Requests are sent when the list opens, when the tab regains focus, and when the user clicks
 * Refresh. Further requests fetch the details of rows whose project has no index.
 */
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { RETRY_DELAY_MS, useAction, useLoad, useRedraw, useWindowEvent } from '../parts/hooks.ts'
import { complete, type Inventory, isIncomplete, isUnconfirmed, type Item, readInventory } from '../vault/inventory.ts'
import { MAX_PARALLEL_REQUESTS } from '../vault/kv.ts'
import { memoryOf } from '../vault/memory.ts'
import { forgetCatalogs } from '../vault/read-catalogs.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
import { MINUTE } from '../format.ts'
import type { Column, Row } from './entries-rows.ts'

/**
 * The most recently loaded entries of each environment. When the user returns to the list, these are shown while fresh
 * data loads. The list then appears instantly, and the scroll position can be restored.
 */
const latest = new WeakMap<object, Inventory>()

function itemsIn(rows: readonly Row[]): Item[] {
  return [...new Set(rows.flatMap(({ items }) => items.map((item) => item.whole ?? item)))]
}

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
  // Load each environment separately, so that a slow one does not delay the others.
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

/**
 * Provides `refresh`, which checks rows against Vault and then reloads the list. `progress` is set while the refresh
 * runs. The refresh stops when the user leaves the list.
 */
export function useRefresh(reload: () => void) {
  const { run, error } = useAction()
  const [progress, setProgress] = useState<{ done: number; total: number }>()
  const isOpen = useRef(true)
  useEffect(() => () => void (isOpen.current = false), [])
  const refresh = (rows: readonly Row[]) =>
    run(async () => {
      const due = itemsIn(rows).filter(isUnconfirmed)
      try {
        await mapBounded(due, MAX_PARALLEL_REQUESTS, async (item, done) => {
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

/**
 * Fetches row details for projects that have no entry index in Vault. Requests are sent one batch at a time, so that
 * rows can be skipped once the user has scrolled past them.
 */
export function useCompletion(rows: readonly Row[], onFetched: () => void): unknown {
  const busy = useRef(new Set<string>())
  const [failure, setFailure] = useState<{ env: string; error: unknown }>()
  useLayoutEffect(() => {
    const lacking = itemsIn(rows).filter((item) => isIncomplete(item) && !item.indexed)
    for (const { env } of lacking) {
      if (busy.current.has(env)) continue
      busy.current.add(env)
      const resume = () => {
        busy.current.delete(env)
        setFailure((before) => (before?.env === env ? undefined : before))
        onFetched()
      }
      mapBounded(
        lacking.filter((item) => item.env === env).slice(0, 10 * MAX_PARALLEL_REQUESTS),
        MAX_PARALLEL_REQUESTS,
        complete,
      ).then(resume, (error: unknown) => {
        setFailure({ env, error })
        setTimeout(resume, RETRY_DELAY_MS)
      })
    }
  })
  return failure?.error
}
