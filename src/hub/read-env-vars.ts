/** Validates each project's `env_vars`, and adds every variable to the entry that has its value. Pure. */
import { append } from '../base/collections/groups.ts'
import { isReservedName } from '../base/text/reserved-variables.ts'
import type { HubDocument } from './document.ts'
import { type WrittenEnvVar, DELIVERY_KEYS } from './schema/env-vars-schema.ts'
import { containersOf, isForAirflow, reachesAllTeams } from './env-vars.ts'
import { joinFieldPath, splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, EnvVar, Hub } from './hub.ts'
import type { Complaint } from './messages.ts'
import { ENV_NAME } from './schema/schema.ts'
import type { WrittenHub } from './written.ts'
import { plenum } from '../base/findings/command-line.ts'
import { WHOLE_URL } from '../base/text/whole-url.ts'
import { envVarId, isEnvVarEntry } from './env-var-entry.ts'
import { ENV_PREFIX } from './env-var-name.ts'
import type { Json } from '../base/sensitive/index.ts'

const POINTERS = ['secret', 'connection', 'variable', 'env_var'] as const
const CONNECTION_FIELD = /^(?:host|port|schema|login|password|extra\..+)$/

const complaint = (text: string, hint?: string): Complaint => ({ code: 'hub-env-var', text, hint })

/** Returns the ID of the entry that a variable declares, or undefined if it points to another. */
export function declaredEnvId(project: string, name: string, written: WrittenEnvVar): string | undefined {
  if (POINTERS.some((key) => written[key] !== undefined)) return undefined
  return envVarId(project, written.vault_name ?? name, written)
}

/** Returns the keys that say where a variable's own value comes from. */
export function sourceOf(written: WrittenEnvVar): Record<string, Json> {
  const others = [...DELIVERY_KEYS, ...POINTERS, 'field', 'rotate']
  return Object.fromEntries(Object.entries(written).filter(([key]) => !others.includes(key)))
}

/** Returns the variables of each entry that has any. The one that declares an entry comes first. */
export function readEnvVars(
  { projects }: WrittenHub,
  hub: Hub,
  { findings, leftOut }: HubDocument,
): Map<DeclaredEntry, EnvVar[]> {
  const result = new Map<DeclaredEntry, EnvVar[]>()
  const listed = Object.entries(projects).flatMap(([project, { env_vars: own = {} }]) =>
    Object.entries(own).map(([name, written]) => ({
      project,
      name,
      written,
      id: declaredEnvId(project, name, written),
    })),
  )
  if (listed.length === 0) return result
  const entries = new Map(hub.entries.map((one) => [`${one.project} ${one.kind}:${one.id}`, one]))
  const ids = new Map(listed.map(({ project, name, id }) => [`${project}/${name}`, id]))
  const byName = new Map<string, DeclaredEntry[]>()
  const inServices = new Set<string>()
  for (const { project, name, written, id } of listed.toSorted((a, b) => Number(!a.id) - Number(!b.id))) {
    const fail = (problem: Complaint): void =>
      findings.error({ path: ['projects', project, 'env_vars', name], on: 'key' }, problem)
    const unfit = problemOfSource(written) ?? problemOfContainers(written, hub)
    if (unfit !== undefined) {
      fail(unfit)
      continue
    }
    const kind = POINTERS.find((one) => written[one] !== undefined) ?? 'env_var'
    const address =
      kind === 'env_var'
        ? `secret:${id ?? ids.get(`${project}/${written.env_var}`)}`
        : `${kind}:${kind === 'secret' ? `${project}/` : ''}${written[kind]}`
    const entry = kind === 'secret' && written.secret?.includes('/') ? undefined : entries.get(`${project} ${address}`)
    // The variable is not set in an environment whose overrides leave it or its entry out.
    if (leftOut?.has(`${ENV_PREFIX}${project}/${name}`) || (entry === undefined && leftOut?.has(address))) continue
    if (entry === undefined) {
      const what = kind === 'env_var' ? 'environment variable with a value of its own' : kind
      fail(complaint(`project ${project} declares no such ${what}`, 'list the variable in the project that owns it'))
      continue
    }
    const one = {
      name,
      field: fieldOf(name, kind, written),
      isFile: written.as === 'file',
      ...(written.to && { to: written.to }),
      ...(written.name && { alias: written.name }),
      ...(written.setting === true && { isSetting: true as const }),
    }
    const rival = isForAirflow(one) ? byName.get(name)?.find((first) => mayMeet(hub, first, entry)) : undefined
    const problem = rival === undefined ? problemOf(one, entry) : listedTwice(rival)
    if (problem !== undefined) fail(problem)
    for (const service of containersOf(one)) {
      const key = `${project} ${service} ${one.alias ?? name}`
      if (inServices.has(key)) fail(complaint(`service ${service} would get this name twice`, 'change `to` or `name`'))
      inServices.add(key)
    }
    if (isForAirflow(one)) append(byName, name, entry)
    append(result, entry, one)
  }
  return result
}

function problemOfSource(written: WrittenEnvVar): Complaint | undefined {
  const pointers = POINTERS.filter((key) => written[key] !== undefined)
  const sources = Object.keys(sourceOf(written))
  const isMixed = sources.length > (pointers.length > 0 ? 0 : written.external ? 1 : Infinity)
  if (pointers.length > 1 || pointers.length + sources.length === 0 || isMixed)
    return complaint('expected exactly one source of the value', 'for example { external: true } or { generate: {} }')
  if (pointers.length === 0 && written.field !== undefined)
    return complaint('this variable has no fields', 'remove `field`')
  if (pointers.length > 0 && (written.rotate ?? written.vault_name) !== undefined)
    return complaint('`rotate` and `vault_name` belong to the entry that has the value')
  if (!/^\w[\w.-]{0,199}$/.test(written.vault_name ?? '_'))
    return complaint('invalid vault_name', 'use letters, digits, `_`, `.` and `-`')
  return undefined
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

function fieldOf(name: string, kind: (typeof POINTERS)[number], { field }: WrittenEnvVar): string {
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
  if (one.name !== undefined && (services.length === 0 || isForAirflow(one)))
    return complaint('`name` applies only to compose services other than Airflow', 'list just those under `to`')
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

function problemOf(one: EnvVar, { kind, id, path, external, fields }: DeclaredEntry): Complaint | undefined {
  const { name, field } = one
  const names = [name, one.alias ?? name]
  if (!names.every((each) => ENV_NAME.test(each)))
    return complaint('invalid variable name', 'use letters, digits and underscores')
  if (names.some(isReservedName))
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
  if (isEnvVarEntry({ kind, id }) && field !== 'value')
    return complaint('this variable has no fields', 'remove `field`')
  if (kind === 'secret' && !external && !isEnvVarEntry({ kind, id }) && !fields.has(field))
    return complaint(`the secret has no field ${splitFieldPath(field).join('.')}`, 'declare the field, or set `field`')
  return undefined
}
