/**
 * Tests whether connections work: where their tasks run if Airflow can be asked, and from this machine otherwise.
 *
 * Invariants: `ok` means that a server accepted the connection as it is stored in Vault, with every secret. Without
 * the user's consent, a test never runs code from the repository, uses a local file as a credential or sends a signing
 * secret.
 */
import type { JsonObject } from '../../airflow/index.ts'
import { withPlainNumbers } from '../../base/sensitive/index.ts'
import { UNREAD, type Values } from '../../core/entries/content.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { inSession, type Session } from '../../core/entries/find.ts'
import { notChecked } from '../../core/probe/verdict.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { type FindOptions, findWorkloads } from '../../core/workloads/find.ts'
import { type CheckResult, THIS_MACHINE } from '../../hub/formats/check-result.ts'
import { assembleData } from '../../hub/index.ts'
import { testFromHere, type TestOptions } from './from-here.ts'
import type { LocalAirflow } from './hooks.ts'
import { type TestedInAirflow, testInAirflow } from './in-airflow.ts'
import { connectionIn, type FoundConnection, type Lookup, lookUpConnections, type Selection } from './lookup.ts'
import { shownAddress } from './model/address.ts'
import { type ConnectionTest, outcomeOf, untested, type Verdict } from './model/result.ts'
import { checkServing } from '../../core/workloads/serving.ts'
import { usesService } from '../../core/runtime/with-vault.ts'

export interface TestConnectionsOptions extends TestOptions, Selection, FindOptions {
  /** The path to request for HTTP connections, relative to their base URL. It replaces a declared path. */
  readonly httpPath?: string | undefined
}

export interface TestedConnections {
  /** The Airflow installation that was used from this machine, or null if no hook was tried here. */
  readonly airflow: LocalAirflow | null
  readonly results: readonly ConnectionTest[]
  /** What was not checked in Airflow, and why. */
  readonly checks: readonly CheckResult[]
}

/**
 * Tests the selected connections. A failed connection is returned as a result and does not throw.
 * @throws {CommandError | VaultError} if the tests cannot start.
 */
export async function testConnections(hub: OpenHub, options: TestConnectionsOptions): Promise<TestedConnections> {
  const { project, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  if (usesService(hub)) await checkServing(hub, options)
  // The session ends first: Airflow must not read from an embedded server that runs only for this command.
  const lookups = await inSession(hub, { observer, signal }, 'look', (session) => lookUpConnections(session, options))
  return testLookups(
    hub,
    lookups.map((one) => withPath(one, options.httpPath)),
    options,
  )
}

function withPath(one: Lookup, path: string | undefined): Lookup {
  if (path === undefined || 'verdict' in one) return one
  return { ...one, subject: { ...one.subject, test: { ...one.subject.test, path } } }
}

const CANDIDATE_TIMEOUT_MS = 30_000

/**
 * Tests a connection with `fields` in place of all its stored fields, and writes nothing. The values reach Airflow only
 * on the probe's standard input. Warns if the test could not run where tasks run.
 */
export async function testCandidate(
  session: Session,
  entry: Entry,
  fields: Values,
  options: Partial<Omit<TestOptions & FindOptions, keyof OperationOptions>> = {},
): Promise<Verdict> {
  if (entry.kind !== 'connection') return untested('only connections can be tested')
  if ([...fields.values()].includes(UNREAD))
    return untested("you do not have permission to read this connection's values")
  const data = assembleData(entry.kind, fields).map((clear) => withPlainNumbers(clear) as JsonObject)
  const found = connectionIn(session, entry, data)
  if ('verdict' in found) return found.verdict
  const { observer, signal } = session
  const all = { ...options, timeoutMs: options.timeoutMs ?? CANDIDATE_TIMEOUT_MS, observer, signal }
  const { results, checks } = await testLookups(session, [{ ...found, isCandidate: true }], all)
  for (const { message, hint } of checks) warn(observer, message, hint ?? undefined)
  const [result] = results
  if (result === undefined) throw new RangeError(`connection ${entry.id} has no test result`)
  const { status, step, message, hint, note, error } = result
  return { status, step, message: note === null ? message : `${message} (${note})`, hint, ...(error && { error }) }
}

async function testLookups(
  hub: OpenHub,
  lookups: readonly Lookup[],
  options: TestConnectionsOptions,
): Promise<TestedConnections> {
  const found = lookups.filter((one) => 'subject' in one)
  const inside = await askWorkloads(hub, found, options)
  const here = await testFromHere(
    hub,
    found.filter((one) => !inside.outcomes.has(one)),
    options,
  )
  const results = lookups.map((one): ConnectionTest => {
    const common = { id: one.entry.id, project: one.entry.project ?? null, evidence: THIS_MACHINE }
    if ('verdict' in one)
      return { ...common, type: null, address: null, ...outcomeOf('none', one.verdict), differs: [] }
    const outcome = inside.outcomes.get(one) ?? here.outcomes.get(one)
    if (outcome === undefined) throw new RangeError(`connection ${one.entry.id} has no test result`)
    return {
      ...common,
      type: one.subject.storedType,
      address: shownAddress(one.subject),
      ...outcome,
      differs: one.differs,
    }
  })
  const isHidden = lookups.some((one) => 'verdict' in one && one.verdict.status === 'untested')
  const hidden = notChecked('connections whose values you cannot read', 'test them with a login that can')
  return { airflow: here.airflow, results, checks: [...inside.checks, ...(isHidden ? [hidden] : [])] }
}

async function askWorkloads(
  hub: OpenHub,
  connections: readonly FoundConnection[],
  options: TestConnectionsOptions,
): Promise<TestedInAirflow> {
  const none = (...checks: CheckResult[]): TestedInAirflow => ({ outcomes: new Map(), checks })
  if (connections.length === 0) return none()
  if (options.python !== undefined) {
    const flag = options.python === false ? '--no-airflow' : '--airflow'
    return none(notChecked(`${flag} tests from this machine`, `omit ${flag} to test where tasks run`))
  }
  const { workloads, obstacles } = await findWorkloads(hub, options)
  // The usual hint also offers the DAG, which tests no connection.
  const locate = `to test where tasks run, set environments.${hub.environment}.airflow_location`
  const gaps = obstacles.map(({ cause, message, hint }) => notChecked(message, cause === 'no-location' ? locate : hint))
  if (workloads.length === 0) return none(...gaps)
  const { outcomes, checks } = await testInAirflow(hub, workloads, connections, options)
  return { outcomes, checks: [...gaps, ...checks] }
}
