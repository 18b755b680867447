/**
 * Edits compose files to connect Airflow's services to Vault and remove Vault dev servers. Pure.
 *
 * Invariant: the effective configuration of every other service is unchanged, so none of them gets Airflow's
 * credentials.
 */
import { NotEditable } from '../../../hub/index.ts'
import { isMapping } from '../../../hub/value.ts'
import { isSameJson, type Json } from '../../../base/sensitive/index.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { SharedYaml } from './shared-yaml.ts'
import { addVaultService, type VaultService, waitForVault } from './vault-service.ts'

export interface ComposeWiring {
  /** The names of Airflow's services. */
  readonly airflow: readonly string[]
  readonly devServers: readonly string[]
  /** The environment variables to set, exactly as they will be written. */
  readonly settings: ReadonlyMap<string, string>
  readonly mounts: readonly { readonly source: string; readonly target: string }[]
  /** An env file that `plenum up` writes. */
  readonly envFile: string | undefined
  readonly service: VaultService | undefined
  /** Returns true if something outside the compose files still needs this Vault dev server. */
  readonly stays: (server: string) => boolean
}

/** Matches the settings that select a secrets backend and pass its arguments. */
export const BACKEND_SETTING: RegExp = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/

/** The variables that the wiring itself may change. */
export const WIRING: RegExp = /^(?:PYTHONPATH$|_PIP_ADDITIONAL_REQUIREMENTS$|(?:AIRFLOW__)?PLENUM_)/

/** The settings of the page that Plenum had up to 0.4.0. */
const PAGE_SETTING = /^AIRFLOW__PLENUM__(?:PAGE|UI_URL)$/

export function environmentOf(yaml: SharedYaml, service: string): Map<string, string> {
  const keys = ['services', service, 'environment']
  const given = yaml.at(keys)
  if (isMapping(given)) return new Map(Object.entries(given).map(([name, value]) => [name, textOf(value)]))
  return new Map(yaml.listAt(keys).map((item) => [nameOf(item), textOf(item).replace(/^[^=]*=?/, '')]))
}

/** A compose file and the Vault settings to add to it. The settings differ between files only in their paths. */
interface ComposeFile {
  readonly text: string
  readonly wiring: ComposeWiring
  readonly isIncluded: boolean
}

/**
 * Returns the edited compose files. Each service is edited in the first file that defines it, unless a later file
 * replaces that definition with `!override`. If no file defines the service, it is added to the first file.
 * @throws {NotEditable}
 */
export function wireCompose(files: readonly ComposeFile[]): string[] {
  const leaksIn = (texts: readonly string[]): Leak[] =>
    files.flatMap(({ text, wiring }, index) => leaksOf(text, texts[index] ?? '', wiring))
  // The edits go as far into the shared YAML anchors as they can without affecting another service.
  const inBase = wired(files, { addsToBase: true, unshared: [] })
  if (leaksIn(inBase).length === 0) return inBase
  const unshared = new Set(leaksIn(wired(files, { addsToBase: false, unshared: [] })).map(({ key }) => key))
  const texts = wired(files, { addsToBase: false, unshared: [...unshared] })
  const [leak] = leaksIn(texts)
  if (leak === undefined) return texts
  throw new NotEditable(`the service ${leak.service} shares Airflow's ${leak.key}, which would change`)
}

interface Leak {
  readonly service: string
  readonly key: string
}

/** Returns what an edit has changed in the other services, except for those that it removed or replaced. */
function leaksOf(original: string, edited: string, wiring: ComposeWiring): Leak[] {
  const [before, after] = [new SharedYaml(original), new SharedYaml(edited)]
  const valueIn = (yaml: SharedYaml, service: string, key: string): Json | undefined =>
    key === 'environment' ? Object.fromEntries(environmentOf(yaml, service)) : yaml.at(['services', service, key])
  const kept = before.keysAt(['services']).filter((name) => after.at(['services', name]) !== undefined)
  const others = kept.filter((name) => !wiring.airflow.includes(name) && !isReplaced(name, wiring))
  return others.flatMap((service) =>
    [...new Set([before, after].flatMap((yaml) => yaml.keysAt(['services', service])))]
      .filter((key) => !isSameJson(valueIn(before, service, key), valueIn(after, service, key)))
      .map((key) => ({ service, key })),
  )
}

/** Gives a service its own `key`. A shared `environment` is merged and never copied, because it may have secrets. */
export function unshareIn(yaml: SharedYaml, service: string, key: string): void {
  const pairOf = (item: string): [string, Json] => [nameOf(item), /=(.*)/s.exec(item)?.[1] ?? null]
  yaml.unshare(['services', service, key], key === 'environment' ? pairOf : undefined)
}

interface Layout {
  readonly addsToBase: boolean
  /** The keys that each of Airflow's services gets for itself. */
  readonly unshared: readonly string[]
}

function wired(given: readonly ComposeFile[], { addsToBase, unshared }: Layout): string[] {
  const files = given.map(({ text }) => new SharedYaml(text, addsToBase))
  const having = (name: string): SharedYaml[] => files.filter((yaml) => yaml.at(['services', name]) !== undefined)
  const [main] = files
  const wiring = given[0]?.wiring
  if (main === undefined || wiring === undefined) return []
  const { airflow, devServers, service } = wiring
  const wiringOf = (yaml: SharedYaml): ComposeWiring => given[files.indexOf(yaml)]?.wiring ?? wiring
  for (const name of airflow) {
    const file = having(name).findLast((yaml) => replacesEarlier(yaml, name)) ?? having(name)[0] ?? main
    for (const key of unshared) unshareIn(file, name, key)
    wireService(file, name, wiringOf(file))
    for (const yaml of having(name)) dropOtherWiring(yaml, name, wiringOf(yaml))
    for (const yaml of service === undefined ? [] : having(name)) {
      const keys = ['services', name, 'depends_on']
      if (yaml === file || yaml.tagAt(keys) === '!override' || yaml.namesAt(keys).includes(VAULT_SERVICE))
        waitForVault(yaml, name)
    }
  }
  for (const name of devServers)
    if (!wiring.stays(name) && !files.some((yaml) => isNeeded(yaml, name, isReplaced(name, wiring))))
      for (const yaml of having(name)) yaml.remove(['services', name])
  const overrides = files.filter((_, index) => index > 0 && given[index]?.isIncluded === false)
  if (service !== undefined) addVaultService([main, ...overrides], files, service)
  return files.map(({ text }) => text)
}

/**
 * Checks whether a YAML tag discards what earlier files define for this service.
 * @throws {NotEditable} for `!reset`, which would discard new settings too.
 */
function replacesEarlier(yaml: SharedYaml, service: string): boolean {
  const parts = [[], ['volumes'], ['environment'], ['env_file']]
  const tags = parts.map((keys) => yaml.tagAt(['services', service, ...keys]))
  if (tags.includes('!reset'))
    throw new NotEditable(`!reset in the service ${service} would discard the Vault settings`)
  return tags.includes('!override')
}

/** Checks whether the Vault service takes over this dev server's name. */
export function isReplaced(server: string, { service }: ComposeWiring): boolean {
  return service !== undefined && server === VAULT_SERVICE
}

function wireService(yaml: SharedYaml, name: string, wiring: ComposeWiring): void {
  const at = (...keys: string[]): string[] => ['services', name, ...keys]
  for (const [setting, value] of wiring.settings) setEnvironment(yaml, name, setting, value)
  for (const mount of wiring.mounts)
    yaml.add(at('volumes'), { type: 'bind', ...mount, read_only: true, bind: { create_host_path: false } })
  if (wiring.envFile !== undefined) {
    if (typeof yaml.at(at('env_file')) === 'string') yaml.set(at('env_file'), yaml.listAt(at('env_file')))
    yaml.add(at('env_file'), { path: wiring.envFile, required: false })
  }
}

/** Removes the settings and mounts that lead to a dev server or to another environment. */
function dropOtherWiring(yaml: SharedYaml, name: string, wiring: ComposeWiring): void {
  const at = (...keys: string[]): string[] => ['services', name, ...keys]
  for (const setting of environmentOf(yaml, name).keys())
    if ((BACKEND_SETTING.test(setting) || PAGE_SETTING.test(setting)) && !wiring.settings.has(setting))
      setEnvironment(yaml, name, setting, undefined)
  const isOld = (path: string): boolean =>
    /\.plenum\/(?:credentials\/[^/]+\/airflow(?:\/container\b.*)?|compose\/(?:env\/airflow\.env|airflow\b.*))$/.test(
      path,
    ) &&
    path !== wiring.envFile &&
    !wiring.mounts.some(({ source }) => source === path)
  yaml.drop(at('volumes'), (one) => isMapping(one) && isOld(textOf(one['source'])))
  yaml.drop(at('env_file'), (one) => isMapping(one) && isOld(textOf(one['path'])))
  for (const server of wiring.devServers.filter((one) => !isReplaced(one, wiring))) {
    if (Array.isArray(yaml.at(at('depends_on')))) yaml.drop(at('depends_on'), (one) => one === server)
    else yaml.remove(at('depends_on', server))
  }
}

/**
 * Sets a service's environment variable. `undefined` removes the variable, and `null` writes its name without a value.
 */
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

/** Checks whether another service still depends on this server or refers to its address. */
function isNeeded(yaml: SharedYaml, server: string, isNameKept: boolean): boolean {
  return yaml.keysAt(['services']).some((name) => {
    if (name === server) return false
    const waits = ['depends_on', 'links'].some((key) => yaml.namesAt(['services', name, key]).includes(server))
    return (waits && !isNameKept) || hasAddress(written(yaml, name, 'environment', 'command', 'entrypoint'), server)
  })
}

export function hasAddress(text: string, server: string): boolean {
  return ['//', '@', '=', '"', "'"].some((before) => text.includes(`${before}${server}:`))
}

/** Returns the given keys of a service as JSON, for substring searches. */
function written(yaml: SharedYaml, service: string, ...keys: readonly string[]): string {
  return keys.map((key) => JSON.stringify(yaml.at(['services', service, key]))).join('')
}

function nameOf(item: Json): string {
  return textOf(item).replace(/=.*/s, '')
}

export function textOf(value: Json | undefined): string {
  return typeof value === 'string' ? value : value === undefined || value === null ? '' : JSON.stringify(value)
}
