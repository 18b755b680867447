/**
 * Tests whether connections work. Uses Airflow's hooks if Airflow is installed, and Plenum's built-in tests otherwise.
 *
 * Invariants: `ok` means that a server accepted the connection exactly as it is stored in Vault. Without the user's
 * consent, a test never runs code from the repository and never uses a local file as a credential.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { inSession } from '../../core/entries/find.ts'
import { TRUST_HINT } from '../../core/runtime/consent.ts'
import {
  findAirflowPython,
  isInRepository,
  PROVIDER_PACKAGE,
  probeAirflow,
  pythonEnv,
} from '../../core/runtime/find-python.ts'
import { type OperationOptions, warn, withStep } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { hasBuiltinLogin, testBuiltin, testReachability } from './builtin.ts'
import { callHooks, interpretHookResult, type LocalAirflow } from './hooks.ts'
import { type FoundConnection, type Lookup, lookUpConnections, type Selection } from './lookup.ts'
import { shownAddress } from './model/address.ts'
import { USE_AIRFLOW } from './model/database.ts'
import { type HookResult, isForHook, combineHttpOutcomes, checkHookUsable, localKeysOf } from './model/hooks.ts'
import { type ConnectionTest, outcomeOf, type TestOutcome } from './model/result.ts'
import type { Subject } from './model/subject.ts'
import { projectReading } from '../../core/entries/team-copies.ts'

export interface TestConnectionsOptions extends OperationOptions, Selection {
  /** A Python interpreter with Airflow installed, or false to use only the built-in tests. Default: auto-detected. */
  readonly python?: string | false | undefined
  /** The timeout for each connection attempt. */
  readonly timeoutMs: number
  /** The path to request for HTTP connections, relative to their base URL. */
  readonly httpPath?: string | undefined
}

export interface TestedConnections {
  /** The Airflow installation that was used, or null if no hook was tried. */
  readonly airflow: LocalAirflow | null
  readonly results: readonly ConnectionTest[]
}

const CONCURRENCY = 8
const NO_CONSENT =
  "settings in the connection's `extra` could make the test run a program or use this machine's credentials; pass --trust to allow that"

/**
 * Tests the selected connections. A failed connection is returned as a result and does not throw.
 * @throws {CommandError | VaultError} if the tests cannot start.
 */
export async function testConnections(hub: OpenHub, options: TestConnectionsOptions): Promise<TestedConnections> {
  const { project, observer, signal, python: named } = options
  if (project !== undefined) requireProject(hub.hub, project)
  const lookups = await inSession(hub, { observer, signal }, 'look', (session) => lookUpConnections(session, options))
  const forHooks = lookups.filter((one) => 'subject' in one).filter(({ subject }) => isForHook(subject))
  const python = named === false || forHooks.length === 0 ? undefined : (named ?? findAirflowPython(hub.env.all()))
  const airflow = python === undefined ? null : await usableAirflow(hub, python, options)
  const answers = airflow === null ? undefined : await runHookTests(hub, airflow, forHooks, options)
  // Show all consent prompts before the progress line starts.
  const refused = new Set<Lookup>()
  for (const one of lookups) {
    // If the user already allowed the test with Airflow's hook, do not ask again for the built-in test.
    if (!('subject' in one) || !hasBuiltinLogin(one.subject.type) || typeof answers?.get(one) === 'object') continue
    if (!(await confirmLocalAccess(hub, one.subject, 'builtin'))) refused.add(one)
  }
  const results = await withStep(observer, 'test', (onProgress) => {
    let done = 0
    return mapBounded(lookups, CONCURRENCY, async (one) => {
      signal.throwIfAborted()
      const answer = answers?.get(one)
      const outcome =
        'verdict' in one
          ? outcomeOf('none', one.verdict)
          : checkHookUsable(one.subject, await testOne(hub, one.subject, answer, refused.has(one), options), answer)
      onProgress((done += 1), lookups.length)
      return resultOf(one, outcome)
    })
  })
  signal.throwIfAborted()
  return { airflow, results }
}

async function testOne(
  hub: OpenHub,
  subject: Subject,
  answer: HookResult | 'no-consent' | undefined,
  isRefused: boolean,
  options: TestConnectionsOptions,
): Promise<TestOutcome> {
  const judged = answer === 'no-consent' ? NO_CONSENT : answer && (await interpretHookResult(subject, answer, options))
  if (typeof judged === 'object' && subject.type !== 'http') return judged
  if (isRefused) return testReachability(subject, options, NO_CONSENT)
  const outcome = await testBuiltin(subject, { ...options, env: hub.env.all() })
  if (typeof judged === 'object')
    return typeof answer === 'object' ? combineHttpOutcomes(outcome, judged, answer) : judged
  // Do not suggest --airflow if Airflow was found.
  const instead = answer === 'no-consent' ? "pass --trust to test with Airflow's own driver" : null
  const hint = answer !== undefined && outcome.hint === USE_AIRFLOW ? instead : outcome.hint
  return { ...outcome, hint, note: [judged ?? [], outcome.note ?? []].flat().join('; ') || null }
}

function resultOf(lookup: Lookup, outcome: TestOutcome): ConnectionTest {
  const { id, project = null } = lookup.entry
  if ('verdict' in lookup) return { id, project, type: null, address: null, ...outcome, differs: [] }
  const { subject, differs } = lookup
  return { id, project, type: subject.storedType, address: shownAddress(subject), ...outcome, differs }
}

/**
 * Checks that the Python interpreter has Airflow and the HashiCorp provider installed. A missing package is an error if
 * the user specified the interpreter. For an auto-detected interpreter, the function returns null instead.
 */
async function usableAirflow(
  { hub, env, consent }: OpenHub,
  python: string,
  { python: named, observer, signal }: TestConnectionsOptions,
): Promise<LocalAirflow | null> {
  const isNamed = named !== undefined
  if (!isNamed && isInRepository(hub.folder, python)) {
    const request = { folder: hub.folder, kind: 'command', target: `the Python at ${python}`, sends: [] } as const
    if ((await consent?.obtain(request)) === false) {
      warn(
        observer,
        `using the built-in tests: the Python interpreter ${shown(python)} is inside the repository and is not trusted`,
        TRUST_HINT,
      )
      return null
    }
  }
  const installed = await probeAirflow(python, pythonEnv(env.all(), hub.folder), signal)
  if (installed?.airflow !== undefined && installed.provider !== undefined)
    return { python, version: installed.airflow, provider: installed.provider }
  const install = `install it: ${python} -m pip install ${PROVIDER_PACKAGE}`
  if (!isNamed) {
    if (installed?.airflow !== undefined)
      warn(observer, `using the built-in tests: ${python} has Airflow, but not ${PROVIDER_PACKAGE}`, install)
    return null
  }
  const hint = 'use --airflow to specify a Python interpreter that has Airflow installed'
  if (installed === undefined)
    throw new CommandError('python-not-started', `${python} is not a working Python interpreter`, { hint })
  const lacksAirflow = installed.airflow === undefined
  throw new CommandError(
    'python-backend-broken',
    `${lacksAirflow ? 'Airflow' : PROVIDER_PACKAGE} is not installed in ${python}`,
    {
      hint: lacksAirflow ? hint : install,
    },
  )
}

/**
 * Tests connections with Airflow's hooks. Each Vault role needs a separate Python process, because an Airflow process
 * has only one secrets backend.
 */
async function runHookTests(
  hub: OpenHub,
  airflow: LocalAirflow,
  found: readonly FoundConnection[],
  { timeoutMs, httpPath = '', observer, signal }: TestConnectionsOptions,
): Promise<Map<Lookup, HookResult | 'no-consent'>> {
  const answers = new Map<Lookup, HookResult | 'no-consent'>()
  for (const one of found) if (!(await confirmLocalAccess(hub, one.subject, 'hook'))) answers.set(one, 'no-consent')
  const allowed = found.filter((one) => !answers.has(one))
  const teamOf = ({ entry }: FoundConnection): string | undefined =>
    hub.hub.teams === 'apart' ? projectReading(hub.hub, entry) : undefined
  // Use 'change' mode although the test only reads. A read-only session might load the embedded server's data without
  // listening on a port, and Airflow's secrets backend could then not connect.
  await inSession(hub, { observer, signal }, 'change', (session) =>
    withStep(observer, "Airflow's hooks", async (onProgress) => {
      for (const project of new Set(allowed.map(teamOf))) {
        onProgress(answers.size, found.length)
        const group = allowed.filter((one) => teamOf(one) === project)
        const entries = group.map(({ entry }) => entry)
        const order = { ...airflow, project, entries, concurrency: CONCURRENCY, httpPath, timeoutMs, signal }
        const byId = await callHooks(session, order)
        for (const one of group) answers.set(one, byId.get(one.entry.id) ?? { kind: 'not-found' })
      }
    }),
  )
  return answers
}

/**
 * Asks for consent if the test could run a program or use local credentials. Anyone who can edit the connection
 * controls its `extra`, so the user must consent again when a value in `extra` changes.
 */
async function confirmLocalAccess(
  { hub, consent }: OpenHub,
  subject: Subject,
  by: 'hook' | 'builtin',
): Promise<boolean> {
  const keys = localKeysOf(subject, by)
  if (keys.length === 0 || consent === undefined) return true
  const names = keys.map((key) => `extra.${key}`).join(', ')
  return consent.obtain({
    folder: hub.folder,
    kind: 'command',
    target: visible(`the test of ${subject.id}, whose ${names} may run a program or use credentials of this machine`),
    sends: [],
    detail: JSON.stringify([
      subject.type,
      subject.fields.get('host')?.reveal(),
      keys.map((key) => subject.extra.reveal()[key]),
    ]),
  })
}
