/**
 * Tracks the entries whose index data is known to be out of date. These entries are fetched from Vault every time the
 * list loads. Their paths are kept in `sessionStorage` until sign-out, so that stale data does not reappear after a
 * page reload.
 */
import { sessions } from './session.ts'
import { ENVIRONMENTS, vaultIdOf } from './site.ts'
import { readStored, store } from './tab-storage.ts'

const KEY = 'plenum-outdated'
/** The maximum number of paths per environment. */
const MAX_PATHS = 1000

const stored = readStored(KEY)
const outdated = new Map(
  ENVIRONMENTS.map((env) => [env, new Set([stored[vaultIdOf(env)]].flat().filter((one) => typeof one === 'string'))]),
)

addEventListener('session', () => {
  for (const [env, paths] of outdated) if (!sessions.has(env)) paths.clear()
  save()
})

function save(): void {
  const kept = [...outdated].flatMap(([env, paths]) => (paths.size === 0 ? [] : [[vaultIdOf(env), [...paths]]]))
  store(KEY, kept.length === 0 ? undefined : Object.fromEntries(kept))
}

export function outdatedPaths(env: string): ReadonlySet<string> {
  return outdated.get(env) ?? new Set()
}

export function setOutdated(env: string, path: string, isOutdated: boolean): void {
  const paths = outdated.get(env)
  if (paths === undefined || paths.has(path) === isOutdated || !sessions.has(env)) return
  if (!isOutdated) paths.delete(path)
  else if (paths.size < MAX_PATHS) paths.add(path)
  else return
  save()
}
