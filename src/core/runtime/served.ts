/**
 * Records which environment a folder's containers read, in a hub with `airflow.compose`.
 *
 * The choice is kept in the checkout, where every user finds it, and outside, where `git clean` leaves it.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { readStoredRecord } from '../../base/text/index.ts'
import type { Hub, VaultTarget } from '../../hub/index.ts'
import { declaredName } from '../../hub/prefix.ts'
import type { ConfigFolder } from './config-folder.ts'
import { realPath } from '../../base/system/programs.ts'
import { credentialFiles, WRITER } from './credential-files.ts'
import { type RunFolder, runPath } from './run-folder.ts'
import { findServiceStore } from './service/store.ts'
import { withSettings } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** What `credentials join --compose` leaves in the host's folder under /etc. */
export interface JoinedHost {
  /** As in plenum.yaml. */
  readonly hub: string
  readonly environment: string
  readonly folder: string
  /** The short name of Airflow's role. */
  readonly role: string
  /** The folder that Airflow's containers mount. */
  readonly mounted: string
  readonly envFolder: string
  /** The folder with the writing login, if the host has one. */
  readonly writer?: string | undefined
}

export interface Served {
  readonly environment: string
  /** Set if the host's timer provides the files. */
  readonly host?: JoinedHost | undefined
}

type ServedRecord = Partial<JoinedHost> & Pick<Served, 'environment'> & { readonly movedFrom?: string | undefined }

interface Folder {
  readonly hub: Hub
  readonly config: ConfigFolder
}

interface Selected extends Folder {
  readonly environment: string
  readonly target: VaultTarget
  readonly served?: Served | undefined
}

export const SERVED_FILE = 'served.json'

/** The folder that the committed compose file refers to. */
export const composeFolder = (hubFolder: string): string => join(runPath(hubFolder), 'compose')

/** This folder's place in the user's data folder, which no container mounts. */
export function outsideFolder(config: ConfigFolder, hubFolder: string): string {
  const digest = createHash('sha256').update(realPath(hubFolder)).digest('hex')
  return join(dirname(config.serviceData), 'folders', digest.slice(0, 32))
}

/** Keeps the writing login away from containers that mount the checkout. Those cannot reach the embedded server. */
export function withWriterOutside(run: RunFolder, config: ConfigFolder, hub: Hub): RunFolder {
  const inside = run.credentials.bind(run)
  return Object.assign(run, {
    credentials: (environment: string, role: string) =>
      role === WRITER && hub.environments.get(environment)?.kind !== 'embedded'
        ? credentialFiles(join(outsideFolder(config, hub.folder), WRITER, environment))
        : inside(environment, role),
  })
}

export function servedText(record: ServedRecord): string {
  return `${JSON.stringify({ version: 1, ...record }, undefined, 2)}\n`
}

/** @throws {CommandError} if the record is damaged: a guess could start a development Vault in production */
export function readServed(folder: string): ServedRecord | undefined {
  const file = join(folder, SERVED_FILE)
  const stored = readStoredRecord(file)
  if (stored === undefined) return undefined
  const { version, environment, ...rest } = stored
  if (version === 1 && typeof environment === 'string' && /^\w[\w.-]*$/.test(environment))
    return { ...rest, environment }
  throw new CommandError('folder-environment', `${file} is damaged or was written by a newer version of Plenum`, {
    hint: 'upgrade Plenum, or delete the file and choose the environment again',
  })
}

/** Returns where the checkout was before it was last moved. */
export function formerFolder(hubFolder: string): string | undefined {
  const { folder, movedFrom } = readServed(composeFolder(hubFolder)) ?? {}
  return [folder, movedFrom].find((path) => typeof path === 'string' && !existsSync(path))
}

/** The latest comes first. */
export function joinedHosts(hub: Hub): JoinedHost[] {
  return readdirSync('/etc')
    .filter((name) => name.startsWith(`plenum-credentials-${declaredName(hub)}`))
    .map((name) => join('/etc', name))
    .sort((a, b) => statSync(b).mtimeMs - statSync(a).mtimeMs)
    .flatMap((folder) => readServed(folder) ?? [])
    .filter((one): one is JoinedHost => one.hub === declaredName(hub))
}

/** Returns undefined if nothing has chosen yet. @throws {CommandError} */
export function findServed({ hub, config }: Folder): Served | undefined {
  if (hub.airflow.compose !== true) return undefined
  const hosts = joinedHosts(hub)
  const remembered = readServed(outsideFolder(config, hub.folder))
  const chosen =
    readServed(composeFolder(hub.folder)) ??
    hosts.find(({ folder }) => folder === realPath(hub.folder)) ??
    // Another project may have been in this folder before.
    (remembered && hub.environments.has(remembered.environment) ? remembered : hosts[0])
  const environment = chosen?.environment ?? withServiceStore({ hub, config })
  return environment === undefined
    ? undefined
    : { environment, host: hosts.find((one) => one.environment === environment) }
}

/** A folder that had its service before plenum.yaml got `airflow.compose` is a developer's, and has no record. */
function withServiceStore({ hub, config }: Folder): string | undefined {
  return [...hub.environments].find(
    ([environment, { kind }]) => kind === 'service' && findServiceStore({ hub, config, environment }) !== undefined,
  )?.[0]
}

/** Whether this command provides the containers' files. Only the Vault service does so without being chosen. */
export function servesContainers({ hub, served, environment, target }: Selected): boolean {
  if (hub.airflow.compose !== true || served?.host !== undefined) return false
  return served === undefined ? target.kind === 'service' : served.environment === environment
}

/** Returns the hub with its selected environment as the folder's. `linkCompose` makes that choice last. */
export function serving<Open extends Selected>(open: Open, host?: JoinedHost): Open {
  const { hub, environment } = open
  const target = { ...open.target, containers: true as const }
  const environments = new Map(hub.environments).set(environment, target)
  return { ...open, hub: withSettings(hub, { environments }), target, served: { environment, host } }
}

/** Returns the error for a command that would start a development Vault where the containers read an external one. */
export function refusalOfLocalVault({ hub, served, environment, target }: Selected): CommandError | undefined {
  if (target.kind === 'remote') return undefined
  // A commit from before `airflow.compose` may be checked out.
  const chosen = (served ?? readServed(composeFolder(hub.folder)))?.environment
  if (chosen === undefined || (hub.environments.get(chosen)?.kind ?? 'remote') !== 'remote') return undefined
  const how = served === undefined ? 'delete .plenum/compose' : `run ${plenum('up --switch', environment)}`
  const change = served?.host === undefined ? `\nto make the containers read ${environment}, ${how}` : ''
  return new CommandError(
    'folder-environment',
    `this folder's containers read ${chosen}, so no Vault for ${environment} runs here; nothing was changed`,
    { hint: `pass -e ${chosen}${change}` },
  )
}
