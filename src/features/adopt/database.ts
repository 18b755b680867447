/**
 * Reads the connections and variables that were made in Airflow's UI. The database of a compose project is reached at the
 * port that its service publishes on this machine. If it cannot be read, the result has the commands that export them.
 */
import { existsSync, statSync } from 'node:fs'
import { join, relative } from 'node:path'
import { composeWords } from './model/deployment.ts'
import { formatOf } from './model/settings.ts'
import { shellQuote } from '../../airflow/index.ts'
import { readDsn } from '../../airflow/db/dsn.ts'
import { AirflowDatabaseError, parseDsn } from '../../airflow/db/index.ts'
import type { EnvSource } from '../../hub/index.ts'
import { type Container, type FoundEntry, ImportError, type Reading } from '../../sources/read/index.ts'
import type { ConsentOptions } from '../../core/runtime/consent.ts'
import { type DatabaseSource, findDatabase, readDatabase, requireDatabaseConsent } from '../import/index.ts'
import { airflowHomeOf } from './on-host.ts'
import { NO_STORES, processesOf } from './processes.ts'
import type { Project } from './project.ts'

export type Database =
  /** `airflowHome` is set for an Airflow on this machine. */
  | { readonly state: 'read'; readonly reading: Reading; readonly airflowHome: string | undefined }
  /** There is none yet, the user has skipped it, or `EXPORTS` stand for it. */
  | { readonly state: 'none' | 'skipped' | 'exported' }
  | {
      readonly state: 'unread'
      readonly why: string
      /** They write the files that the next run reads in place of the database. */
      readonly exports: readonly string[]
    }

export interface DatabaseOptions extends ConsentOptions {
  /** Is asked with the name of a `_cmd` setting before its command runs. */
  readonly mayRun: (setting: string) => Promise<boolean>
  readonly signal: AbortSignal
}

/** With `skips`, only an export is read. `isInstalled`: the project's Airflow is the one on this machine. */
export async function readProjectDatabase(
  project: Project,
  options: DatabaseOptions,
  { skips, isInstalled }: { readonly skips: boolean; readonly isInstalled: boolean },
): Promise<Database> {
  // A command that has failed leaves an empty file.
  const isExported = EXPORTS.every((file) => (statSync(project.at(file), { throwIfNoEntry: false })?.size ?? 0) > 0)
  const unread = (why: string): Database =>
    isExported ? { state: 'exported' } : { state: 'unread', why, exports: exportCommands(project) }
  if (skips) return { state: isExported ? 'exported' : 'skipped' }
  try {
    const source = await locateDatabase(project, options, isInstalled)
    if (source === undefined) return { state: 'none' }
    if (typeof source === 'string') return unread(source)
    await requireDatabaseConsent(project.folder, source.target, { ...options, processEnv: project.env.all() })
    const { reading } = await readDatabase(source, options.signal)
    return {
      state: 'read',
      reading,
      airflowHome: project.hasContainers ? undefined : homeOf(project, isInstalled).path,
    }
  } catch (error) {
    if (error instanceof ImportError && error.code === 'address-untrusted')
      return unread(`${error.message}; --trust accepts it`)
    if (error instanceof AirflowDatabaseError || error instanceof ImportError) return unread(error.message)
    throw error
  }
}

/** A string says why the database is out of reach. Undefined if there is none. */
async function locateDatabase(
  project: Project,
  { mayRun }: DatabaseOptions,
  isInstalled: boolean,
): Promise<DatabaseSource | string | undefined> {
  const { kind } = project.deployment
  // The Astro CLI chooses the port at each start, and another project may have the usual one.
  if (kind === 'astro') return 'the Astro CLI runs it'
  if (kind === 'helm') return 'only the cluster reaches it'
  const { cfg, usedHome, path: airflowHome } = homeOf(project, isInstalled)
  const environment = processesOf(project, NO_STORES).find(({ runsDags }) => runsDags)?.environment
  const env: EnvSource = {
    get(name) {
      const value = name === 'AIRFLOW_CONFIG' && project.hasContainers ? undefined : environment?.get(name)?.reveal()
      return project.hasContainers ? value : (project.env.get(name) ?? value)
    },
  }
  const source = await findDatabase({ airflowHome, mayRun, processEnv: project.env.all() }, env)
  const dsn = readDsn(source.target.dsn)
  if (dsn.kind === 'sqlite') {
    if (existsSync(dsn.path)) return source
    // That Airflow has not made its database yet.
    if (usedHome !== undefined && dsn.path === join(usedHome, 'airflow.db')) return undefined
    if (kind === 'cfg')
      return existsSync(join(airflowHome, 'airflow.db'))
        ? `${cfg} names another file than the airflow.db beside it`
        : undefined
    return kind === 'compose' ? 'it is inside a container' : 'no file says where it is'
  }
  if (kind !== 'compose') return source
  const [{ path: host, port }] = dsn.endpoints
  const service = project.containers().find(({ name }) => name === host)
  if (service === undefined) return host === 'host.docker.internal' ? onLoopback(source, port) : source
  if (cannotBeBuilt(service)) return undefined
  const published = service.ports.find(
    ({ target, address }) => target === port && /^(?:|0\.0\.0\.0|127\.0\.0\.1)$/.test(address),
  )
  return published === undefined ? `the service ${host} publishes no port` : onLoopback(source, published.published)
}

/** `usedHome` is the home of an installed Airflow that no file of the project starts. */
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

/** In `.plenum`, which git and Docker ignore, and other users cannot read. */
export const EXPORTS = ['.plenum/connections-export.json', '.plenum/variables-export.json'] as const

/** Whether it is from a file that `exportCommands` write, and not from one that may be years old. */
export function isFreshExport({ origin: { place } }: FoundEntry): boolean {
  return 'file' in place && EXPORTS.some((file) => place.file.endsWith(file))
}

/** Airflow prints its log to standard output, so the export goes through a file. */
const EXPORT_CONNECTIONS = 'f=$(mktemp -d)/c.json && airflow connections export $f >&2 && cat $f && rm $f'
/** `airflow variables export` parses each value as JSON, and so turns `1.10` into `1.1`. */
const EXPORT_VARIABLES =
  'import json,os; o=os.dup(1); os.dup2(2,1); from airflow import models,settings; print(json.dumps({v.key:v.val for v in settings.Session().query(models.Variable)}),file=os.fdopen(o,"w"),flush=True)'

/** The start of a command that runs in a release's scheduler. */
export function inScheduler({ name, namespace }: Place): string {
  const pod = `kubectl -n ${namespace} get pod -l component=scheduler,release=${name} -o name | head -1`
  return `kubectl -n ${namespace} exec "$(${pod})" -c scheduler --`
}

interface Place {
  readonly name: string
  readonly namespace: string
}

/** `release` is given for a chart. */
export function exportCommands(project: Project, release?: Place): string[] {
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
        : `${[...composeWords(deployment), 'exec', '-T', service].map(shellQuote).join(' ')} `
  return EXPORTS.map((file, index) => {
    const command = `${inService}${programs[index]} > ${shellQuote(relative(deployment.home, file))}`
    return deployment.home === '.' ? command : `(cd ${shellQuote(deployment.home)} && ${command})`
  })
}
