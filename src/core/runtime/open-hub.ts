/**
 * Opens the hub that a command works on: finds plenum.yaml, reads it and the files and variables that it refers to, and
 * reports every mistake in it. The only place where `hub/` gets access to the environment variables and the disk.
 */
import { existsSync, lstatSync, readlinkSync, statSync } from 'node:fs'
import { basename, relative } from 'node:path'
import {
  type Declaration,
  type Hub,
  type HubFiles,
  type HubMessage,
  MAX_HUB_SIZE,
  loadHub,
  type ReferenceCheck,
  readHubText,
  type VaultTarget,
} from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { readBytes, textWithGaps } from '../../base/text/index.ts'
import { type ConfigFolder, configFolder } from './config-folder.ts'
import type { ConsentOptions } from './consent.ts'
import { CommandError, type Problem, ProblemsError, systemHint } from '../../base/findings/failure.ts'
import { findHub, type FoundHub } from './find-hub.ts'
import { readKnownStores } from './known-stores.ts'
import { prepareRunFolder, type RunFolder, runFolder } from './run-folder.ts'
import { hasStore, homesIn, locateStores, prepareStoreFolder, requireStoreConsent } from './store-location.ts'
import { findStores, isMixed, type Stores } from './stores.ts'
import { type Observer, silent, warn } from './observer.ts'
import { envSourceOf, type ProcessEnvOptions, type ProcessEnvSource } from './process-env.ts'

export * from './find-hub.ts'

/** Which hub, and which of its environments. */
export interface HubOptions extends ProcessEnvOptions, ConsentOptions {
  /** The folder of plenum.yaml, or the file. Default: the nearest one upwards. */
  readonly hub?: string | undefined
  readonly environment: string
  /** The command that `plenum history` shows for the changes, such as `import vault`. Default: `library`. */
  readonly commandName?: string | undefined
}

/** `HubOptions` for work that does not depend on where plenum.yaml is. */
export type EnvironmentOptions = Omit<HubOptions, 'hub'>

/** A hub with the environment that the command asked for, and the folders that go with it. */
export interface OpenHub extends ConsentOptions, Pick<HubOptions, 'commandName'> {
  readonly hub: Hub
  readonly environment: string
  readonly target: VaultTarget
  /** The environment variables that the hub was opened with. Every operation on it reads these. */
  readonly env: ProcessEnvSource
  readonly files: HubFiles
  readonly run: RunFolder
  readonly stores: Stores
  /** The embedded store has the history of other environments too. Default false. */
  readonly hasMixedHistory?: boolean
  readonly config: ConfigFolder
  /** For work on somebody else's behalf: every login is this token, and a stopped embedded server is not opened. */
  readonly onlyToken?: Sensitive<string> | undefined
  /** The unlisted server through which this process uses a stopped store. See borrowed-store.ts. */
  readonly borrowed?: { readonly address: string; readonly storeId: string } | undefined
}

/** The files that `hub/` may read. A file that does not exist or cannot be read gives `undefined`. */
const DISK: HubFiles = {
  read: readFile,
  isFolder: (path) => statSync(path, { throwIfNoEntry: false })?.isDirectory() === true,
  readLink,
}

/**
 * `references` is `unchecked` for commands that need no values: verifying, showing settings. `{ project }` is for work on
 * one project, which needs no values of others.
 * @throws {ProblemsError} with every error of the file. Warnings go to the observer.
 */
export function openHub(options: HubOptions, observer: Observer, references: ReferenceCheck = 'required'): OpenHub {
  const found = findHub(options.hub)
  return openHubText(found, readHubFile(found.file), options, observer, references)
}

/** Reads the hub's files again, for the same environment and with the same variables. @throws {ProblemsError} */
export function reopenHub(open: OpenHub, references: ReferenceCheck): OpenHub {
  const { hub, environment, env, consent, commandName, onlyToken, borrowed } = open
  const options = { hub: hub.file, environment, processEnv: env.all(), consent, commandName }
  return { ...openHub(options, silent, references), onlyToken, borrowed }
}

/** The references that a plan of this project needs, or of the whole hub when there is none. */
export function referencesOf(project: string | undefined): ReferenceCheck {
  return project === undefined ? 'by-project' : { project, alone: true }
}

/** Like `openHub`, for texts that are not written to their files yet. @throws {ProblemsError} */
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
  const result = loadHub({ file, ...texts, env, files: DISK, references, environment })
  for (const { message: text, ...problem } of result.warnings.map(problemOf))
    observer.tell({ kind: 'warning', text, ...problem })
  if (result.kind === 'errors') throw new ProblemsError(result.errors.map(problemOf))
  const config = configFolder({ env: env.all() })
  const data = locateStores({ hub: result.hub, config }).folder
  const stores = findStores(data, embeddedOf(result.hub))
  const run = runFolder(folder, environment, stores.first, data)
  const isFormerDev = environment === 'dev' && stores.first === 'dev' && hasStore(run.home)
  const hub = isFormerDev ? withDev(result.hub, observer) : result.hub
  if (typeof references === 'object') requireProject(hub, references.project)
  const target = hub.environments.get(environment)
  if (target === undefined) throw unknownEnvironment(hub, environment)
  const hasMixedHistory = target.kind === 'embedded' && isMixed(data, stores, environment)
  return {
    hub,
    environment,
    target,
    env,
    files: DISK,
    run,
    stores,
    hasMixedHistory,
    config,
    consent: options.consent,
    commandName: options.commandName,
  }
}

/** `dev` is implied until `environments` is written. A hub that has used it keeps it, and no other hub gains one. */
function withDev(hub: Hub, observer: Observer): Hub {
  if (hub.environments.has('dev')) return hub
  warn(
    observer,
    `${shown(hub.file)} does not declare dev; using the store that dev has on this machine`,
    `${DECLARE_DEV}, or choose another environment with -e`,
    'environment-undeclared',
  )
  return { ...hub, environments: new Map([['dev', { kind: 'embedded' }], ...hub.environments]) }
}

const DECLARE_DEV = 'add  dev: { vault: embedded }  under environments'

/** The folders of another environment of the same hub. */
export function runOf({ hub, stores, run }: Pick<OpenHub, 'hub' | 'stores' | 'run'>, environment: string): RunFolder {
  return runFolder(hub.folder, environment, stores.first, run.data)
}

/** Where the environment's records about backups and removed entries are. Those of an embedded one stay with its store. */
export function recordsFolder({ target, run }: Pick<OpenHub, 'target' | 'run'>): string {
  return target.kind === 'embedded' ? run.data : run.path
}

/** @throws {CommandError} */
export function prepareRecordsFolder(hub: OpenHub): void {
  if (recordsFolder(hub) === hub.run.path) prepareRunFolder(hub.run)
  else prepareStoreFolder(hub)
}

/** Undefined if plenum.yaml has mistakes. Reports nothing, and needs no environment or value. */
export function peekHub({ file }: FoundHub, options: EnvironmentOptions): Hub | undefined {
  const text = textWithGaps({ bytes: readFile(file) ?? Buffer.alloc(0) })
  const { environment } = options
  const result = loadHub({ file, text, env: envSourceOf(options), files: DISK, references: 'unchecked', environment })
  return result.kind === 'errors' ? undefined : result.hub
}

/**
 * Finds the folder of an environment's embedded server. Works even if plenum.yaml has mistakes, so that nobody has to
 * correct them just to stop a server. `dev` is the default of `-e`: in a hub without `dev` it means the first
 * environment.
 * @throws {CommandError} if the hub does not have the environment, or this folder may not use its store
 */
export function findRun(options: HubOptions): RunFolder {
  const { hub: given, environment } = options
  const found = findHub(given)
  const { folder } = found
  const hub = peekHub(found, options)
  const config = configFolder({ env: envSourceOf(options).all() })
  const declared = locateStores({ hub: hub ?? found, config }).folder
  // A server keeps running when `store` is changed or cannot be read.
  const last = readKnownStores(config, { folder })?.folder
  const isStranded = last !== undefined && (hub === undefined || !homesIn(declared).some(hasStore))
  const store = last?.startsWith(config.namedStores) === true ? basename(last) : undefined
  const owner = { hub: isStranded ? { folder, store } : (hub ?? found), config }
  // Without consent the folder is an empty `.plenum`, which would hide a server that runs.
  if (hub?.environments.get(environment)?.kind !== 'remote') requireStoreConsent(owner)
  const data = locateStores(owner).folder
  const { first } = findStores(data, hub === undefined ? [] : embeddedOf(hub))
  const run = runFolder(folder, environment, first, data)
  if (hub?.environments.has(environment) ?? existsSync(run.home)) return run
  if (environment === 'dev') return runFolder(folder, first, first, data)
  if (hub !== undefined) throw unknownEnvironment(hub, environment)
  return run
}

/** Names of the embedded environments, in the order of plenum.yaml. */
export function embeddedOf({ environments }: Hub): string[] {
  return [...environments].flatMap(([name, { kind }]) => (kind === 'embedded' ? [name] : []))
}

/** The command line for this environment: `plenum up`, `plenum up -e staging`. */
export function callFor(command: string, { environment }: Pick<OpenHub, 'environment'>): string {
  return environment === 'dev' ? `plenum ${command}` : `plenum ${command} -e ${environment}`
}

/** A path for messages: relative to the current folder if that is shorter. */
export function shown(path: string, from: string = process.cwd()): string {
  const way = relative(from, path)
  return way === '' ? '.' : way.length < path.length ? way : path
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
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new CommandError('hub-unreadable', `${shown(file)} cannot be read: ${why}`, {
      hint: systemHint(cause) ?? 'see who owns it and what its permissions allow',
      cause,
    })
  }
}

function readFile(path: string): Buffer | undefined {
  try {
    return readBytes(path)
  } catch (error) {
    // `hub/` reports the reference that needs this file, with its line in plenum.yaml.
    if (isBadPath(error)) return undefined
    throw error
  }
}

function readLink(path: string): string | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true ? readlinkSync(path) : undefined
  } catch (error) {
    // What cannot be examined cannot be read either.
    if (isBadPath(error)) return undefined
    throw error
  }
}

/** Node refuses a path with a NUL character before any system call. */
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
  throw new CommandError('project-unknown', `${shown(file)} has no project ${JSON.stringify(project)}`, {
    hint: `it has: ${projects.map(({ name }) => name).join(', ')}; choose one with --project`,
    status: 2,
  })
}

function unknownEnvironment(hub: Hub, environment: string): CommandError {
  const known = [...hub.environments.keys()]
  return new CommandError(
    'environment-unknown',
    `${shown(hub.file)} has no environment ${JSON.stringify(environment)}`,
    {
      hint:
        known.length === 0
          ? `declare it:  environments: { ${environment}: { vault: embedded } }`
          : `it has: ${known.join(', ')}; choose one with -e${environment === 'dev' ? `, or ${DECLARE_DEV}` : ''}`,
      status: 2,
    },
  )
}
