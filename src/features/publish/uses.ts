/** Finds the DAG code in a hub's folder that uses each connection and variable. */
import { groupBy } from '../../base/collections/groups.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { IndexedUse } from '../../hub/entry-index.ts'
import { isCodeFile, objectOfName, readDagCode } from '../../sources/dags/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'
import { projectFiles } from '../doctor/index.ts'

export type UsesOf = (entry: Pick<Entry, 'kind' | 'id'>) => IndexedUse[]

/** Undefined if the folder has no DAG code, which does not show that an entry is unused. */
export async function findUses({ hub, env }: OpenHub): Promise<UsesOf | undefined> {
  const files = projectFiles(hub.folder, env.all())
  const code = files.paths.filter(isCodeFile).map((path) => ({
    path,
    get text() {
      return files.read(path) ?? ''
    },
  }))
  const facts = await readDagCode(code)
  if (facts.files.length + facts.uses.length === 0) return undefined
  const uses = facts.uses
    .filter(({ isInScript }) => isInScript !== true)
    .map((use) => (use.kind === 'environment' ? { ...use, ...objectOfName(use.id) } : use))
  const exact = groupBy(uses, ({ kind, id }) => `${kind} ${id}`)
  const patterns = uses.filter(({ id }) => id.includes('*') && /[^\W_]/.test(id))
  return ({ kind, id }) => [
    ...(exact.get(`${kind} ${id}`) ?? []).map(({ file, line, dags }) => ({ file, line, dags })),
    ...patterns
      .filter((use) => use.kind === kind && matchesText(use.id, id))
      .map(({ file, line, dags }) => ({ file, line, dags, isPossible: true as const })),
  ]
}
