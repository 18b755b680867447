/**
 * Finds the connections and variables that `plenum import finish` must leave in their source, because removing them
 * would change the result of Airflow's lookups.
 */
import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import {
  type AirflowProcess,
  connectsToServer,
  computedNames,
  type FinishPlan,
  type LookupChange,
  lookupChanges,
  lookupOf,
  lookupsOf,
  refersToPlenumFile,
  type Reach,
  reachableEntries,
  reachOf,
  readingCode,
  requestedSpellings,
  type Store,
  storeOf,
} from '../../sources/clean-up/index.ts'
import { readDagCode } from '../../sources/dags/index.ts'
import { isDevServer } from '../doctor/index.ts'
import { parseDotenv, type EnvSource } from '../../hub/index.ts'
import { codeMountsOf, type Container, decodeLossy, type TextFile } from '../../sources/read/index.ts'
import { shown, type EnvironmentOptions, type OpenHub } from '../../core/runtime/open-hub.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { diskFilesWith } from './files.ts'
import { containersAround } from './readers.ts'
import type { OpenedImport } from './opened-import.ts'
import { envSourceOf } from '../../core/runtime/process-env.ts'

export async function changesByFinish(
  hub: OpenHub,
  opened: OpenedImport,
  plan: FinishPlan,
  options: EnvironmentOptions,
): Promise<LookupChange[]> {
  const { readings, selection, files } = opened
  const code = readingCode(opened.dags().map(({ path, text }) => ({ path: shown(path), text })))
  const containers = containersAround(files, options)
  const { uses } = await readDagCode(code, { mounts: codeMountsOf(containers(), shown) })
  const vault = storeOf(selection.entries)
  const rows = readings.flatMap(({ source, found }) => (source === 'airflow-db' ? found : []))
  const emptied = new Set(plan.rows.map(({ kind, id }) => `${kind}:${id}`))
  const edited = new Map(
    plan.files.map(({ path, shown: name, after }) => [path, { path, shown: name, bytes: after.reveal() }]),
  )
  const processes = (instead: ReadonlyMap<string, TextFile>, database: Store): AirflowProcess[] => {
    const all = containers(instead)
    const airflow = all.filter(({ isAirflow }) => isAirflow)
    const releases = releaseProcesses(hub, opened, instead, vault).map((one) => ({ ...one, database }))
    if (airflow.length === 0)
      return [{ ...plainProcess(hub, opened, instead, vault, envSourceOf(options)), database }, ...releases]
    // A service with an override file is listed twice: first without the override, and then with it. Keep the last
    // definition, which is the one that runs.
    const running = airflow.filter((one, index) => airflow.findLastIndex(({ name }) => name === one.name) === index)
    const reaches = running.map((one) => reachOfService(one, all, files))
    const services = running.map((one, index) => {
      const reach = reaches[index]
      if (reach === undefined) return { ...one, database, backend: new Map() }
      const backend = reachableEntries(
        vault,
        hub.hub,
        [reach],
        reaches.filter((other) => other !== undefined),
      )
      return { ...one, database, backend, remark: ELSEWHERE }
    })
    return [...services, ...releases]
  }
  const before = processes(new Map(), storeOf(rows))
  const after = processes(edited, new Map([...storeOf(rows)].filter(([key]) => !emptied.has(key))))
  const defined = selection.entries.flatMap(lookupOf)
  const asking = { code, uses, processes: before }
  const asked = requestedSpellings(defined, asking)
  return lookupChanges([...defined, ...lookupsOf(defined, asked), ...computedNames(asking)], before, after)
}

const NAMES_BACKEND = /^[^#\n]*VaultBackend/m

function textOf(path: string, instead: ReadonlyMap<string, TextFile> = new Map()): string {
  const file = diskFilesWith(instead).read(path)
  return file === undefined ? '' : decodeLossy(file)
}

const KWARGS = 'AIRFLOW__SECRETS__BACKEND_KWARGS'
const ELSEWHERE =
  "either Airflow's backend_kwargs setting does not point to this entry in Vault, or Plenum cannot read that setting from this machine"

type Environment = ReadonlyMap<string, Sensitive<string>>

/** Returns the secrets backend kwargs that these environment variables set, or undefined if they set none. */
function reachIn(environment: Environment): Reach | undefined {
  const [value, command] = [environment.get(KWARGS), environment.get(`${KWARGS}_CMD`)]
  if (value !== undefined) return withIndividualKwargs(reachOf({ from: 'value', text: value }), environment)
  return command && reachOf({ from: 'command', text: command })
}

/** Merges in the `AIRFLOW__SECRETS__BACKEND_KWARG__*` variables, each of which sets a single backend argument. */
function withIndividualKwargs(reach: Reach, environment: Environment): Reach {
  const singles = [...environment].flatMap(([name, value]) => {
    const key = /^AIRFLOW__SECRETS__BACKEND_KWARG__(.+)/.exec(name)?.[1]
    return key === undefined ? [] : [[key.toLowerCase(), value.reveal()] as const]
  })
  return typeof reach === 'string' ? reach : { ...reach, ...Object.fromEntries(singles) }
}

function reachInConfig(text: string): Reach | undefined {
  const option = (name: string): string =>
    new RegExp(String.raw`^${name}[ \t]*[=:](.*(?:\r?\n[ \t]+\S.*)*)`, 'm').exec(text)?.[1]?.trim() ?? ''
  const [value, command] = [option('backend_kwargs'), option('backend_kwargs_cmd')]
  if (value !== '') return reachOf({ from: 'value', text: sensitive(value) })
  return command === '' ? undefined : reachOf({ from: 'command', text: sensitive(command) })
}

/**
 * Returns the kwargs of the service's Vault backend. Returns undefined if the service has no Vault backend, or if the
 * backend points to a dev server.
 *
 * Any other Vault is assumed to be the hub's Vault. Comparing addresses would not work, because containers and Plenum
 * reach the same Vault at different addresses.
 */
function reachOfService(service: Container, all: readonly Container[], files: readonly string[]): Reach | undefined {
  const { environment, mounts, envFiles } = service
  const kwargs = environment.get(KWARGS)?.reveal() ?? ''
  const isDev = all.some(
    (one) => kwargs.includes(`//${one.name}:`) && isDevServer({ ...one, names: [...one.environment.keys()] }),
  )
  const places = [...mounts.map(({ source }) => source), ...files.map(dirname)]
  const configs = places.map((path) => textOf(path.endsWith('.cfg') ? path : join(path, 'airflow.cfg')))
  const backend = environment.get('AIRFLOW__SECRETS__BACKEND')?.reveal()
  if (isDev || !(backend === undefined ? configs : [backend]).some((text) => NAMES_BACKEND.test(text))) return undefined
  // If the service loads an env file that Plenum generates, assume that the file has the right backend kwargs. The file
  // cannot be checked, because it may not exist on this machine.
  const [reach = withIndividualKwargs({}, environment)] = [
    reachIn(environment),
    envFiles.some(refersToPlenumFile) ? 'own' : undefined,
    ...configs.map(reachInConfig),
  ].filter((one): one is Reach => one !== undefined)
  return reach
}

/**
 * Returns the Airflow processes of each Helm release. A release reads Vault only if the secrets backend is configured
 * in its Helm values.
 */
function releaseProcesses(
  { hub, target }: OpenHub,
  { readings, reread }: OpenedImport,
  instead: ReadonlyMap<string, TextFile>,
  vault: Store,
): Omit<AirflowProcess, 'database'>[] {
  if (readings.every(({ environment }) => environment === undefined)) return []
  const addresses = target.kind === 'remote' ? [target.address, target.airflowAddress].flatMap((one) => one ?? []) : []
  return reread(instead).flatMap(({ environment, backendArguments = [] }) => {
    if (environment === undefined) return []
    const release = { name: 'the release', runsDags: true, environment, backend: new Map() }
    if (!NAMES_BACKEND.test(environment.get('AIRFLOW__SECRETS__BACKEND')?.reveal() ?? ''))
      return { ...release, name: 'the release (no Vault backend in its Helm values)' }
    const reaches = backendArguments
      .map((one) => withIndividualKwargs(reachOf(one), environment))
      .map((reach) => (connectsToServer(reach, addresses, environment.get('VAULT_ADDR')?.reveal()) ? reach : 'unknown'))
    return { ...release, backend: reachableEntries(vault, hub, reaches), remark: ELSEWHERE }
  })
}

/**
 * Describes an Airflow process that runs outside compose. In an Astro CLI project, Plenum checks whether the project's
 * files configure the secrets backend. In other projects, Plenum assumes that the user's shell configures it.
 */
function plainProcess(
  { hub }: OpenHub,
  { files, readings }: OpenedImport,
  instead: ReadonlyMap<string, TextFile>,
  vault: Store,
  env: EnvSource,
): Omit<AirflowProcess, 'database'> {
  const envFiles = readings.flatMap(({ source, found }) =>
    source === 'env-file' ? found.flatMap(({ origin: { place } }) => ('file' in place ? place.file : [])) : [],
  )
  const values = [...new Set(envFiles)].flatMap((path) => [...parseDotenv(textOf(path, instead), env).values])
  const astro = files
    .map((file) => dirname(resolve(file)))
    .find((folder) => existsSync(join(folder, '.astro/config.yaml')))
  const isWired =
    astro === undefined ||
    ['.env', 'docker-compose.override.yml', 'Dockerfile'].some((name) => NAMES_BACKEND.test(textOf(join(astro, name))))
  const environment = new Map(values.map(([name, { value }]) => [name, value]))
  const process = { name: 'Airflow', runsDags: true, environment, backend: isWired ? vault : new Map() }
  const reach = reachIn(environment)
  if (!isWired || reach === undefined) return process
  return { ...process, backend: reachableEntries(vault, hub, [reach]), remark: ELSEWHERE }
}
