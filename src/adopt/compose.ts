/**
 * The services of a compose file: which run Airflow, which are dev servers of Vault, and the edits that lead the first
 * to a Vault that lasts. Pure.
 *
 * Invariant: every other service means afterwards what it meant before, so none gets Airflow's credentials.
 */
import { NotEditable } from '../hub/index.ts'
import { isMapping } from '../hub/value.ts'
import type { Json } from '../sensitive/index.ts'
import { isSame, SharedYaml } from './shared-yaml.ts'

export interface ComposeWiring {
  /** As they are to be written. */
  readonly settings: ReadonlyMap<string, string>
  readonly mounts: readonly { readonly source: string; readonly target: string }[]
  /** The name by which containers reach this machine, if their Vault runs there. */
  readonly host: string | undefined
  /** Those of a Vault that is added to the file. */
  readonly services: Readonly<Record<string, Json>>
  readonly volumes: readonly string[]
  /** The dev servers that stay even if nothing uses them. */
  readonly accepted: readonly string[]
}

/** The settings that choose a secrets backend and give it its arguments. */
export const BACKEND_SETTING: RegExp = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/

export function airflowServices(yaml: SharedYaml): string[] {
  return yaml.keysAt(['services']).filter((name) => {
    if (/airflow|astro-runtime|astrocrpublic/i.test(written(yaml, name, 'image'))) return true
    if (yaml.at(['services', name, 'build']) === undefined)
      return environmentOf(yaml, name).has('AIRFLOW__CORE__EXECUTOR')
    return /AIRFLOW__|\/airflow\/dags|"airflow[ "]/.test(
      written(yaml, name, 'volumes', 'command') + [...environmentOf(yaml, name).keys()].join(),
    )
  })
}

export function devServers(yaml: SharedYaml): string[] {
  return yaml.keysAt(['services']).filter((name) => {
    if (!/["/](?:vault|openbao)[:@"]/.test(written(yaml, name, 'image'))) return false
    const command = written(yaml, name, 'entrypoint', 'command')
    // Without a command these images start a dev server.
    return command === '' || /[\s"]-dev\b/.test(command)
  })
}

export function environmentOf(yaml: SharedYaml, service: string): Map<string, string> {
  const keys = ['services', service, 'environment']
  const given = yaml.at(keys)
  if (isMapping(given)) return new Map(Object.entries(given).map(([name, value]) => [name, textOf(value)]))
  return new Map(yaml.listAt(keys).map((item) => [nameOf(item), textOf(item).replace(/^[^=]*=?/, '')]))
}

/** The host's side of what Airflow's services mount, with the defaults of variables filled in. */
export function mountedIntoAirflow(yaml: SharedYaml): string[] {
  return airflowServices(yaml)
    .flatMap((name) => yaml.listAt(['services', name, 'volumes']))
    .map((one) => textOf(isMapping(one) ? one['source'] : one).replaceAll(/\$\{\w+:?-([^}]*)\}/g, '$1'))
    .map((one) =>
      one
        .replace(/^\$\{?PWD\}?/, '.')
        .replace(/^\$\{?HOME\}?/, '~')
        .replace(/:.*/, ''),
    )
    .filter((one) => /^[.~/]/.test(one))
}

/** `others` has the text of the project's other compose and env files. @throws {NotEditable} */
export function wireCompose(text: string, wiring: ComposeWiring, others: string): string {
  try {
    return wired(new SharedYaml(text, true), wiring, others)
  } catch (error) {
    if (!(error instanceof NotEditable)) throw error
    // Other services may share the base, so each of Airflow's gets lines of its own.
    return wired(new SharedYaml(text), wiring, others)
  }
}

function wired(yaml: SharedYaml, wiring: ComposeWiring, others: string): string {
  const before = new SharedYaml(yaml.text)
  const [airflow, old] = [airflowServices(yaml), devServers(yaml)]
  for (const name of airflow) wireService(yaml, name, wiring, old)
  for (const name of before.keysAt(['services'])) {
    if (!airflow.includes(name) && !isSame(before.at(['services', name]), yaml.at(['services', name])))
      throw new NotEditable(`the service ${name} shares an anchor with Airflow, and would change with it`)
  }
  for (const name of old.filter((one) => !wiring.accepted.includes(one)))
    if (!isNeeded(yaml, name, others, name in wiring.services)) yaml.remove(['services', name])
  for (const [name, service] of Object.entries(wiring.services)) {
    if (yaml.at(['services', name]) === undefined) {
      yaml.set(['services', name], service)
      const networks = new Set(airflow.flatMap((one) => namesAt(yaml, ['services', one, 'networks'])))
      if (networks.size > 0) yaml.set(['services', name, 'networks'], [...networks.add('default')])
    } else if (!wiring.volumes.every((volume) => written(yaml, name, 'volumes').includes(volume)))
      throw new NotEditable(`another service has the name ${name}`)
  }
  for (const name of wiring.volumes) if (yaml.at(['volumes', name]) === undefined) yaml.set(['volumes', name], {})
  return yaml.text
}

function wireService(yaml: SharedYaml, name: string, wiring: ComposeWiring, old: readonly string[]): void {
  const at = (...keys: string[]): string[] => ['services', name, ...keys]
  if (yaml.at(at('network_mode')) !== undefined && Object.keys(wiring.services).length > 0)
    throw new NotEditable(`${name} has a network_mode, and would not reach a service: use --vault embedded`)
  for (const [setting, value] of wiring.settings) setEnvironment(yaml, name, setting, value)
  for (const setting of environmentOf(yaml, name).keys())
    if (BACKEND_SETTING.test(setting) && !wiring.settings.has(setting)) setEnvironment(yaml, name, setting, undefined)
  // An earlier run may have led to another environment.
  yaml.drop(at('volumes'), (one) => {
    const source = isMapping(one) ? textOf(one['source']) : ''
    return /\.plenum\/credentials\/[^/]+\/airflow$/.test(source) && !wiring.mounts.some((own) => own.source === source)
  })
  for (const mount of wiring.mounts)
    yaml.add(at('volumes'), { type: 'bind', ...mount, read_only: true, bind: { create_host_path: false } })
  // Only their owner and root can read the credentials.
  if (!/AIRFLOW_UID|^(?:0|root)\b/.test(textOf(yaml.at(at('user'))))) yaml.set(at('user'), '${AIRFLOW_UID:?}:0')
  if (wiring.host !== undefined && !written(yaml, name, 'extra_hosts').includes(wiring.host)) {
    if (isMapping(yaml.at(at('extra_hosts')))) yaml.set(at('extra_hosts', wiring.host), 'host-gateway')
    else yaml.add(at('extra_hosts'), `${wiring.host}:host-gateway`)
  }
  const isList = Array.isArray(yaml.at(at('depends_on')))
  for (const server of Object.keys(wiring.services)) {
    if (isList) yaml.add(at('depends_on'), server)
    else yaml.set(at('depends_on', server, 'condition'), 'service_healthy')
  }
  for (const server of old.filter((one) => !(one in wiring.services))) {
    if (isList) yaml.drop(at('depends_on'), (one) => one === server)
    else yaml.remove(at('depends_on', server))
  }
}

/** `undefined` removes the variable, and `null` leaves its name alone. */
export function setEnvironment(
  yaml: SharedYaml,
  service: string,
  name: string,
  value: string | null | undefined,
): void {
  const keys = ['services', service, 'environment']
  if (Array.isArray(yaml.at(keys))) {
    const item = typeof value === 'string' ? `${name}=${value}` : name
    if (value !== undefined) yaml.add(keys, item)
    yaml.drop(keys, (one) => nameOf(one) === name && (value === undefined || one !== item))
  } else if (value === undefined) yaml.remove([...keys, name])
  else yaml.set([...keys, name], value)
}

/** Whether something still waits for this server, or has its address. */
function isNeeded(yaml: SharedYaml, server: string, others: string, isNameKept: boolean): boolean {
  if (others.includes(`${server}:`)) return true
  return yaml.keysAt(['services']).some((name) => {
    if (name === server) return false
    const waits = ['depends_on', 'links'].some((key) => namesAt(yaml, ['services', name, key]).includes(server))
    return (
      (waits && !isNameKept) || written(yaml, name, 'environment', 'command', 'entrypoint').includes(`//${server}:`)
    )
  })
}

function namesAt(yaml: SharedYaml, keys: readonly string[]): string[] {
  return isMapping(yaml.at(keys)) ? yaml.keysAt(keys) : yaml.listAt(keys).map(textOf)
}

/** Parts of a service as JSON, to search in. */
function written(yaml: SharedYaml, service: string, ...keys: readonly string[]): string {
  return keys.map((key) => JSON.stringify(yaml.at(['services', service, key]))).join('')
}

function nameOf(item: Json): string {
  return textOf(item).replace(/=.*/s, '')
}

export function textOf(value: Json | undefined): string {
  return typeof value === 'string' ? value : value === undefined || value === null ? '' : JSON.stringify(value)
}
