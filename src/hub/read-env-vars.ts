/** Validates each project's `env_vars`, and adds every variable to the entry that has its value. Pure. */
import { append } from '../base/collections/groups.ts'
import { isReservedName } from '../base/text/reserved-variables.ts'
import type { HubDocument } from './document.ts'
import type { WrittenEnvVar } from './schema/env-vars-schema.ts'
import { containersOf, isForAirflow, reachesAllTeams } from './env-vars.ts'
import { joinFieldPath, splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, EnvVar, Hub } from './hub.ts'
import type { Complaint } from './messages.ts'
import { ENV_NAME } from './schema/schema.ts'
import type { WrittenHub } from './written.ts'
import { plenum } from '../base/findings/command-line.ts'
import { WHOLE_URL } from '../base/text/whole-url.ts'

const KINDS = ['secret', 'connection', 'variable'] as const
const CONNECTION_FIELD = /^(?:host|port|schema|login|password|extra\..+)$/

const complaint = (text: string, hint?: string): Complaint => ({ code: 'hub-env-var', text, hint })

/** Returns the variables of each entry that has any. */
export function readEnvVars(
  { projects }: WrittenHub,
  hub: Hub,
  { findings, leftOut }: HubDocument,
): Map<DeclaredEntry, EnvVar[]> {
  const result = new Map<DeclaredEntry, EnvVar[]>()
  const listed = Object.entries(projects).flatMap(([project, { env_vars: own = {} }]) =>
    Object.entries(own).map(([name, written]) => ({ project, name, written })),
  )
  if (listed.length === 0) return result
  const entries = new Map(hub.entries.map((one) => [`${one.project} ${one.kind}:${one.id}`, one]))
  const byName = new Map<string, DeclaredEntry[]>()
  for (const { project, name, written } of listed) {
    const fail = (problem: Complaint): void =>
      findings.error({ path: ['projects', project, 'env_vars', name], on: 'key' }, problem)
    const unfit = problemOfContainers(written, hub)
    if (unfit !== undefined) fail(unfit)
    const [kind, other] = KINDS.filter((one) => written[one] !== undefined)
    if (kind === undefined || other !== undefined) {
      fail(complaint('expected exactly one of secret, connection and variable', 'for example { secret: airflow_env }'))
      continue
    }
    const address = `${kind}:${kind === 'secret' ? `${project}/` : ''}${written[kind]}`
    const entry = entries.get(`${project} ${address}`)
    // The variable is not set in an environment whose overrides leave the entry out.
    if (entry === undefined && leftOut?.has(address) === true) continue
    if (entry === undefined) {
      fail(complaint(`project ${project} declares no such ${kind}`, 'list the variable in the project that owns it'))
      continue
    }
    const one = {
      name,
      field: fieldOf(name, kind, written),
      isFile: written.as === 'file',
      ...(written.to && { to: written.to }),
      ...(written.setting === true && { isSetting: true as const }),
    }
    const rival = isForAirflow(one) ? byName.get(name)?.find((first) => mayMeet(hub, first, entry)) : undefined
    const problem = rival === undefined ? problemOf(one, entry) : listedTwice(rival)
    if (problem !== undefined) fail(problem)
    if (isForAirflow(one)) append(byName, name, entry)
    append(result, entry, one)
  }
  return result
}

/** The list also tells a clone which fields an external secret needs. */
export function withEnvVars(entry: DeclaredEntry, envVars: readonly EnvVar[]): DeclaredEntry {
  if (entry.kind !== 'secret' || !entry.external) return { ...entry, envVars }
  const known = entry.shape?.fields ?? []
  const names = new Set(envVars.map(({ field }) => splitFieldPath(field).join('.')))
  for (const { name } of known) names.delete(name)
  const more = [...names].map((name) => ({ name, kind: 'text' as const }))
  return { ...entry, envVars, shape: { type: undefined, fields: [...known, ...more] } }
}

function fieldOf(name: string, kind: DeclaredEntry['kind'], { field }: WrittenEnvVar): string {
  return kind === 'secret' ? joinFieldPath([field ?? name]) : (field ?? (kind === 'connection' ? WHOLE_URL : 'value'))
}

function mayMeet(hub: Hub, a: DeclaredEntry, b: DeclaredEntry): boolean {
  return hub.teams !== 'apart' || reachesAllTeams(hub, a) || reachesAllTeams(hub, b)
}

function listedTwice({ project }: DeclaredEntry): Complaint {
  return complaint(`project ${project} lists this variable too, and one process would get both`, 'rename one of them')
}

function problemOfContainers(one: WrittenEnvVar, { airflow }: Hub): Complaint | undefined {
  const services = containersOf(one)
  if (services.length === 0) return undefined
  if (!services.every((name) => /^\w[\w.-]{0,127}$/.test(name)))
    return complaint('invalid service name in `to`', 'use the names from the compose file')
  if (one.as === 'file') return complaint('a compose service cannot get a file', 'remove `as` to give it the content')
  if (airflow.compose !== true)
    return complaint(
      'a compose service in `to` needs `airflow.compose: true`',
      `add that key, then run ${plenum('adopt')}`,
    )
  return undefined
}

function problemOf(one: EnvVar, { kind, path, external, fields }: DeclaredEntry): Complaint | undefined {
  const { name, field } = one
  if (!ENV_NAME.test(name)) return complaint('invalid variable name', 'use letters, digits and underscores')
  if (isReservedName(name))
    return complaint(
      'this variable is reserved, because it affects which code a program runs or which servers it trusts',
      name.startsWith('AIRFLOW__')
        ? "use airflow.options for Airflow's own settings"
        : 'set it where the program starts',
    )
  if (!/^[\w./-]+$/.test(path))
    return complaint(`a Vault policy cannot name this ${kind}`, 'use only letters, digits, `_`, `.` and `-` in its ID')
  if (field === WHOLE_URL && name.startsWith('AIRFLOW_CONN_') && isForAirflow(one))
    return complaint(
      'Airflow would give tasks this copy even after the connection is removed from Vault',
      `for an alert's connection, run ${plenum('add alert ID')} instead`,
    )
  if (kind === 'connection' && field !== WHOLE_URL && !CONNECTION_FIELD.test(field))
    return complaint('invalid field', 'use host, port, schema, login, password or extra.NAME, or no field for a URL')
  if (kind === 'variable' && field !== 'value') return complaint('a variable has no fields', 'remove `field`')
  if (kind === 'secret' && !external && !fields.has(field))
    return complaint(`the secret has no field ${splitFieldPath(field).join('.')}`, 'declare the field, or set `field`')
  return undefined
}
