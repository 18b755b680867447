/** Loads the entry list when it opens, when the tab regains focus, and when the user clicks Refresh. */
import { useRef } from 'preact/hooks'
import { MINUTE } from '../format.ts'
import { useLoad, useRedraw, useWindowEvent } from '../parts/hooks.ts'
import { latestInventory, readInventory } from '../vault/listing.ts'
import { sessions } from '../vault/session.ts'
import { ENVIRONMENTS } from '../vault/site.ts'
export function useColumns() {
  const [round, nextRound] = useRedraw()
  const started = useRef({ at: Date.now(), isLive: false })
  /** With `isLive`, Vault is asked about every entry, however many there are. */
  const reload = (isLive = false) => {
    started.current = { at: Date.now(), isLive }
    nextRound()
  }
  useWindowEvent('published', () => reload())
  for (const type of ['focus', 'visibilitychange'])
    useWindowEvent(type, () => !document.hidden && Date.now() - started.current.at > MINUTE && reload())
  // Load each environment separately, so that a slow one does not delay the others.
  const columns = ENVIRONMENTS.map((env) => {
    const token = sessions.get(env)?.token
    const load = async () => {
      if (token !== undefined) await readInventory(env, started.current.isLive)
      return { round, token }
    }
    const { value: loaded, error } = useLoad(load, [token, round])
    const isLoading = error === undefined && (loaded?.round !== round || loaded.token !== token)
    return { env, value: latestInventory(env), error, isLoading }
  })
  return { columns, isLoading: columns.some(({ isLoading }) => isLoading), reload, round }
}
