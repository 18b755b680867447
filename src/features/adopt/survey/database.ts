/**
 * Reads the connections and variables that were created in Airflow's UI. A compose project's database is read through
 * its containers, or else at its published port, and a release's through its scheduler.
 *
 * If the database cannot be read, the result lists commands that the
 * user can run to export the database's contents.
 */
import { existsSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { formatOf } from '../model/settings.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { readDsn } from '../../../airflow/db/dsn.ts'
import { AirflowDatabaseError, parseDsn } from '../../../airflow/db/index.ts'
import type { EnvSource } from '../../../hub/index.ts'
import { type Container, type FoundEntry, ImportError, type Reading } from '../../../sources/read/index.ts'
import type { ConsentOptions } from '../../../core/runtime/consent.ts'
import {
  databaseOfPod,
  databaseOfStack,
  type DatabaseSource,
  findDatabase,
  findStack,
  KEY_IN_VAULT,
  mayHaveData,
  type Stack,
  readDatabase,
  requireDatabaseConsent,
} from '../../import/index.ts'
import type { LiveRelease } from './live-release.ts'
import { airflowHomeOf, ownConfig } from '../project/host-airflow.ts'
import { NO_STORES, processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'

export type Database =
  /** `airflowHome` is set if Airflow is installed on this machine. */
  | {
      readonly state: 'read'
      readonly source: DatabaseSource
      readonly reading: Reading
      readonly airflowHome: string | undefined
    }
  /**
   * The database was not read: it does not exist yet, the user skipped it, or exported files (`EXPORTS`) were read
   * instead.
   */
  | { readonly state: 'none' | 'skipped' | 'exported' }
  | {
      readonly state: 'unread'
      readonly why: string
      /** Commands that write the export files for the next run. Empty if only the dry run could not read it. */
      readonly exports: readonly string[]
    }

/** `isForDryRun` marks a way around the containers, which the real run does not need. */
type Located = DatabaseSource & { readonly isForDryRun?: true }

const DRY_RUN = 'a dry run does not use the containers'

export interface DatabaseOptions extends ConsentOptions {
  /** Called with the name of a `_cmd` setting to confirm that its command may run. */
  readonly mayRun: (setting: string) => Promise<boolean>
  readonly dryRun?: boolean | undefined
  readonly signal: AbortSignal
}

/**
 * Reads the project's Airflow database. If `skips` is true, does not connect to the database but still uses previously
 * exported files. `isInstalled` is true if the project uses the Airflow installed on this machine.
 */
export async function readProjectDatabase(
  project: Project,
  options: DatabaseOptions,
  { skips, isInstalled }: { readonly skips: boolean; readonly isInstalled: boolean },
): Promise<Database> {
  // A failed export command leaves an empty file, so check the size.
  const isExported = EXPORTS.every((file) => (statSync(project.at(file), { throwIfNoEntry: false })?.size ?? 0) > 0)
  let source: Located | string | undefined
  const unread = (why: string): Database => {
    const isLeftToRealRun = typeof source === 'object' ? source.isForDryRun : source === DRY_RUN
    if (isExported) return { state: 'exported' }
    return { state: 'unread', why, exports: isLeftToRealRun ? [] : exportCommands(project) }
  }
  if (skips) return { state: isExported ? 'exported' : 'skipped' }
  try {
    source = await locateDatabase(project, options, isInstalled)
    if (source === undefined) return { state: isExported ? 'exported' : 'none' }
    if (typeof source === 'string') return unread(source)
    if (source.stack === undefined)
      await requireDatabaseConsent(project.folder, source.target, { ...options, processEnv: project.env.all() })
    const { reading } = await readDatabase(source, options.signal)
    return {
      state: 'read',
      source,
      reading,
      airflowHome: project.hasContainers ? undefined : homeOf(project, isInstalled).path,
    }
  } catch (error) {
    // Airflow itself named this database, and has not created its tables yet.
    if (
      error instanceof AirflowDatabaseError &&
      error.failure === 'tables' &&
      typeof source === 'object' &&
      source.stack
    )
      return { state: 'none' }
    if (error instanceof ImportError && error.code === 'address-untrusted')
      return unread(`${error.message}; pass --trust to allow the connection`)
    if (error instanceof AirflowDatabaseError || error instanceof ImportError) return unread(error.message)
    throw error
  }
}

export async function readReleaseDatabase(
  project: Project,
  release: ReleaseLocation,
  { scheduler }: LiveRelease,
  options: DatabaseOptions,
): Promise<Database> {
  try {
    const source = await databaseOfPod(project.folder, scheduler, { ...options, processEnv: project.env.all() })
    return { state: 'read', ...(await readDatabase(source, options.signal)), airflowHome: undefined }
  } catch (error) {
    if (!(error instanceof AirflowDatabaseError || error instanceof ImportError)) throw error
    return { state: 'unread', why: error.message, exports: exportCommands(project, release) }
  }
}

/**
 * Locates Airflow's database. If the database is unreachable, returns the reason as a string. If there is no database,
 * returns undefined.
 */
async function locateDatabase(
  project: Project,
  options: DatabaseOptions,
  isInstalled: boolean,
): Promise<Located | string | undefined> {
  const { kind } = project.deployment
  // Do not guess the port of an Astro project's database. The Astro CLI picks it at each start, and the default port
  // may belong to another project.
  if (kind === 'astro') return 'it is managed by the Astro CLI'
  if (kind === 'helm') return 'it is only reachable from inside the cluster'
  const { cfg, usedHome, path: airflowHome } = homeOf(project, isInstalled)
  const environment = processesOf(project, NO_STORES).find(({ runsDags }) => runsDags)?.environment
  const env: EnvSource = {
    get(name) {
      const value = name === 'AIRFLOW_CONFIG' && project.hasContainers ? undefined : environment?.get(name)?.reveal()
      return project.hasContainers ? value : (project.env.get(name) ?? value)
    },
  }
  const source = await findDatabase({ airflowHome, mayRun: options.mayRun, processEnv: project.env.all() }, env).catch(
    (error: unknown) => {
      // A `_cmd` setting may work only inside the containers.
      if (kind === 'compose' && error instanceof ImportError && error.code === 'import-command') return error.message
      throw error
    },
  )
  if (typeof source === 'string') return (await throughContainers(project, options, source)) ?? source
  const dsn = readDsn(source.target.dsn)
  if (dsn.kind === 'sqlite') {
    if (existsSync(dsn.path)) return source
    // The installed Airflow has not created its database yet.
    if (usedHome !== undefined && dsn.path === join(usedHome, 'airflow.db')) return undefined
    if (kind === 'cfg' || ownConfig(project) !== undefined)
      return existsSync(join(airflowHome, 'airflow.db'))
        ? `${cfg} points to a database file other than the airflow.db in the same folder`
        : undefined
    if (kind !== 'compose') return 'no project file specifies its location'
    // An airflow.cfg that only the containers can read may name a server.
    return throughContainers(project, options, 'it is inside a container')
  }
  if (kind !== 'compose') return source
  const [{ path: host, port }] = dsn.endpoints
  const service = project.containers().find(({ name }) => name === host)
  if (service === undefined) return host === 'host.docker.internal' ? onLoopback(source, port) : source
  if (cannotBeBuilt(service)) return undefined
  if (env.get(KEY_IN_VAULT) !== undefined) return throughContainers(project, options, 'its Fernet key is in Vault')
  const published = service.ports.find(
    ({ target, address }) => target === port && /^(?:|0\.0\.0\.0|127\.0\.0\.1)$/.test(address),
  )
  const direct = published && onLoopback(source, published.published)
  return throughContainers(project, options, direct ?? `the service ${host} does not publish a port`)
}

/** Falls back to `otherwise` if the containers cannot be used. */
async function throughContainers(
  project: Project,
  options: DatabaseOptions,
  otherwise: DatabaseSource | string,
): Promise<Located | string | undefined> {
  const because = (why: string) => (typeof otherwise === 'string' ? `${otherwise}; ${why}` : otherwise)
  try {
    const stack = await stackOf(project, options.signal)
    if (!(await mayHaveData(stack))) return undefined
    if (options.dryRun === true) return typeof otherwise === 'string' ? DRY_RUN : { ...otherwise, isForDryRun: true }
    return await databaseOfStack(stack, options)
  } catch (error) {
    if (error instanceof ImportError && error.code === 'import-containers') return because(error.message)
    throw error
  }
}

/** Checks whether adopt can delete rows from this database, and bring them back through the containers. */
export function isComposeServer(database: Database, project: Project): database is Database & { state: 'read' } {
  return database.state === 'read' && project.deployment.kind === 'compose' && database.source.target.kind !== 'sqlite'
}

export function stackOf(project: Project, signal: AbortSignal): Promise<Stack> {
  const folder = project.at(project.deployment.home)
  const { airflowServices } = project
  return findStack(folder, { files: project.composeFiles(), processEnv: project.env.all(), airflowServices, signal })
}

/**
 * Locates Airflow's home folder. `usedHome` is set only if two conditions hold: the project uses the Airflow installed
 * on this machine, and there are no deployment files for Plenum to edit.
 */
function homeOf(project: Project, isInstalled: boolean) {
  const { kind, home } = project.deployment
  const cfg = project.settings.find((path) => formatOf(path) === 'cfg')
  const usedHome = kind === 'elsewhere' && isInstalled ? airflowHomeOf(project) : undefined
  return { cfg, usedHome, path: usedHome ?? project.at(cfg === undefined ? home : `${cfg}/..`) }
}

function cannotBeBuilt({ image, build, dockerfile }: Container): boolean {
  return image === undefined && build !== undefined && dockerfile === undefined
}

function onLoopback(source: DatabaseSource, port: number): DatabaseSource {
  const { dsn, schema } = source.target
  const local = dsn.map((text) => text.replace(/^(\w+:\/\/(?:.*@)?)[^/?]*/, `$1127.0.0.1:${port}`))
  return { ...source, target: parseDsn(local, schema === undefined ? {} : { schema }) }
}

/** The export files. They are stored in `.plenum`, which git and Docker ignore and other users cannot read. */
export const EXPORTS = ['.plenum/connections-export.json', '.plenum/variables-export.json'] as const

/** Checks whether the entry comes from a file written by `exportCommands`. Any other export may be years old. */
export function isFreshExport({ origin: { place } }: Pick<FoundEntry, 'origin'>): boolean {
  return 'file' in place && EXPORTS.some((file) => place.file.endsWith(file))
}

/** Exports through a temporary file, because Airflow writes its log to stdout. */
const EXPORT_CONNECTIONS = 'f=$(mktemp -d)/c.json && airflow connections export $f >&2 && cat $f && rm $f'
/**
 * Exports variables with Python, because `airflow variables export` parses each value as JSON and turns `1.10` into
 * `1.1`.
 */
const EXPORT_VARIABLES =
  'import json,os; o=os.dup(1); os.dup2(2,1); from airflow import models,settings; print(json.dumps({v.key:v.val for v in settings.Session().query(models.Variable)}),file=os.fdopen(o,"w"),flush=True)'

/** Returns the prefix that runs a command in a release's scheduler pod. */
export function inScheduler({ name, namespace }: ReleaseLocation): string {
  const pod = `kubectl -n ${namespace} get pod -l component=scheduler,release=${name} -o name | head -1`
  return `kubectl -n ${namespace} exec "$(${pod})" -c scheduler --`
}

interface ReleaseLocation {
  readonly name: string
  readonly namespace: string
}

/** Returns the commands that export Airflow's connections and variables. Pass `release` for a Helm chart. */
function exportCommands(project: Project, release?: ReleaseLocation): string[] {
  const { deployment } = project
  const programs = [`sh -c ${shellQuote(EXPORT_CONNECTIONS)}`, `python -c ${shellQuote(EXPORT_VARIABLES)}`]
  if (release !== undefined) return EXPORTS.map((file, index) => `${inScheduler(release)} ${programs[index]} > ${file}`)
  const services = project.airflow().filter(({ runsDags }) => runsDags)
  const service = (services.find(({ command }) => command.includes('scheduler')) ?? services[0])?.name
  const labels =
    '-f label=io.astronomer.docker.component=airflow-scheduler -f "label=com.docker.compose.project.working_dir=$PWD"'
  const inService =
    service === undefined
      ? ''
      : deployment.kind === 'astro'
        ? `docker exec "$(docker ps -q ${labels})" `
        : `${project.composeCommand()} exec -T ${shellQuote(service)} `
  return EXPORTS.map((file, index) => {
    const command = `${inService}${programs[index]} > ${shellQuote(relative(deployment.home, file))}`
    return deployment.home === '.' ? command : `(cd ${shellQuote(deployment.home)} && ${command})`
  })
}
