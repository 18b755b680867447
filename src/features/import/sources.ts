/**
 * Opens the files and databases that an import is about, and reads them. Only another Vault is read elsewhere, in
 * `selection.ts`, because that needs a client.
 */
import { join, resolve } from 'node:path'
import { shellWords } from '../../airflow/index.ts'
import { type EnvSource, parseDotenv } from '../../hub/index.ts'
import {
  type AirflowDatabase,
  airflowHomeSettings,
  type DatabaseTarget,
  openAirflowDatabase,
  parseDsn,
} from '../../airflow/db/index.ts'
import {
  createRowReader,
  decodeText,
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
import { textWithGaps } from '../../base/text/index.ts'
import { commandRequest, requireDatabaseConsent } from './database-consent.ts'
import { bytesOf, filesNamed, openText } from './files.ts'
import { filesOfFolder, type FolderFiles, type TextSource } from './folder.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import { Missing } from './missing.ts'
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
  /** The folder whose files name it. Undefined if the user did. */
  readonly namedIn?: string | undefined
}

export interface ReadSources {
  readonly readings: readonly Reading[]
  /** The versions of Airflow that the sources, and requirements files beside them, show. */
  readonly versions: readonly DetectedVersion[]
  /** The database that rows were read from. */
  readonly database: DatabaseSource | undefined
  readonly passedOver: FolderFiles['passedOver']
  /** The paths of the files that were read, as they were given or found. */
  readonly files: readonly string[]
  /** The Airflow home of a folder that was read as a whole. */
  readonly airflowHome: string | undefined
  /** Reads the sources that are files again, with these files instead of those on the disk (by absolute path). */
  readonly reread: (files: ReadonlyMap<string, TextFile>) => readonly Reading[]
}

/** Another Vault is read elsewhere, because that needs a client. */
export type LocalSource = Exclude<ImportSource, 'vault'>

export async function readLocalSources(
  source: LocalSource,
  paths: readonly string[],
  options: ImportOptions,
  signal: AbortSignal,
): Promise<ReadSources> {
  const found =
    source === 'folder' ? filesOfFolder(paths[0] ?? '.', options, options.composeFiles) : filesGiven(source, paths)
  const { airflowHome } = found
  // Before a clean-up every source has to be readable: it might remove what an unread one still needs.
  const missing = new Missing(source === 'folder' && options.finish === undefined)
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
      ? await readDatabase(await databaseOf(options), signal)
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
    // A compose file may name files that were also given. Both readers must get the same file, under one name.
    const given = new Map([...all, ...instead, ...unedited])
    const named = remembering(filesNamed(given), opened)
    return texts.map(({ source: kind, files }) => {
      const own = files.flatMap((path) => given.get(resolve(path)) ?? [])
      return withoutEdits(READERS[kind](own, { named, calledIn: found.calledIn, options }), unedited)
    })
  }
  const read = [...(rows === undefined ? [] : [rows.reading]), ...reread(new Map())]
  const readings = missing.besides(read)
  if (readings.length > 0 || options.mayBeEmpty === true) {
    const files = texts.flatMap((text) => text.files)
    // Files that a compose file names, such as an env file, have been read already.
    const passedOver = found.passedOver.filter(({ file }) => !opened.has(resolve(file)))
    const versions = [
      ...readings.flatMap((one) => one.versions ?? []),
      ...found.requirements.flatMap((path) => filesNamed(new Map()).read(path) ?? []).flatMap(requiredVersions),
    ]
    return { readings, versions, database: rows?.source, reread, passedOver, files, airflowHome }
  }
  const calls = found.passedOver.map(({ call }) => `\`${call}\``)
  throw new ImportError('import-nothing-found', `${paths[0] ?? '.'} has nothing that Plenum can read`, {
    hint:
      calls.length === 0
        ? DEFAULT_NAMES
        : `files of other names and environments are read by calls of their own:\n${calls.join('\n')}`,
  })
}

const DEFAULT_NAMES =
  'it looks for airflow.cfg, airflow.db, .env, compose files, Dockerfile, devcontainer.json, exports (connections.json, variables.json …), airflow_settings.yaml and values.yaml'

/** Like `files`, but adds the absolute path of each file that is read to `paths`. */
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

interface Surroundings {
  /** Files that the sources name: env files, secrets. */
  readonly named: TextFiles
  readonly calledIn: FolderFiles['calledIn']
  readonly options: ImportOptions
}

/** The function that reads each kind of file. */
const READERS: Readonly<Record<TextSource, (files: readonly TextFile[], around: Surroundings) => Reading>> = {
  'env-file': (files, { options }) => readEnvFiles(files, { env: envSourceOf(options) }),
  compose: (files, { named, calledIn, options }) =>
    readCompose(files, { env: envSourceOf(options), files: named, calledIn }),
  'airflow-export': (files, { options: { what } }) => readAirflowExport(files, { what }),
  'airflow-settings': (files) => readAirflowSettings(files),
  helm: (files) => readHelm(files),
}

/** The options that say where the database is. */
export type DatabaseOptions = Pick<
  ImportOptions,
  'airflowHome' | 'dsn' | 'fernetKeyFile' | 'schema' | 'writeDsn' | 'mayRun' | 'processEnv' | 'consent'
>

/** Finds the database, and requires consent if a folder's files name it. @throws {ImportError | CommandError} */
export async function databaseOf(options: DatabaseOptions, env?: EnvSource): Promise<DatabaseSource> {
  const source = await findDatabase(options, env)
  if (source.namedIn !== undefined) await requireDatabaseConsent(source.namedIn, source.target, options)
  return source
}

/**
 * Finds the database and the keys that decrypt its rows. The caller needs `requireDatabaseConsent` before it connects.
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
  // The user's own variables, and the Airflow home that they select, need no consent.
  const isUsers = (where: string): boolean => airflowHome === undefined || own[where] !== undefined
  const run = async (command: string, where: string): Promise<Sensitive<string>> => {
    const isAllowed =
      mayRun === undefined
        ? isUsers(where) || ((await consent?.obtain(commandRequest(home, where, command))) ?? true)
        : await mayRun(where)
    if (isAllowed) return runCommand(command, own)
    throw new ImportError('import-command', `the command of ${where} was not run, so the rows were not read`, {
      hint: `look at that command; ${mayRun === undefined ? TRUST_HINT : 'without --dry-run, answer yes or add --yes'}`,
    })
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

/** A hub that runs in containers has Airflow's settings in its `.env`. The operation's own variables count before those. */
function withDotenv(files: readonly TextFile[], options: ProcessEnvOptions): EnvSource {
  const env = envSourceOf(options)
  const layers = files.map((file) => parseDotenv(decodeText(file).text, env).values)
  return {
    get: (name) =>
      env.get(name) ?? layers.map((values) => values.get(name)?.value.reveal()).find((value) => value !== undefined),
  }
}

function keysIn(path: string): Sensitive<string> {
  return reading(path, () => sensitive(textWithGaps({ bytes: bytesOf(resolve(path), path) }).trim()))
}

/** Text in an unknown encoding does not fail here, because it is probably in comments. */
function readConfig(path: string): string | undefined {
  try {
    return textWithGaps({ bytes: bytesOf(path) })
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
  const database = await openAirflowDatabase({ target: source.target, access: 'read' })
  try {
    const read = await readAirflowDatabase(database, rows, signal)
    return { source, reading: { ...read, facts: [...source.facts, ...read.facts] } }
  } finally {
    await database.close()
  }
}

/** The database of the folder, if the source is one; else the one that the options name. */
export async function databaseOfSource(
  source: ImportSource,
  paths: readonly string[],
  options: ImportOptions,
): Promise<DatabaseSource> {
  if (source !== 'folder' || options.dsn !== undefined) return databaseOf(options)
  const { airflowHome, texts } = filesOfFolder(paths[0] ?? '.', options)
  return databaseOf(
    { ...options, ...(airflowHome === undefined ? {} : { airflowHome }) },
    withDotenv(dotenvOf(texts), options),
  )
}

/** Opens the database with the right to change rows: with `--write-dsn`, else in the same way as for reading. */
export async function openForWriting(options: DatabaseOptions, source: DatabaseSource): Promise<AirflowDatabase> {
  const { writeDsn } = options
  const { schema } = source.target
  const target =
    writeDsn === undefined ? source.target : parseDsn(sensitive(writeDsn), schema === undefined ? {} : { schema })
  return openAirflowDatabase({ target, access: 'write', env: options.processEnv })
}

/** How long a command of a `_CMD` setting may run, in ms. */
const COMMAND_TIMEOUT = 30_000

/** Runs the command of a `_CMD` setting as Airflow does: without a shell. What it prints is the setting's value. */
async function runCommand(command: string, env: NodeJS.ProcessEnv): Promise<Sensitive<string>> {
  const [program, ...args] = shellWords(command) ?? []
  if (program === undefined) throw commandFailed()
  const { failure, stdout } = await run(program, args, { env, timeoutMs: COMMAND_TIMEOUT })
  if (failure !== undefined) throw commandFailed()
  return sensitive(stdout.trimEnd())
}

/** The command's own messages are not shown, because they may hold the secret that it was to print. */
function commandFailed(): ImportError {
  return new ImportError('import-command', 'a _CMD setting of Airflow failed', {
    hint: 'run the command of that setting yourself, as the user who runs this; Airflow runs it without a shell',
  })
}
