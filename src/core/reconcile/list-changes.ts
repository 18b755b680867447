/** Compares the lists of `env_vars` in Vault with plenum.yaml, and publishes them after an apply or an import. */
import { envVarListsFolder } from '../../hub/access/env-var-rules.ts'
import { declaredLists, listChanges } from '../env-files/list-lines.ts'
import type { Hub } from '../../hub/index.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { projectsLeftOut } from '../../hub/project-part.ts'
import { unlessDenied } from '../apply/index.ts'
import type { Plan } from '../plan/index.ts'
import { compareLists, type ListOrder, type ListTarget } from '../apply/env-var-lists.ts'

/** In a developer's own store, the lists follow the checked-out branch. */
export function applyOrder(hub: Hub, project: string | undefined, isPrivate: boolean): ListOrder {
  const leftOut = projectsLeftOut(hub)
  const declared = declaredNames(hub)
  return {
    project,
    isPending: false,
    scope: (line) =>
      line.project === (project ?? line.project) &&
      !leftOut.has(line.project) &&
      (isPrivate || !line.isPending || declared.has(`${line.project}/${line.name}`)),
  }
}

/** For a command that has added names to `before`, such as an import. */
export function additionOrder(hub: Hub, before: Hub | undefined): ListOrder {
  const lines = (one: Hub | undefined): string[] =>
    one === undefined ? [] : [...declaredLists(one).values()].flat().map((line) => JSON.stringify(line))
  const old = new Set(lines(before))
  const changed = new Set(
    [...declaredLists(hub).values()]
      .flat()
      .flatMap((line) => (old.has(JSON.stringify(line)) ? [] : `${line.project}/${line.name}`)),
  )
  return { isPending: true, scope: ({ project, name }) => changed.has(`${project}/${name}`) }
}

function declaredNames({ entries }: Hub): Set<string> {
  return new Set(listEnvVars(entries).map(({ entry, name }) => `${entry.project}/${name}`))
}

/** @throws {CommandError | VaultError} */
export async function withListChanges(plan: Plan, at: ListTarget, order: ListOrder): Promise<Plan> {
  const lists = await unlessDenied(() => compareLists(at, order))
  if (lists === 'hidden') {
    const hasLists = declaredLists(at.hub, order.project).size > 0
    return hasLists ? { ...plan, hidden: [...plan.hidden, `folder:${envVarListsFolder(at.hub)}`] } : plan
  }
  const changes = lists.flatMap(({ stored = [], next }) => listChanges(stored, next))
  // A name that leaves one list and enters another only changes its readers.
  const envVars = [...Map.groupBy(changes, ({ name }) => name)].map(([name, [first, ...others]]) => ({
    name,
    change: first && others.every(({ change }) => change === first.change) ? first.change : ('changed' as const),
  }))
  const pending = new Set(lists.flatMap(({ next }) => next.flatMap(({ name, isPending }) => (isPending ? name : []))))
  return { ...plan, ...(envVars.length > 0 && { envVars }), ...(pending.size > 0 && { pendingEnvVars: [...pending] }) }
}
