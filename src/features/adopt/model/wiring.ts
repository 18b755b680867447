/**
 * Connects a project's Airflow to the hub's Vault, in the files that start it. The settings of the old backend are
 * removed from all others. Pure.
 *
 * Invariant: an Airflow that reads from another lasting store is left as it is, because its secrets are not here.
 */
import { posix } from 'node:path'
import { BACKEND, shellQuote } from '../../../airflow/settings.ts'
import { type Hub, NotEditable } from '../../../hub/index.ts'
import { kwargsIn, namesOwnFile, readsOnlyHub } from '../../../sources/clean-up/index.ts'
import { BACKEND_SETTING, type ComposeWiring, OLD_FOLDER_VARIABLE, wireCompose } from './compose.ts'
import type { Deployment } from './deployment.ts'
import { ignoreFilesOf, withRunFolderIgnored } from '../../../core/runtime/docker-ignore.ts'
import type { Draft } from './draft.ts'
import { formatOf, setSetting, settingsIn } from './settings.ts'
import { SharedYaml } from './shared-yaml.ts'
import { NotWirable } from './step.ts'

export interface Wiring extends ComposeWiring {
  readonly deployment: Deployment
  /** All files that may hold settings of this Airflow. */
  readonly files: readonly string[]
  /** The command that imports from the Vault that Airflow reads today. */
  readonly importVault: string
}

export const KWARGS = 'AIRFLOW__SECRETS__BACKEND_KWARGS'

/** @throws {NotEditable} */
export function wire(draft: Draft, wiring: Wiring): void {
  const { kind, files, included = [] } = wiring.deployment
  const ruling = [...files, ...included]
  const { settings } = wiring
  for (const path of wiring.files.filter((one) => formatOf(one) !== undefined)) {
    for (const [name, value] of settingsIn(draft, path)) {
      // In the environment even an empty setting counts, and hides the one that ends in _CMD.
      const isKept = ruling.includes(path)
        ? formatOf(path) === 'compose' || settings.has(name)
        : value === '' && formatOf(path) === 'cfg'
      if (BACKEND_SETTING.test(name) && !isKept) setSetting(draft, path, name, undefined)
    }
  }
  if (kind === 'compose' || kind === 'astro') return wireServices(draft, wiring)
  const [file = ''] = ruling
  for (const [name, value] of settings) setSetting(draft, file, name, value)
}

function wireServices(draft: Draft, wiring: Wiring): void {
  const { files: own, included = [], home } = wiring.deployment
  const files = [...own, ...included]
  const settings = new Map([...wiring.settings].map(([name, value]) => [name, value.replaceAll('$', '$$$$')]))
  // The paths in an included file begin at its own folder.
  const seenFrom = (file: string, path: string): string => {
    if (!included.includes(file) || path.startsWith('/')) return path
    return posix.relative(posix.dirname(file), posix.join(home, path)).replace(/^(?!\.\.\/)/, './')
  }
  const wired = wireCompose(
    files.map((file) => {
      const text = draft.read(file)
      const mounts = wiring.mounts.map((one) => ({ ...one, source: seenFrom(file, one.source) }))
      const envFile = wiring.envFile && seenFrom(file, wiring.envFile)
      return {
        text: /^[^#\s]/m.test(text) ? text : `${text}services:\n`,
        wiring: { ...wiring, settings, mounts, envFile },
      }
    }),
  )
  for (const [index, file] of files.entries()) draft.write(file, wired[index] ?? '')
  if (draft.variable(OLD_FOLDER_VARIABLE) !== '' && !wired.some((text) => text.includes(OLD_FOLDER_VARIABLE)))
    setSetting(draft, draft.dotenv, OLD_FOLDER_VARIABLE, undefined)
  for (const name of wiring.devServers) {
    const stays = wired.some((text) => new SharedYaml(text).at(['services', name]) !== undefined)
    const fate = stays ? 'stays, because others use it or a comment accepts it' : 'is removed'
    draft.remarks.push({
      where: files.join(', '),
      text: `the dev server ${name} ${fate}. If it runs and has secrets for Airflow, copy them before you stop it: \`${wiring.importVault}\``,
    })
  }
}

/** `kwargs` are those of the old backend. Its defaults are not those of the command. */
export function importVaultCommand(kwargs: Readonly<Record<string, unknown>> = {}): string {
  const option = (flag: string, key: string, usual: string): string => {
    const value = kwargs[key]
    return `--${flag} ${shellQuote(typeof value === 'string' && value !== '' ? value : usual)}`
  }
  return [
    'plenum import vault --from-address URL --from-token-file FILE',
    option('mount', 'mount_point', 'secret'),
    option('connections-path', 'connections_path', 'connections'),
    option('variables-path', 'variables_path', 'variables'),
    ...(Number(kwargs['kv_engine_version']) === 1 ? ['--kv-version 1'] : []),
  ].join(' ')
}

/** Where Airflow finds the hub's entries. */
export interface HubPlace {
  readonly address: string
  readonly vault: Hub['vault']
}

/**
 * Whether the keyword arguments of a backend, or the command that prints them, lead to the hub's entries. Other folders
 * of the same Vault are another store.
 */
export function leadsToHub(text: string, place: HubPlace | undefined): boolean {
  if (namesOwnFile(text)) return true
  const kwargs = kwargsIn(text)
  if (kwargs === undefined || place === undefined || !text.includes(`"${place.address}"`)) return false
  return readsOnlyHub(kwargs, place.vault, 'connection') && readsOnlyHub(kwargs, place.vault, 'variable')
}

/** @throws {NotEditable} */
export function requireNoOtherStore(draft: Draft, { files, devServers, importVault }: Wiring, place: HubPlace): void {
  for (const path of files) {
    if (formatOf(path) === undefined) {
      if (!/^[^#]*AIRFLOW__SECRETS__BACKEND/m.test(draft.read(path))) continue
      throw new NotEditable(`${path} sets a secrets backend: remove that setting first`)
    }
    for (const [name, written] of settingsIn(draft, path)) {
      const value = written.replaceAll(/\$\{(\w+)[^}]*\}/g, (all, used: string) => draft.variable(used) || all)
      if (!BACKEND_SETTING.test(name) || ['', '{}', BACKEND].includes(value)) continue
      if (!leadsToHub(value, place) && !devServers.some((server) => value.includes(`//${server}:`)))
        throw new NotWirable(`${name} in ${path} leads to another store. Import its secrets, and remove that setting`, [
          importVault,
          'plenum adopt --allow-dirty',
        ])
    }
  }
}

/** Keeps `.plenum`, which has the store and all credentials, out of the images that are built from the project's folder. */
export function ignoreInBuilds(draft: Draft, paths: readonly string[], isContext: boolean): void {
  for (const file of ignoreFilesOf(paths, isContext))
    draft.attempt(file, () => draft.write(file, withRunFolderIgnored(draft.read(file))))
}
