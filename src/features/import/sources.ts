/**
 * Opens and reads the files and databases that an import uses. A Vault source needs a client, so it is read in
 * `selection.ts` instead.
 */
import { join, resolve } from 'node:path'
import { shellWords } from '../../airflow/index.ts'
import { type EnvSource, parseDotenv } from '../../hub/index.ts'
import {
  type AirflowDatabase,
  airflowHomeSettings,
  type DatabaseOptions as DriverOptions,
  type DatabaseTarget,
  openAirflowDatabase,
  parseDsn,
} from '../../airflow/db/index.ts'
import {
  createRowReader,
  ImportError,
  readAirflowDatabase,
  readAirflowExport,
  readAirflowSettings,
  readCompose,
  readEnvFiles,
  readHelm,
  type Reading,
  requiredVersions,
  type DetectedVersion,
  type TextFile,
  type TextFiles,
} from '../../sources/read/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { decodeText } from '../../base/text/index.ts'
import { CONNECT_MS, databaseOfStack, openInStack } from './compose/database.ts'
import { containersError, findStack, mayHaveData, type Stack } from './compose/stack.ts'
import { commandRequest, requireDatabaseConsent } from './database-consent.ts'
import { bytesOf, diskFilesWith, openText } from './files.ts'
import { filesOfFolder, type FolderFiles, type TextSource } from './folder.ts'
import type { ImportOptions, ImportSource, SourceOptions } from './options.ts'
import { UnreadableSources } from './missing.ts'
import { openUnedited, type UneditedFile, withoutEdits } from './unedited-files.ts'
import { reading } from './reading.ts'
import { run } from '../../base/system/run.ts'
import { TRUST_HINT } from '../../core/runtime/consent.ts'
import { envSourceOf, homeOf, processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'

/** Airflow's database, with the keys that decrypt its rows. */
export interface DatabaseSource {
  readonly target: DatabaseTarget
  readonly fernetKeys: Sensitive<string> | undefined
  readonly facts: readonly string[]
  /** The folder whose files configure this database. Undefined if the user specified the database. */
  readonly namedIn?: string | undefined
  /** The compose project whose containers lead to the database. */
  readonly stack?: Stack
  /** Connects through a pod. */
  readonly dial?: NonNullable<DriverOptions['dial']>
}

export interface ReadSources {
  readonly readings: readonly Reading[]
  /** The Airflow versions detected in the sources and in requirements files next to them. */
  readonly versions: readonly DetectedVersion[]
  /** The database that rows were read from. */
  readonly database: DatabaseSource | undefined
  readonly passedOver: FolderFiles['passedOver']
  /** The paths of the files that were read, as they were passed or found. */
  readonly files: readonly string[]
  /** The Airflow home that was found, when importing a whole folder. */
  readonly airflowHome: string | undefined
  /** Reads the source files again. `files` maps absolute paths to contents that replace the files on disk. */
  readonly reread: (files: ReadonlyMap<string, TextFile>) => readonly Reading[]
}

/** Every source type except `vault` and `backend`, which need the hub and are read in `selection.ts`. */
export type LocalSource = Exclude<ImportSource, 'vault' | 'backend'>

export async function readLocalSources(
  source: LocalSource,
  paths: readonly string[],
  options: ImportOptions,
  signal: AbortSignal,
): Promise<ReadSources> {
  const found =
    source === 'folder' ? filesOfFolder(paths[0] ?? '.', options, options.composeFiles) : filesGiven(source, paths)
  const { airflowHome } = found
  // `plenum import finish` requires every source to be readable. Otherwise it might remove a value that an unreadable
  // source refers to.
  const missing = new UnreadableSources(source === 'folder' && options.finish === undefined)
  const unedited = source === 'folder' ? new Map<string, UneditedFile>() : await openUnedited(paths, options, signal)
  const more = { source: 'airflow-export', files: options.exports ?? [] } as const
  const texts = [...found.texts, more]
    .map(({ source: kind, files }) => ({
      source: kind,
      files: files.filter((path) => unedited.has(resolve(path)) || missing.canOpen(kind, path)),
    }))
    .filter(({ files }) => files.length > 0)
  const rows =
    source === 'airflow-db'
      ? await readDatabase(await databaseOfSource(source, paths, options, signal), signal)
      : airflowHome === undefined || options.withoutDatabase === true
        ? undefined
        : await missing.unless('airflow-db', "Airflow's database", async () =>
            readDatabase(await databaseOf({ ...options, airflowHome }, withDotenv(dotenvOf(texts), options)), signal),
          )
  signal.throwIfAborted()
  const opened = new Set<string>()
  const reread = (instead: ReadonlyMap<string, TextFile>): Reading[] => {
    const all = texts.flatMap(({ files }) =>
      files.map((path): [string, TextFile] => [resolve(path), unedited.get(resolve(path)) ?? openText(path)]),
    )
    // A file is parsed twice if the user passed it and a compose file also refers to it. Reuse the opened file, so that
    // both parses see the same name and contents.
    const given = new Map([...all, ...instead, ...unedited])
    const named = remembering(diskFilesWith(given), opened)
    return texts.map(({ source: kind, files }) => {
      const own = files.flatMap((path) => given.get(resolve(path)) ?? [])
      return withoutEdits(READERS[kind](own, { named, calledIn: found.calledIn, options }), unedited)
    })
  }
  const read = [...(rows === undefined ? [] : [rows.reading]), ...reread(new Map())]
  const readings = missing.besides(read)
  if (readings.length > 0 || options.mayBeEmpty === true) {
    const files = texts.flatMap((text) => text.files)
    // Do not report a file as skipped if it was read through a compose file, for example as an env file.
    const passedOver = found.passedOver.filter(({ file }) => !opened.has(resolve(file)))
    const versions = [
      ...readings.flatMap((one) => one.versions ?? []),
      ...found.requirements.flatMap((path) => diskFilesWith(new Map()).read(path) ?? []).flatMap(requiredVersions),
    ]
    return { readings, versions, database: rows?.source, reread, passedOver, files, airflowHome }
  }
  const calls = found.passedOver.map(({ call }) => `\`${call}\``)
  throw new ImportError('import-nothing-found', `no importable sources found in ${paths[0] ?? '.'}`, {
    hint:
      calls.length === 0
        ? DEFAULT_NAMES
        : `some files were skipped because they have nonstandard names or belong to other environments; to import them, run:\n${calls.join('\n')}`,
  })
}

const DEFAULT_NAMES =
  'Plenum looks for airflow.cfg, airflow.db, .env, compose files, Dockerfile, devcontainer.json, exports (connections.json, variables.json …), airflow_settings.yaml and values.yaml'

/** Wraps `files` so that the absolute path of each file that is read is added to `paths`. */
function remembering(files: TextFiles, paths: Set<string>): TextFiles {
  return {
    read(path, from) {
      const file = files.read(path, from)
      if (file !== undefined) paths.add(file.path)
      return file
    },
  }
}

function dotenvOf(texts: FolderFiles['texts']): TextFile[] {
  return texts.flatMap(({ source, files }) => (source === 'env-file' ? files.map(openText) : []))
}

function filesGiven(source: Exclude<LocalSource, 'folder'>, files: readonly string[]): FolderFiles {
  const texts = source === 'airflow-db' ? [] : [{ source, files }]
  return { calledIn: undefined, airflowHome: undefined, texts, passedOver: [], requirements: [] }
}

interface SourceReaderContext {
  /** Reads the files that the sources refer to, such as env files and compose secrets. */
  readonly named: TextFiles
  readonly calledIn: FolderFiles['calledIn']
  readonly options: ImportOptions
}

/** The function that reads each kind of file. */
const READERS: Readonly<Record<TextSource, (files: readonly TextFile[], around: SourceReaderContext) => Reading>> = {
  'env-file': (files, { options }) => readEnvFiles(files, { env: envSourceOf(options) }),
  compose: (files, { named, calledIn, options }) =>
    readCompose(files, { env: envSourceOf(options), files: named, calledIn }),
  'airflow-export': (files, { options: { what } }) => readAirflowExport(files, { what }),
  'airflow-settings': (files) => readAirflowSettings(files),
  helm: (files, { options }) => readHelm(files, options.valuesLayers),
}

/** The options that locate Airflow's database. */
export type DatabaseOptions = Pick<
  ImportOptions,
  'airflowHome' | 'dsn' | 'fernetKeyFile' | 'schema' | 'writeDsn' | 'mayRun' | 'processEnv' | 'consent'
>

/**
 * Finds the database. Requires the user's consent if the database is configured in a folder's files.
 * @throws {ImportError | CommandError}
 */
export async function databaseOf(options: DatabaseOptions, env?: EnvSource): Promise<DatabaseSource> {
  const source = await findDatabase(options, env)
  if (source.namedIn !== undefined) await requireDatabaseConsent(source.namedIn, source.target, options)
  return source
}

/**
 * Finds the database and the keys that decrypt its rows. The caller must call `requireDatabaseConsent` before
 * connecting.
 * @throws {ImportError | CommandError}
 */
export async function findDatabase(
  options: DatabaseOptions,
  env: EnvSource = envSourceOf(options),
): Promise<DatabaseSource> {
  const { dsn, fernetKeyFile, schema, airflowHome, mayRun, consent } = options
  if (dsn !== undefined) {
    const target = parseDsn(sensitive(dsn), schema === undefined ? {} : { schema })
    return { target, fernetKeys: fernetKeyFile === undefined ? undefined : keysIn(fernetKeyFile), facts: [] }
  }
  const home = resolve(airflowHome ?? defaultAirflowHome(options))
  const own = processEnvOf(options)
  // Plenum trusts the settings in the user's own environment variables and default Airflow home, and uses them without
  // asking for consent.
  const isUsers = (where: string): boolean => airflowHome === undefined || own[where] !== undefined
  const run = async (command: string, where: string): Promise<Sensitive<string>> => {
    const isAllowed =
      mayRun === undefined
        ? isUsers(where) || ((await consent?.obtain(commandRequest(home, where, command))) ?? true)
        : await mayRun(where)
    if (isAllowed) return runCommand(command, own)
    throw new ImportError(
      'import-command',
      `the database was not read, because the command in ${where} was not approved`,
      {
        hint: `review that command first; ${mayRun === undefined ? TRUST_HINT : 'then rerun Plenum without --dry-run, and confirm at the prompt or pass --yes'}`,
      },
    )
  }
  const settings = await airflowHomeSettings({ home, env, runCommand: run, readFile: readConfig })
  const fernetKeys = fernetKeyFile === undefined ? settings.fernetKeys : keysIn(fernetKeyFile)
  const { target, facts, urlFrom } = settings
  return { target, fernetKeys, facts, namedIn: urlFrom === undefined || isUsers(urlFrom) ? undefined : home }
}

export function defaultAirflowHome(options: ProcessEnvOptions): string {
  const env = processEnvOf(options)
  return env['AIRFLOW_HOME'] ?? join(homeOf(env), 'airflow')
}

/**
 * Adds the variables from `.env` files, where a containerized Airflow usually has its settings. The process environment
 * takes precedence.
 */
function withDotenv(files: readonly TextFile[], options: ProcessEnvOptions): EnvSource {
  const env = envSourceOf(options)
  const layers = files.map((file) => parseDotenv(decodeText(file), env).values)
  return {
    get: (name) =>
      env.get(name) ?? layers.map((values) => values.get(name)?.value.reveal()).find((value) => value !== undefined),
  }
}

function keysIn(path: string): Sensitive<string> {
  return reading(path, () => sensitive(decodeText({ bytes: bytesOf(resolve(path), path), shown: path }).trim()))
}

/** Reads a config file, or returns undefined if it cannot be opened. */
function readConfig(path: string): string | undefined {
  try {
    return decodeText({ bytes: bytesOf(path), shown: path })
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return undefined
    throw error
  }
}

export interface DatabaseRows {
  readonly source: DatabaseSource
  readonly reading: Reading
}

export async function readDatabase(source: DatabaseSource, signal: AbortSignal): Promise<DatabaseRows> {
  const rows = createRowReader(source.fernetKeys)
  const database = await openSource(source, { target: source.target, access: 'read' })
  try {
    const read = await readAirflowDatabase(database, rows, signal)
    return { source, reading: { ...read, facts: [...source.facts, ...read.facts] } }
  } finally {
    await database.close()
  }
}

/** Returns the folder's database when importing a folder, and otherwise the database specified in the options. */
export async function databaseOfSource(
  source: ImportSource,
  paths: readonly string[],
  options: SourceOptions,
  signal: AbortSignal,
): Promise<DatabaseSource> {
  const { compose, fernetKeyFile, processEnv } = options
  if (compose !== undefined) {
    const stack = await findStack(compose, { processEnv, signal })
    if (!(await mayHaveData(stack)))
      throw containersError(`the compose project ${stack.name} has no database yet`, 'run `docker compose up -d`')
    const found = await databaseOfStack(stack, options)
    return fernetKeyFile === undefined ? found : { ...found, fernetKeys: keysIn(fernetKeyFile) }
  }
  if (source !== 'folder' || options.dsn !== undefined) return databaseOf(options)
  const { airflowHome, texts } = filesOfFolder(paths[0] ?? '.', options)
  return databaseOf(
    { ...options, ...(airflowHome === undefined ? {} : { airflowHome }) },
    withDotenv(dotenvOf(texts), options),
  )
}

/**
 * Opens the database for writing. Uses `--write-dsn` if it is set. Otherwise reuses the connection settings for
 * reading.
 */
export async function openForWriting(options: DatabaseOptions, source: DatabaseSource): Promise<AirflowDatabase> {
  const { writeDsn } = options
  const { schema } = source.target
  const target =
    writeDsn === undefined ? source.target : parseDsn(sensitive(writeDsn), schema === undefined ? {} : { schema })
  return openSource(source, { target, access: 'write' })
}

export function openSource({ stack, dial }: DatabaseSource, options: DriverOptions): Promise<AirflowDatabase> {
  if (stack !== undefined) return openInStack(stack, options)
  return openAirflowDatabase({ ...options, ...(dial && { dial, timeoutMs: CONNECT_MS }) })
}

/** The timeout for a `_CMD` setting's command, in milliseconds. */
const COMMAND_TIMEOUT = 30_000

/**
 * Runs the command of an Airflow `_CMD` setting, and returns its output as the setting's value. Like Airflow, this does
 * not use a shell.
 */
async function runCommand(command: string, env: NodeJS.ProcessEnv): Promise<Sensitive<string>> {
  const [program, ...args] = shellWords(command) ?? []
  if (program === undefined) throw commandFailed()
  const { failure, stdout } = await run(program, args, { env, timeoutMs: COMMAND_TIMEOUT })
  if (failure !== undefined) throw commandFailed()
  return sensitive(stdout.trimEnd())
}

/**
 * Creates the error for a failed `_CMD` command. The command's output is omitted, because it may contain the secret.
 */
function commandFailed(): ImportError {
  return new ImportError('import-command', 'the command in an Airflow _CMD setting failed', {
    hint: 'run the command yourself as the same user to see the error; Airflow runs it without a shell',
  })
}
