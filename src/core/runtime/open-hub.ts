/**
 * Opens the hub for a command. Finds and reads plenum.yaml, reads the referenced files and variables, and reports all
 * errors. The code in `src/hub` can access environment variables and the disk only through this module.
 */
import { existsSync, lstatSync, readlinkSync, statSync } from 'node:fs'
import { basename, relative } from 'node:path'
import {
  type Declaration,
  type Hub,
  type HubFiles,
  type HubMessage,
  MAX_HUB_SIZE,
  type ReferenceCheck,
  readHubText,
  type VaultTarget,
} from '../../hub/index.ts'
import { readBytes, decodeLossy } from '../../base/text/index.ts'
import { type ConfigFolder, configFolder } from './config-folder.ts'
import type { ConsentOptions } from './consent.ts'
import { CommandError, type Problem, ProblemsError, systemHint } from '../../base/findings/failure.ts'
import { findHub, type FoundHub, NO_CHECKOUT } from './find-hub.ts'
import { readKnownStores } from './embedded/known-stores.ts'
import { prepareRunFolder, type RunFolder, runFolder } from './run-folder.ts'
import {
  hasStore,
  homesIn,
  locateStores,
  prepareStoreFolder,
  requireStoreConsent,
  withSeparateStore,
} from './store-location.ts'
import { findStores, isMixed, type Stores } from './stores.ts'
import { type Observer, silent, warn } from './observer.ts'
import { envSourceOf, type ProcessEnvOptions, type ProcessEnvSource } from './process-env.ts'
import { openCache } from '../../base/system/cache.ts'
import { makePrivateFolder } from '../../base/system/private-files.ts'
import { serviceRecords } from './service/store.ts'
import { findServed, type Served, serving, withWriterOutside } from './served.ts'
import { loadCachedHub } from './hub-cache.ts'
import { errorMessage } from '../../base/findings/coded-error.ts'
import { withOwnStoreWrites } from './own-store.ts'
import { withDefaultBackend } from './backend-choice.ts'
import { isServiceCopy } from './service-copy.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import { withSettings } from '../../hub/pages.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Endpoint } from './endpoint-type.ts'

export * from './find-hub.ts'

/** Selects a hub and one of its environments. */
export interface HubOptions extends ProcessEnvOptions, ConsentOptions {
  /**
   * The path of plenum.yaml or its folder. Default: the nearest plenum.yaml in the current folder or a parent folder.
   */
  readonly hub?: string | undefined
  readonly environment: string
  /** The command that `plenum history` shows for the changes, such as `import vault`. Default: `library`. */
  readonly commandName?: string | undefined
  /** Set by `plenum upgrade`, which may open the forms of earlier releases. */
  readonly isUpgrading?: boolean | undefined
}

/** `HubOptions` without the location of plenum.yaml. */
export type EnvironmentOptions = Omit<HubOptions, 'hub'>

/** A loaded hub, together with the selected environment and its folders. */
export interface OpenHub extends ConsentOptions, Pick<HubOptions, 'commandName' | 'isUpgrading'> {
  readonly hub: Hub
  readonly environment: string
  readonly target: VaultTarget
  /** The environment variables that the hub was opened with. All operations on the hub read these. */
  readonly env: ProcessEnvSource
  readonly files: HubFiles
  readonly run: RunFolder
  readonly stores: Stores
  /** True if the embedded store also contains the history of other environments. Default false. */
  readonly hasMixedHistory?: boolean
  /** True if plenum.yaml has no `airflow.backend`, so that `hub` has the one from backend-choice.ts. Default false. */
  readonly lacksBackendKey?: boolean
  readonly config: ConfigFolder
  /** The environment that this folder's containers read, if one was chosen. */
  readonly served?: Served | undefined
  /** Set when acting for a user of the web UI. */
  readonly visitor?: Visitor | undefined
  /**
   * Set if the embedded server is stopped and this process has started a temporary server on the same store. The
   * temporary server is not recorded in `server.json`. See borrowed-store.ts.
   */
  readonly borrowed?: { readonly address: string; readonly storeId: string } | undefined
  /** The name that the user says this hub had in Vault, with the environment's prefix. Its folders are this hub's. */
  readonly renamedFrom?: string | undefined
}

/** See visitor.ts. */
export interface Visitor {
  /** The only token that Vault gets. */
  readonly token: Sensitive<string>
  /** The running Vault, if the caller has located it. A stopped server is never started. */
  readonly endpoint?: Endpoint | undefined
  /** With `edit`, declarations may change, but never a field's source. `none` comes from `withoutCheckout`. */
  readonly checkout: 'edit' | 'read' | 'none'
}

/** File access for `hub/`. Reading a missing or unreadable file returns `undefined`. */
const DISK: HubFiles = {
  read: readFile,
  isFolder: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true,
  readLink,
}

/**
 * Finds and loads the hub, and sends any warnings to the observer.
 *
 * `references` selects which secret values must be available. Pass `unchecked` if the command needs no values (for
 * example, to verify or to show settings). Pass `{ project }` if it needs only one project's values.
 * @throws {ProblemsError} with all errors in the file
 */
export function openHub(options: HubOptions, observer: Observer, references: ReferenceCheck = 'required'): OpenHub {
  const found = findHub(options.hub)
  return openHubText(found, readHubFile(found.file), options, observer, references)
}

/** Reads the hub's files again, for the same environment and with the same variables. @throws {ProblemsError} */
export function reopenHub(open: OpenHub, references: ReferenceCheck): OpenHub {
  const { hub, environment, env, consent, commandName, isUpgrading, visitor, borrowed } = open
  const options = { hub: hub.file, environment, processEnv: env.all(), consent, commandName, isUpgrading }
  return { ...openHub(options, silent, references), visitor, borrowed }
}

/** Returns which references a plan must resolve: those of `project`, or those of the whole hub if it is undefined. */
export function referencesOf(project: string | undefined): ReferenceCheck {
  return project === undefined ? 'by-project' : { project, alone: true }
}

/** Like `openHub`, but for file contents that have not been written to disk yet. @throws {ProblemsError} */
export function openHubText(
  { file, folder }: FoundHub,
  text: string | Pick<Declaration, 'parsed' | 'projectTexts'>,
  options: EnvironmentOptions,
  observer: Observer,
  references: ReferenceCheck,
): OpenHub {
  const texts = typeof text === 'string' ? { text } : { text: text.parsed, projectTexts: text.projectTexts }
  const { environment } = options
  const env = envSourceOf(options)
  const cache = openCache(folder, env.all())
  const result = loadCachedHub({ file, ...texts, env, files: DISK, references, environment }, cache)
  for (const { message: text, ...problem } of result.warnings.map(problemOf))
    observer.tell({ kind: 'warning', text, ...problem })
  if (result.kind === 'errors') throw new ProblemsError(result.errors.map(problemOf))
  const [removed] = result.hub.removedKeys ?? []
  // Only a new invitation changes the service's copy, and backups must go on until then.
  if (removed !== undefined && options.isUpgrading !== true && !isServiceCopy({ hub: result.hub, env }))
    throw upgradeNeeded(`${removed.keys.join('.')} in ${shown(file)}`, environment)
  const config = configFolder({ env: env.all() })
  const loaded = withSeparateStore(result.hub, config)
  const location = locateStores({ hub: loaded, config })
  // This command or another may move the stores while the hub is open.
  const data = (): string => (location.kind === 'unmoved' ? locateStores({ hub: loaded, config }) : location).folder
  const stores = findStores(data(), embeddedOf(loaded))
  const run = withWriterOutside(runFolder(folder, environment, stores.first, data), config, loaded)
  const isFormerDev = environment === 'dev' && stores.first === 'dev' && hasStore(run.home)
  const hub = isFormerDev ? withDev(loaded, observer) : loaded
  if (typeof references === 'object') requireProject(hub, references.project)
  const target = hub.environments.get(environment)
  if (target === undefined) throw unknownEnvironment(hub, environment)
  const hasMixedHistory = target.kind === 'embedded' && isMixed(data(), stores, environment)
  const served = findServed({ hub, config })
  const withBackend = withDefaultBackend({
    hub,
    environment,
    target,
    env,
    files: DISK,
    run,
    stores,
    hasMixedHistory,
    lacksBackendKey: hub.airflow.backend === undefined,
    config,
    consent: options.consent,
    commandName: options.commandName,
    isUpgrading: options.isUpgrading,
    served,
  })
  const open = withOwnStoreWrites(withBackend)
  return served?.environment === environment ? serving(open, served.host) : open
}

/**
 * Adds the `dev` environment if a `dev` store exists but plenum.yaml does not declare `dev`.
 *
 * A plenum.yaml without an `environments` key has an implicit `dev` environment. This function keeps `dev` working when
 * a user later adds that key and lists only the new environments.
 */
function withDev(hub: Hub, observer: Observer): Hub {
  if (hub.environments.has('dev')) return hub
  warn(
    observer,
    `${shown(hub.file)} does not declare the dev environment; using the existing dev store on this machine`,
    `${DECLARE_DEV}, or choose another environment with -e`,
    'environment-undeclared',
  )
  return withSettings(hub, { environments: new Map([['dev', { kind: 'embedded' }], ...hub.environments]) })
}

const DECLARE_DEV = 'add  dev: { vault: embedded }  under environments'

/** Returns the folders of another environment of the same hub. */
export function runOf({ hub, stores, run }: Pick<OpenHub, 'hub' | 'stores' | 'run'>, environment: string): RunFolder {
  return runFolder(hub.folder, environment, stores.first, () => run.data)
}

/**
 * Returns the folder where Plenum keeps track of the environment's backups and removed entries. For an embedded
 * environment, this information is kept next to the store.
 */
export function recordsFolder(hub: OpenHub): string {
  const { target, run } = hub
  if (target.kind === 'service') return serviceRecords(hub)
  return target.kind === 'embedded' ? run.data : run.path
}

/** @throws {CommandError} */
export function prepareRecordsFolder(hub: OpenHub): void {
  if (hub.target.kind === 'service') makePrivateFolder(recordsFolder(hub))
  else if (recordsFolder(hub) === hub.run.path) prepareRunFolder(hub.run)
  else prepareStoreFolder(hub)
}

/**
 * Loads the hub silently. Needs neither a selected environment nor any secret values. Returns undefined if plenum.yaml
 * has errors.
 */
export function peekHub({ file, folder }: FoundHub, options: EnvironmentOptions): Hub | undefined {
  const text = decodeLossy({ bytes: readFile(file) ?? Buffer.alloc(0) })
  const { environment } = options
  const env = envSourceOf(options)
  const cache = openCache(folder, env.all())
  const result = loadCachedHub({ file, text, env, files: DISK, references: 'unchecked', environment }, cache)
  return result.kind === 'errors' ? undefined : result.hub
}

/**
 * Finds the folder of an environment's embedded server. Works even if plenum.yaml has errors, so that the user can
 * always stop the server. If `dev` (the default) is selected but does not exist, the hub's first environment is used.
 * @throws {CommandError} for any other unknown environment, or if the user has not allowed this hub folder to use the
 * store
 */
export function findRun(options: HubOptions): RunFolder {
  const { hub: given, environment } = options
  const found = findHub(given)
  const { folder } = found
  const hub = peekHub(found, options)
  const config = configFolder({ env: envSourceOf(options).all() })
  const declared = locateStores({ hub: hub ?? found, config }).folder
  // Also consider the store's last known folder. A server may still be running there if plenum.yaml is now unreadable
  // or its `store` setting has changed.
  const last = readKnownStores(config, { folder })?.folder
  const isStranded = last !== undefined && (hub === undefined || !homesIn(declared).some(hasStore))
  const store = last?.startsWith(config.namedStores) === true ? basename(last) : undefined
  const owner = { hub: isStranded ? { folder, store } : (hub ?? found), config }
  // Fail if the user has not approved the store's location. Without approval, Plenum would look in `.plenum` instead,
  // and would not find the running server.
  if (hub?.environments.get(environment)?.kind !== 'remote') requireStoreConsent(owner)
  const data = locateStores(owner).folder
  const { first } = findStores(data, hub === undefined ? [] : embeddedOf(hub))
  const run = runFolder(folder, environment, first, () => data)
  if (hub?.environments.has(environment) ?? existsSync(run.home)) return run
  if (environment === 'dev') return runFolder(folder, first, first, () => data)
  if (hub !== undefined) throw unknownEnvironment(hub, environment)
  return run
}

/** Returns the names of the embedded environments, in the order of plenum.yaml. */
export function embeddedOf({ environments }: Hub): string[] {
  return [...environments].flatMap(([name, { kind }]) => (kind === 'embedded' ? [name] : []))
}

/** Formats a path for messages. Uses the path relative to the current folder if that is shorter. */
export function shown(path: string, from: string = process.cwd()): string {
  const short = relative(from, path)
  return short === '' ? '.' : short.length < path.length ? short : path
}

/** @throws {ProblemsError | CommandError} */
export function readHubFile(file: string): string {
  const read = readHubText(file, bytesOf(file))
  if (read.kind === 'error') throw new ProblemsError([problemOf(read.error)])
  return read.text
}

function bytesOf(file: string): Buffer {
  try {
    return readBytes(file, MAX_HUB_SIZE)
  } catch (cause) {
    throw new CommandError('hub-unreadable', `cannot read ${shown(file)}: ${errorMessage(cause)}`, {
      hint: systemHint(cause) ?? "check the file's owner and permissions",
      cause,
    })
  }
}

function readFile(path: string): Buffer | undefined {
  try {
    return readBytes(path)
  } catch (error) {
    // `hub/` reports the missing file at the line of plenum.yaml that refers to it.
    if (isBadPath(error)) return undefined
    throw error
  }
}

function readLink(path: string): string | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path) : undefined
  } catch (error) {
    // Report an inaccessible path as "not a symlink". This is safe, because any attempt to read the path will fail too.
    if (isBadPath(error)) return undefined
    throw error
  }
}

/** Returns true for system call errors, and for the error that Node throws for a path with a NUL character. */
function isBadPath(error: unknown): boolean {
  return error instanceof Error && ('syscall' in error || ('code' in error && error.code === 'ERR_INVALID_ARG_VALUE'))
}

export function problemOf({ code, at, path, text, hint }: HubMessage): Problem {
  const where = `${shown(at.file)}:${at.line}:${at.column}`
  return { code, message: path === '' ? `${where}: ${text}` : `${where}: ${path}: ${text}`, hint, at }
}

/** @throws {CommandError} if the hub has no project of this name */
export function requireProject({ file, projects }: Hub, project: string): void {
  if (projects.some(({ name }) => name === project)) return
  // A hub without a checkout has only the projects that a visitor of the web UI may see.
  const [place, how] = file === NO_CHECKOUT.file ? ['your projects', ''] : [shown(file), '; choose one with --project']
  throw new CommandError('project-unknown', `project ${JSON.stringify(project)} not found in ${place}`, {
    hint: `available projects: ${projects.map(({ name }) => name).join(', ')}${how}`,
    status: 2,
  })
}

function unknownEnvironment(hub: Hub, environment: string): CommandError {
  const known = [...hub.environments.keys()]
  return new CommandError(
    'environment-unknown',
    `environment ${JSON.stringify(environment)} not found in ${shown(hub.file)}`,
    {
      hint:
        known.length === 0
          ? `declare the environment:  environments: { ${environment}: { vault: embedded } }`
          : `available environments: ${known.join(', ')}; choose one with -e${environment === 'dev' ? `, or ${DECLARE_DEV}` : ''}`,
      status: 2,
    },
  )
}
