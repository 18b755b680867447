/**
 * Reaches Airflow's database through a compose project's containers. Airflow reports its own URL and Fernet keys, and
 * `docker exec` relays the driver's bytes, so neither a published port nor a container's address is needed.
 */
import {
  type AirflowDatabase,
  AirflowDatabaseError,
  type DatabaseOptions,
  type DatabaseTarget,
  openAirflowDatabase,
  parseDsn,
  readDsn,
} from '../../../airflow/db/index.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { openPipe } from '../../../base/system/pipe.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import type { ConsentOptions } from '../../../core/runtime/consent.ts'
import { pythonCommand } from '../../../core/workloads/container-python.ts'
import type { Workload } from '../../../core/workloads/workload.ts'
import { requireContainerConsent, requireDatabaseConsent } from '../database-consent.ts'
import { componentOf, enterAirflow, enterRunning } from './enter.ts'
import { databaseProgram, RELAY, SETTINGS_MARK } from './programs.ts'
import { composeArgs, containersError, isStopped, refreshed, runInStack, type Stack } from './stack.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'

export interface StackDatabase {
  readonly target: DatabaseTarget
  readonly fernetKeys: Sensitive<string>
  readonly facts: readonly string[]
  readonly stack: Stack
}

export const KEY_IN_VAULT = 'AIRFLOW__CORE__FERNET_KEY_SECRET'

const PYTHON_MS = 600_000
export const CONNECT_MS = 60_000

/** @throws {ImportError | AirflowDatabaseError} */
export async function databaseOfStack(stack: Stack, { consent }: ConsentOptions): Promise<StackDatabase> {
  await requireContainerConsent(stack.cwd, { consent })
  const needsVault = stack.services.some(({ environment }) => environment.has(KEY_IN_VAULT))
  if (needsVault && stack.services.some(({ name }) => name === VAULT_SERVICE))
    await runInStack(stack, composeArgs(stack, 'up', '--detach', '--wait', '--no-recreate', '--', VAULT_SERVICE))
  const source = await askForDatabase(stack)
  const dsn = requireServer(readDsn(source.target.dsn))
  // That consent covers neither another server nor the credentials that the driver would take from this machine.
  if (!dsn.password || dsn.tls.cert !== undefined || serviceOf(stack, source.target) === undefined)
    await requireDatabaseConsent(stack.cwd, source.target, { consent, processEnv: stack.env })
  return source
}

/** Asks Airflow for its settings. `isFresh` asks a new container, even if one is running. The caller has consent. */
export async function askForDatabase(
  stack: Stack,
  { isFresh = false }: { readonly isFresh?: boolean } = {},
): Promise<StackDatabase> {
  const airflow = await enterAirflow(stack, { isFresh })
  try {
    const reported = { ...(await reportedDatabase(airflow.workload, stack.signal)), stack }
    return isFresh ? reported : await withKeysOfApiServer(reported)
  } finally {
    await airflow.leave()
  }
}

/** Without a configured key, each container generates its own, and the API server's encrypts what users save. */
async function withKeysOfApiServer(reported: StackDatabase): Promise<StackDatabase> {
  const { stack, fernetKeys, facts } = reported
  const service = stack.services.find((one) => one.isAirflow && componentOf(one) === 'api-server')
  const hasKey = [...(service?.environment.keys() ?? [])].some((name) => name.startsWith('AIRFLOW__CORE__FERNET_KEY'))
  const server = service === undefined || hasKey ? undefined : enterRunning(stack, service)
  if (server === undefined) return reported
  const own = (await reportedDatabase(server.workload, stack.signal)).fernetKeys
  const keys = new Set([own, fernetKeys].map((one) => one.reveal()).filter(Boolean))
  return {
    ...reported,
    fernetKeys: sensitive([...keys].join()),
    facts: [...facts, `Fernet keys from ${server.workload.name}`],
  }
}

type Dsn = ReturnType<typeof readDsn>

export function requireServer(dsn: Dsn): Exclude<Dsn, { kind: 'sqlite' }> {
  if (dsn.kind !== 'sqlite' && dsn.endpoints.every(({ kind }) => kind !== 'socket')) return dsn
  throw containersError('only PostgreSQL and MySQL over TCP can be reached through containers')
}

export async function reportedDatabase(workload: Workload, signal: AbortSignal): Promise<Omit<StackDatabase, 'stack'>> {
  const output = await runPython(workload, databaseProgram('print-settings'), signal)
  const line = output.split('\n').findLast((one) => one.startsWith(SETTINGS_MARK))
  const { url, schema, keys } = parseRecord(line?.slice(SETTINGS_MARK.length) ?? '') ?? {}
  if (typeof url !== 'string' || typeof schema !== 'string' || typeof keys !== 'string')
    throw containersError(`${workload.name} did not report Airflow's settings`)
  const facts = [`database URL and Fernet keys from ${workload.name}`]
  return { target: parseDsn(sensitive(url), { schema }), fernetKeys: sensitive(keys), facts }
}

async function runPython(workload: Workload, program: string, signal: AbortSignal): Promise<string> {
  const { stdout, failure } = await workload.runPython(sensitive(program), { timeoutMs: PYTHON_MS, signal })
  if (failure !== undefined) throw containersError(failure.message, failure.hint)
  return stdout.reveal()
}

export interface StackAccess extends Pick<DatabaseOptions, 'target' | 'access'> {
  /** Runs `airflow db migrate` if the database has no tables, as after `down -v`. */
  readonly createsTables?: boolean | undefined
}

/** Opens the database. A stopped database service runs until the database is closed. */
export async function openInStack(found: Stack, options: StackAccess): Promise<AirflowDatabase> {
  const stack = await refreshed(found)
  const service = serviceOf(stack, options.target)
  const containers = stack.containers.filter((one) => one.service === service)
  const stopped = containers.every(isStopped) ? service : undefined
  let isTemporary = containers.length === 0
  const airflow = await enterAirflow(stack)
  const release = async (): Promise<void> => {
    await airflow.leave()
    if (stopped === undefined) return
    const stop = isTemporary ? ['rm', '--stop', '--force'] : ['stop']
    await runInStack({ ...stack, signal: undefined }, composeArgs(stack, ...stop, '--', stopped))
  }
  const dial: DatabaseOptions['dial'] = ({ path, port }) =>
    openPipe(stack.program, ['exec', '--interactive', airflow.id, ...pythonCommand(RELAY, path, `${port}`)], stack)
  const open = (): Promise<AirflowDatabase | AirflowDatabaseError> =>
    openAirflowDatabase({ ...options, dial, timeoutMs: CONNECT_MS, onClosed: release }).catch((error: unknown) => {
      if (error instanceof AirflowDatabaseError) return error
      throw error
    })
  try {
    if (stopped !== undefined)
      await runInStack(stack, composeArgs(stack, 'up', '--detach', '--no-deps', '--no-recreate', '--', stopped))
    let database = await waitUntil(
      { waitMs: service === undefined ? 0 : CONNECT_MS, signal: stack.signal },
      open,
      (one) => !(one instanceof Error && (one.failure === 'lost' || one.failure === 'busy')),
    )
    if (database instanceof Error && database.failure === 'tables' && options.createsTables === true) {
      // Without a named volume, the new rows exist only as long as the container.
      isTemporary = false
      await runPython(airflow.workload, databaseProgram('create-tables'), stack.signal)
      database = await open()
    }
    if (database instanceof Error) throw database
    return database
  } catch (error) {
    await release()
    throw error
  }
}

/** Returns the service that the URL names as its only host. */
function serviceOf({ services }: Stack, target: DatabaseTarget): string | undefined {
  const dsn = readDsn(target.dsn)
  return services.find(({ name }) => dsn.kind !== 'sqlite' && dsn.endpoints.every(({ path }) => path === name))?.name
}
