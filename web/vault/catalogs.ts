/** The catalogs that the person may read, and the way from an id to its entry. */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { type Catalog, catalogFolder, catalogPath } from '../../src/hub/catalog-format.ts'
import { isCopy } from '../../src/hub/marks.ts'
import {
  type Catalogs,
  type Entry,
  entryIn,
  findDeclared,
  hasOwnFolder,
  type History,
  type Kind,
  nameOf,
  projectOf,
} from '../model/entry.ts'
import { applyCommand } from '../words.ts'
import { AT_ONCE, kv, readHistory, readNames } from './kv.ts'
import { expecting, Refusal } from './request.ts'
import { ask, list, ownRights, sessions } from './session.ts'
import { site } from './site.ts'

/** Long enough for the requests of one screen, and short enough to show an apply. */
const KEPT_FOR = 5000
const recent = new WeakMap<object, Promise<Catalogs>>()

export function readCatalogs(env: string): Promise<Catalogs> {
  const session = sessions.get(env) ?? {}
  const known = recent.get(session)
  if (known !== undefined) return known
  const reading = readAll(env)
  recent.set(session, reading)
  void reading.then(
    () => setTimeout(() => recent.delete(session), KEPT_FOR),
    () => recent.delete(session),
  )
  return reading
}

async function readAll(env: string): Promise<Catalogs> {
  const pathOf = (name: string, part?: number) => kv('data', catalogPath(site.hub, name, part))
  const read = async (path: string) =>
    JSON.parse((await ask<{ data: { json: string } }>(env, 'GET', path)).data.json) as Catalog
  const closed = new Refusal(
    'denied',
    `No project of ${env} is open to you. The hub’s operator gives access with plenum people.`,
  )
  const names = (await list(env, kv('metadata', catalogFolder(site.hub))).catch(expecting('denied')))?.filter(
    (name) => !name.endsWith('/'),
  )
  if (names === undefined) throw closed
  if (names.length === 0)
    throw new Refusal(
      'absent',
      `There are no projects in ${env} yet. The hub’s operator writes them with ${applyCommand(env)}.`,
    )
  const may = await ownRights(
    env,
    names.map((name) => pathOf(name)),
  )
  const catalogs = await mapBounded(
    names.filter((name) => may('read', pathOf(name))),
    AT_ONCE,
    async (name) => {
      // The catalog of a removed project is deleted, and still listed.
      const head = await read(pathOf(name)).catch(expecting('absent'))
      if (head === undefined) return []
      if (head.format !== 1) throw new Error(`A newer Plenum has applied ${env}. Serve this page with that version.`)
      const parts = await Promise.all(
        Array.from({ length: head.parts - 1 }, (_, index) => read(pathOf(name, index + 2))),
      )
      return [{ ...head, entries: [head, ...parts].flatMap(({ entries }) => entries) }]
    },
  )
  const [first, ...rest] = catalogs.flat()
  if (first === undefined) throw closed
  return [first, ...rest]
}

/** An entry in one environment at one moment. Every write names the version that this has seen. */
export interface Seen {
  readonly env: string
  readonly entry: Entry
  readonly history: History | undefined
  readonly names: readonly string[]
}

export async function see(env: string, entry: Entry): Promise<Seen> {
  const history = await readHistory(env, entry.path)
  if (history?.state === 'there' && isCopy(history.marks))
    throw new Refusal(
      'refused',
      `${entry.id} is a copy of what another project shares. Only its original can be changed.`,
    )
  return { env, entry, history, names: await readNames(env, entry.path, history) }
}

/** Finds where an entry lies, or would lie. Without a project, the folders of all are tried. */
export async function locate(env: string, kind: Kind, id: string, project = ''): Promise<Seen> {
  const catalogs = await readCatalogs(env)
  const wanted = kind === 'secret' ? id.split('/')[0] : project
  const named = catalogs.find((one) => one.project === wanted)
  const isCommon = !hasOwnFolder(catalogs[0], kind)
  const declared = findDeclared(catalogs, kind, id)
  if (declared && (isCommon || !wanted || declared.catalog === named)) return see(env, declared)
  if (isCommon) {
    const seen = await see(env, entryIn(catalogs[0], kind, id))
    return { ...seen, entry: { ...seen.entry, catalog: named ?? projectOf(catalogs, id, seen.history) } }
  }
  if (named) return see(env, entryIn(named, kind, nameOf({ kind, id })))
  if (wanted) throw new Refusal('denied', `No project ${wanted} is open to you in ${env}.`)
  const histories = await mapBounded(catalogs, AT_ONCE, (one) => readHistory(env, entryIn(one, kind, id).path))
  return see(env, entryIn(catalogs[histories.findIndex((one) => one && !isCopy(one.marks))] ?? catalogs[0], kind, id))
}

/** The same entry in another environment, whose layout may differ. */
export function counterpart(env: string, { kind, id, catalog }: Entry): Promise<Seen> {
  return locate(env, kind, id, catalog?.project)
}
