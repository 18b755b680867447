/**
 * Connects a project's Airflow to the hub's Vault by editing the compose files that start Airflow. Also removes the old
 * backend's settings from all other files. Pure.
 *
 * Invariant: if Airflow already uses another persistent secret store, its settings are left unchanged. `plenum adopt`
 * does not import that store's secrets, so switching backends would cut Airflow off from them.
 */
import { posix } from 'node:path'
import { BACKEND_CLASS_VARIABLES, importBackend } from '../../../airflow/other-backend.ts'
import { BACKEND, PLENUM_BACKEND, shellQuote } from '../../../airflow/settings.ts'
import { backendFolders } from '../../../airflow/backend-folders.ts'
import type { Hub } from '../../../hub/index.ts'
import { OBJECT_KINDS } from '../../../hub/layout.ts'
import { type Kwargs, refersToPlenumFile, readsOnlyHub } from '../../../sources/clean-up/backend-reach.ts'
import type { Facts } from '../../doctor/index.ts'
import { BACKEND_SETTING, type ComposeWiring, isReplaced, wireCompose } from './compose.ts'
import type { Deployment } from './deployment.ts'
import { ignoreFilesOf, withRunFolderIgnored } from '../../../core/runtime/docker-ignore.ts'
import type { Draft } from './draft.ts'
import { formatOf, setSetting, settingsIn } from './settings.ts'
import { SharedYaml } from './shared-yaml.ts'
import { NotWirable, rerunAdopt } from './step.ts'
import { jsonObjectOf } from '../../../airflow/index.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface Wiring extends ComposeWiring {
  readonly deployment: Deployment
  /** All files that may contain settings for this Airflow. */
  readonly files: readonly string[]
  /** The commands that import secrets from the Vault that Airflow currently uses. */
  readonly importVault: readonly string[]
}

export const KWARGS = 'AIRFLOW__SECRETS__BACKEND_KWARGS'

/** @throws {NotEditable} */
export function wire(draft: Draft, wiring: Wiring): void {
  const { files, included = [] } = wiring.deployment
  for (const path of wiring.files.filter((one) => formatOf(one) !== undefined)) {
    for (const [name, value] of settingsIn(draft, path)) {
      // An environment variable overrides its `_CMD` variant even when its value is empty.
      const isKept = [...files, ...included].includes(path) || (value === '' && formatOf(path) === 'cfg')
      if (BACKEND_SETTING.test(name) && !isKept) setSetting(draft, path, name, undefined)
    }
  }
  wireServices(draft, wiring)
}

function wireServices(draft: Draft, wiring: Wiring): void {
  const { files: own, included = [], home } = wiring.deployment
  const files = [...own, ...included]
  const settings = new Map([...wiring.settings].map(([name, value]) => [name, value.replaceAll('$', '$$$$')]))
  // Paths in an included file are relative to that file's folder.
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
        isIncluded: included.includes(file),
        wiring: { ...wiring, settings, mounts, envFile },
      }
    }),
  )
  for (const [index, file] of files.entries()) draft.write(file, wired[index] ?? '')
  for (const name of wiring.devServers) {
    const stays =
      !isReplaced(name, wiring) && wired.some((text) => new SharedYaml(text).at(['services', name]) !== undefined)
    const fate = stays
      ? 'is kept, because it is still in use or a comment suppresses its `plenum doctor` finding'
      : 'is removed'
    draft.remarks.push({
      where: files.join(', '),
      text: `the Vault dev server ${name} ${fate}. If it is running and has secrets for Airflow, import them before you stop it: \`${wiring.importVault.join('` and `')}\``,
    })
  }
}

/**
 * Builds one import command for each folder that the old backend reads. Folders that `kwargs` do not show are left for
 * the user to fill in.
 */
export function importVaultCommands(kwargs: Kwargs | undefined): string[] {
  const known = backendFolders(kwargs ?? { mount_point: null }).filter(({ mount, path }) => mount !== '' && path !== '')
  const unknown = OBJECT_KINDS.map((kind) => ({ kind, mount: 'MOUNT', path: 'FOLDER', isVersioned: true }))
  return (known.length > 0 ? known : unknown).map(({ kind, mount, path, isVersioned }) =>
    [
      commandLine('import vault --from-address URL --from-token-file FILE'),
      `--mount ${shellQuote(mount)} --prefix ${shellQuote(path)} --${kind}s-path ${shellQuote(path)}`,
      ...(isVersioned ? [] : ['--kv-version 1']),
    ].join(' '),
  )
}

/** Returns the commands that can read the project's current backend. `import vault` reads only a Vault. */
export function importCommands({ settings }: Facts, { kind }: Deployment, kwargs: Kwargs | undefined): string[] {
  const classes = settings.filter(({ name, value }) => BACKEND_CLASS_VARIABLES.includes(name) && value !== '')
  const known = classes.filter(({ value }) => value.includes('.'))
  if (known.length > 0 && known.every(({ value }) => value.includes(BACKEND) || value.includes(PLENUM_BACKEND)))
    return importVaultCommands(kwargs)
  return [kind === 'helm' ? `${importBackend()} --kubectl` : importBackend()]
}

/** Where Airflow finds the hub's entries. */
export interface HubVaultLocation {
  readonly address: string
  readonly vault: Hub['vault']
}

/**
 * Checks whether a backend's keyword arguments point to the hub's entries. `text` may also be the command that prints
 * those arguments. A backend that reads other folders in the same Vault counts as a different secret store.
 */
export function leadsToHub(text: string, place: HubVaultLocation | undefined): boolean {
  if (refersToPlenumFile(text)) return true
  const kwargs = jsonObjectOf(text)
  if (kwargs === undefined || place === undefined || !text.includes(`"${place.address}"`)) return false
  return readsOnlyHub(kwargs, place.vault, 'connection') && readsOnlyHub(kwargs, place.vault, 'variable')
}

/** @throws {NotEditable} */
export function requireNoOtherStore(
  draft: Draft,
  { files, devServers }: Wiring,
  place: HubVaultLocation,
  importers: readonly string[],
): void {
  const commands = [...importers, rerunAdopt()]
  for (const path of files) {
    if (formatOf(path) === undefined) {
      if (!/^[^#]*AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/m.test(draft.read(path))) continue
      throw new NotWirable(
        `${path} configures a secrets backend. Import its secrets, then remove that setting`,
        commands,
      )
    }
    for (const [name, written] of settingsIn(draft, path)) {
      const value = written.replaceAll(/\$\{(\w+)[^}]*\}/g, (all, used: string) => draft.variable(used) || all)
      if (!BACKEND_SETTING.test(name) || ['', '{}', BACKEND, PLENUM_BACKEND].includes(value)) continue
      if (!leadsToHub(value, place) && !devServers.some((server) => value.includes(`//${server}:`)))
        throw new NotWirable(
          `${name} in ${path} points to another secret store. Import its secrets, then remove that setting`,
          commands,
        )
    }
  }
}

/** Excludes `.plenum`, which contains the store and all credentials, from images built from the project's folder. */
export function ignoreInBuilds(draft: Draft, paths: readonly string[], isContext: boolean): void {
  for (const file of ignoreFilesOf(paths, isContext))
    draft.attempt(file, () => draft.write(file, withRunFolderIgnored(draft.read(file))))
}
