/** What the lists in Vault should say about the variables under `env_vars`, and how they change. Pure. */
import type { ListedVariable } from '../../vault/listed-variables.ts'
import { envVarListPath } from '../../hub/access/env-var-rules.ts'
import type { RolePurpose } from '../../hub/access/role.ts'
import { containersOf, type DeliveredVar, envVarsOf } from '../../hub/env-vars.ts'
import { splitFieldPath } from '../../hub/field-path.ts'
import type { Hub } from '../../hub/hub.ts'
import type { ListChange } from '../plan/plan.ts'

export interface ListLine extends ListedVariable {
  readonly project: string
  /** In a project's list: the compose services that get the variable, and its name there if that differs. */
  readonly services?: readonly string[] | undefined
  readonly alias?: string | undefined
  /** Set if a command added the name, and no apply has declared it yet. Another checkout's apply keeps such a line. */
  readonly isPending?: true | undefined
}

/** The lines that a command is about. */
export type ListScope = (line: ListLine) => boolean

const SETTINGS = ['host', 'port', 'schema', 'login']

export function listedVariable({ name, path, field, isFile, isSetting, entry }: DeliveredVar): ListedVariable {
  const isPlain = entry.kind === 'connection' ? SETTINGS.includes(field) : entry.fields.get(field)?.kind === 'literal'
  return { name, path, keys: splitFieldPath(field), isFile, isSecret: !isSetting && !isPlain }
}

/** Returns the lines of each list that somebody reads, by path. With `project`, only the lists that can name it. */
export function declaredLists(hub: Hub, project?: string): Map<string, ListLine[]> {
  const projects = hub.projects.filter(({ name }) => name === (project ?? name))
  const readers: RolePurpose[] = [
    ...(hub.teams === 'apart' ? [] : [{ kind: 'airflow' } as const]),
    ...(hub.teams === undefined
      ? []
      : [{ kind: 'shared' } as const, ...projects.map(({ name }) => ({ kind: 'team', project: name }) as const)]),
  ]
  const purposes: RolePurpose[] = [
    ...(envVarsOf(hub, { kind: 'airflow' }).length > 0 ? readers : []),
    ...projects.flatMap(({ name, services }) => (services ? ({ kind: 'project', project: name } as const) : [])),
  ]
  return new Map(purposes.map((purpose) => [envVarListPath(hub, purpose), linesOf(hub, purpose)]))
}

function linesOf(hub: Hub, purpose: RolePurpose): ListLine[] {
  return envVarsOf(hub, purpose).flatMap((one): ListLine | [] => {
    const line = { ...listedVariable(one), project: one.entry.project }
    if ('project' in purpose && purpose.project !== line.project) return []
    if (purpose.kind !== 'project') return line
    const services = containersOf(one)
    return services.length === 0 ? [] : { ...line, services, ...(one.alias && { alias: one.alias }) }
  })
}

/** Returns the variables of one compose service, under the names that it gets. */
export function variablesOfService(lines: readonly ListLine[], service: string): ListedVariable[] {
  return lines
    .filter(({ services }) => services?.includes(service))
    .map(({ name, alias = name, path, keys, isFile, isSecret }) => ({ name: alias, path, keys, isFile, isSecret }))
}

/** Makes the lines in `scope` those that are declared. With `isPending`, a name that is new to the list is marked so. */
export function nextLines(
  stored: readonly ListLine[],
  declared: readonly ListLine[],
  scope: ListScope,
  isPending: boolean,
): ListLine[] {
  const settled = new Set(stored.flatMap((one) => (one.isPending ? [] : one.name)))
  const kept = stored.filter((one) => !scope(one)).map((one) => [one.name, one] as const)
  const wanted = declared
    .filter(scope)
    .map((one): [string, ListLine] => [one.name, isPending && !settled.has(one.name) ? { ...one, isPending } : one])
  return [...new Map([...kept, ...wanted]).values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Compares what the readers get. */
export function listChanges(before: readonly ListLine[], after: readonly ListLine[]): ListChange[] {
  const byName = (lines: readonly ListLine[]): Map<string, string> =>
    new Map(
      lines.map(({ name, path, keys, isFile, isSecret, services, alias }) => [
        name,
        JSON.stringify([path, keys, isFile, isSecret, services, alias]),
      ]),
    )
  const [old, now] = [byName(before), byName(after)]
  return [...new Set([...old.keys(), ...now.keys()])].flatMap((name): ListChange | [] =>
    old.get(name) === now.get(name)
      ? []
      : { name, change: old.has(name) ? (now.has(name) ? 'changed' : 'removed') : 'added' },
  )
}
