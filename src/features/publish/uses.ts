/** Finds the DAG code in a hub's folder that uses each connection and variable, as `plenum uses` does. */
import type { Entry } from '../../core/entries/entry.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isCodeFile, readDagCode } from '../../sources/dags/index.ts'
import { projectFiles } from '../doctor/index.ts'
import { joinUses, mayBe, type Needed } from '../uses/index.ts'
import { type BoundedUses, boundUses } from './bound-uses.ts'

export interface Usage {
  readonly of: (entry: Pick<Entry, 'kind' | 'id'>) => BoundedUses
  readonly unreadFiles: number
}

/** Undefined if the folder has no DAG code, which does not show that an entry is unused. */
export async function findUses({ hub, env }: OpenHub): Promise<Usage | undefined> {
  const files = projectFiles(hub.folder, env.all())
  const facts = await readDagCode(
    files.paths.filter(isCodeFile).map((path) => ({
      path,
      get text() {
        return files.read(path) ?? ''
      },
    })),
  )
  if (facts.files.length + facts.uses.length === 0) return undefined
  const needed = joinUses(facts.uses, { definitions: [], hasHub: true, valueless: [] })
  const exact = new Map(needed.map((one) => [`${one.kind} ${one.id}`, one]))
  const patterns = needed.filter(({ state }) => state === 'dynamic')
  const placesOf = (one: Needed | undefined) => one?.uses.map(({ file, line, dags }) => ({ file, line, dags })) ?? []
  return {
    of: ({ kind, id }) =>
      boundUses(
        placesOf(exact.get(`${kind} ${id}`)),
        patterns.filter((one) => one.kind === kind && mayBe(one.id, id)).flatMap(placesOf),
      ),
    unreadFiles: new Set([...files.unread.keys(), ...facts.unparsed.map(({ file }) => file)]).size,
  }
}
