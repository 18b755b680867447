/**
 * `plenum status`: runs the monitor's checks once as the current user and groups the results into sections. The command
 * is read-only. It skips the checks that log in as other roles or read audit logs.
 */
import { describeFailure, type Problem } from '../../base/findings/failure.ts'
import { plural } from '../../base/text/plural.ts'
import { capabilitiesOn, unlessDenied } from '../../core/apply/index.ts'
import { readClusterFolder } from '../../core/cluster/folder.ts'
import { managedChanges } from '../../core/credentials/managed-files.ts'
import { nameOf, parseName, type Session } from '../../core/entries/find.ts'
import { describeHolder, identify, type Identity } from '../../core/runtime/identity.ts'
import { type OperationOptions, silent } from '../../core/runtime/observer.ts'
import { isOnDemand } from '../../core/runtime/on-demand.ts'
import { commandLineFor, type OpenHub } from '../../core/runtime/open-hub.ts'
import { findMissingStore } from '../../core/runtime/missing-store.ts'
import { hasStore, requireStoreConsent } from '../../core/runtime/store-location.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { isConfined, ownFolder } from '../../hub/index.ts'
import { readMounts } from '../../vault/index.ts'
import type { NodeState } from '../../core/cluster/nodes.ts'
import { readEntryStates } from './drift.ts'
import { checkBackup, checkCredentials, checkMembers, secondsUntil } from './authenticated-checks.ts'
import { firingOf } from './model/alerts.ts'
import type { MetricName, Sample } from '../../core/health/metrics.ts'
import {
  alertFindings,
  BACK_UP,
  note,
  notChecked,
  problem,
  section,
  type SectionName,
  SECTIONS,
  spanText,
  type StatusFinding,
  type StatusSection,
} from './model/status.ts'
import { assessNodes, nodesOf } from './unauthenticated-checks.ts'
import { checkRotations } from './rotations.ts'
import { driftOfVersions, driftSection, entriesSection, entriesWithoutStore } from './status-entries.ts'
import { requireCurrentCheckout } from '../../core/entries/refusals.ts'

/**
 * When a section fails, the remaining sections are skipped. This maps the failed section to the reason that is shown.
 */
const AFTER_FAILURE = {
  server: 'Vault is unavailable',
  login: 'not logged in',
  entries: 'fix the entries first',
} as const
const DENIED = 'requires the `operator` role'

interface StatusOptions extends Pick<OperationOptions, 'signal'> {
  /** Checks drift without reading entry values, so that no secret reads appear in the audit log. Default false. */
  readonly skipsValues?: boolean | undefined
}

/** Returns every section, in the order of `SECTIONS`. A check that fails is reported as a problem in its section. */
export async function readStatus(
  hub: OpenHub,
  { signal, skipsValues = false }: StatusOptions,
): Promise<StatusSection[]> {
  const done = new Map<SectionName, StatusSection>()
  const finish = (reason: string) => SECTIONS.map((name) => done.get(name) ?? section(name, null, [notChecked(reason)]))
  let step: keyof typeof AFTER_FAILURE = 'server'
  try {
    const nodes = await nodesOf(hub, signal)
    const isStopped = nodes.length === 0
    if (isStopped) requireStoreConsent(hub)
    const missing = isStopped ? findMissingStore(hub) : undefined
    if (missing !== undefined) {
      done.set('server', section('server', null, [problem(missing.message, missing.hint)]))
      return finish("the embedded server's data is missing")
    }
    if (isStopped && !hasStore(hub.run.home) && !hub.stores.copies.includes(hub.environment)) {
      const hint = 'start the server with `plenum run -- COMMAND` or `plenum up`'
      done.set('server', section('server', null, [note('embedded, never started on this machine', hint)]))
      done.set('login', section('login', null, [note('none')]))
      done.set('entries', entriesWithoutStore(hub))
      return finish('nothing is stored yet')
    }
    const { problems, isServing } = assessNodes(nodes)
    const server = serverSection(hub, nodes, problems)
    done.set('server', server)
    if (!isStopped && !isServing) return finish(AFTER_FAILURE.server)
    // Choose the section that will show a connection error: `login` if Plenum has to log in, and `server` otherwise.
    // The CLI reads a stopped embedded server without logging in. The web UI, which sets `onlyToken`, always logs in.
    const hasLogin = !isStopped || hub.onlyToken !== undefined
    if (hasLogin) step = 'login'
    await withVault({
      hub,
      observer: silent,
      readOnly: true,
      async work(endpoint, client) {
        const session = { ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }
        const identity = hasLogin ? await identify(hub, endpoint, client, signal) : undefined
        done.set(
          'login',
          section('login', identity === undefined ? 'the operator, on this machine' : describeLogin(identity)),
        )
        if (nodes.length > 1 && problems.length === 0)
          done.set(
            'server',
            await guarded('server', signal, () => membersSection(session, server.summary), server.summary),
          )
        step = 'entries'
        for (const one of await authenticatedSections(session, identity, { isStopped, skipsValues }))
          done.set(one.name, one)
      },
    })
  } catch (error) {
    signal.throwIfAborted()
    done.set(step, section(step, null, problemsOf(error)))
  }
  return finish(AFTER_FAILURE[step])
}

/**
 * Returns the credentials, rotations and backup sections of the status. Requires the `operator` role. Does not request
 * individual entries or check files on this machine.
 */
export function readHubSections(session: Session): Promise<StatusSection[]> {
  return Promise.all([
    guarded('credentials', session.signal, () => credentialsSection(session, { isStopped: false, hasFiles: false })),
    guarded('rotations', session.signal, () => rotationsSection(session)),
    guarded('backup', session.signal, () => backupSection(session)),
  ])
}

async function authenticatedSections(
  session: Session,
  identity: Identity | undefined,
  { isStopped, skipsValues }: { readonly isStopped: boolean; readonly skipsValues: boolean },
): Promise<StatusSection[]> {
  const mounts = await unlessDenied(() => readMounts(session.client, session.signal))
  if (mounts !== 'hidden' && !mounts.has(`${session.mount}/`)) {
    const hint = isConfined(session.target)
      ? 'send the output of `plenum admin --offline` to your Vault administrator'
      : 'run `plenum up`'
    return [section('entries', null, [problem(`the hub is not set up: Vault has no mount ${session.mount}`, hint)])]
  }
  const isTeammate = identity !== undefined && identity.privilege === undefined && identity.grants.length > 0
  if (isTeammate) await requireCurrentCheckout(session)
  const states = readEntryStates(session)
  const run = (name: SectionName, check: () => Promise<StatusSection>) => guarded(name, session.signal, check)
  const runForOperator: typeof run = async (name, check) =>
    isTeammate ? section(name, null, [notChecked(DENIED)]) : run(name, check)
  return Promise.all([
    run('entries', async () => entriesSection(session, await states)),
    run('drift', async () =>
      isTeammate ? driftOfVersions(await states) : driftSection(session, await states, { isStopped, skipsValues }),
    ),
    runForOperator('credentials', () => credentialsSection(session, { isStopped, hasFiles: true })),
    runForOperator('rotations', () => rotationsSection(session)),
    runForOperator('backup', () => backupSection(session)),
  ])
}

/**
 * Runs a section's check, turning errors into findings. `known` is the summary to show if the token is not allowed to
 * run the check.
 */
async function guarded(
  name: SectionName,
  signal: AbortSignal,
  check: () => Promise<StatusSection>,
  known: string | null = null,
): Promise<StatusSection> {
  try {
    const result = await unlessDenied(check)
    if (result !== 'hidden') return result
    return section(name, known, [notChecked(name === 'server' ? `replication, which ${DENIED}` : DENIED)])
  } catch (error) {
    signal.throwIfAborted()
    return section(name, null, problemsOf(error))
  }
}

function problemsOf(error: unknown): StatusFinding[] {
  return describeFailure(error).problems.map(({ message, hint }) => problem(message, hint))
}

function serverSection(hub: OpenHub, nodes: readonly NodeState[], problems: readonly Problem[]): StatusSection {
  const [first] = nodes
  if (first === undefined) return section('server', null, [stoppedFinding(hub)])
  const isEmbedded = hub.target.kind === 'embedded' && !hub.env.get('VAULT_ADDR')
  if (problems.length > 0) {
    const found = problems.map(({ code, message, hint }) => {
      const text = message.replace(/^GET \S+: /, '')
      if (isEmbedded) return problem(text, 'run `plenum down`, then `plenum up`')
      // If the only node is unreachable, omit `hint`: the error message already says what to do.
      return problem(text, nodes.length === 1 && code === 'cluster-node-unreachable' ? undefined : hint)
    })
    return section('server', null, found)
  }
  const { address } = nodes.find(({ state }) => state === 'active') ?? first
  if (nodes.length > 1) return section('server', `${nodes.length} nodes, unsealed, leader at ${address}`)
  return section('server', isEmbedded ? `embedded, running at ${address}` : `${address}, unsealed`)
}

function stoppedFinding(hub: OpenHub): StatusFinding {
  if (isOnDemand(hub)) return note('embedded, stopped; `plenum run` starts it when needed')
  return problem(
    'embedded, stopped; unless you start Airflow with `plenum run`, Airflow falls back to its environment variables and database',
    `run \`${commandLineFor('up --detach', hub)}\``,
  )
}

async function membersSection(session: Session, summary: string | null): Promise<StatusSection> {
  const { samples = [] } = await checkMembers(session)
  const found = samples.flatMap(({ notes }) => notes).map((text) => problem(text, 'run `plenum cluster status`'))
  return section('server', summary, found)
}

function describeLogin(identity: Identity): string {
  const { grants, source, expiresAt } = identity
  const roles = grants.map(({ right, project = 'all projects' }) => `${right} in ${project}`)
  // Do not show an expiry if every command logs in again automatically.
  const isRepeated = source === 'embedded' || (identity.method === 'approle' && source === 'auth')
  const expiry = expiresAt === undefined || isRepeated ? '' : `, expires in ${spanText(secondsUntil(expiresAt))}`
  return `${describeHolder(identity)}${roles.length === 0 ? '' : ` (${roles.join(', ')})`}${expiry}`
}

function findingsOf(session: Session, samples: readonly Sample[]): StatusFinding[] {
  return alertFindings(firingOf(samples), (address) => {
    const { kind, id } = parseName(address)
    return kind === undefined ? id : nameOf(session, { kind, id })
  })
}

/** Returns the lowest value of the given metrics, or Infinity if there are no such samples. */
function minValueOf(samples: readonly Sample[], ...metrics: MetricName[]): number {
  return samples.reduce((low, { metric, value }) => (metrics.includes(metric) ? Math.min(low, value) : low), Infinity)
}

async function credentialsSection(
  session: Session,
  { isStopped, hasFiles }: { readonly isStopped: boolean; readonly hasFiles: boolean },
): Promise<StatusSection> {
  const { samples = [], hidden, files, hasAny } = await checkCredentials(session)
  // The next start of the embedded server renews the operator's secret ID and rewrites the credential files.
  const atStart = samples.filter(({ labels }) => isStopped && labels['role'] === 'operator')
  const isServingHere = !isStopped && session.endpoint.kind === 'embedded'
  const ofFiles = () => [
    ...managedChanges(session).map(({ text, hint }) => problem(text, hint)),
    ...files.map(({ text, hint }) => (isServingHere ? problem : note)(text, hint)),
  ]
  const found = [
    ...findingsOf(
      session,
      samples.filter((one) => !atStart.includes(one)),
    ),
    ...findingsOf(session, atStart).map(({ message }) => note(message, 'run `plenum run` or `plenum up` to renew it')),
    ...(hasFiles ? ofFiles() : []),
    ...(hidden.length === 0 ? [] : [notChecked(`${plural(hidden.length, 'role')} that your token cannot see`)]),
  ]
  if (found.length > 0) return section('credentials', null, found)
  if (!hasAny) return section('credentials', null, [note('no secret ID or certificate')])
  const left = minValueOf(samples, 'plenum_credential_left_seconds', 'plenum_certificate_left_seconds')
  return section('credentials', left === Infinity ? 'none that expire' : `next expiry in ${spanText(left)}`)
}

async function rotationsSection(session: Session): Promise<StatusSection> {
  const { samples = [] } = await checkRotations(session)
  const found = findingsOf(session, samples)
  // An entry's `rotate` rule may have been removed in the middle of a rotation. The only way to find such a rotation is
  // to list the rotation records in Vault. If the token cannot list them, report the check as incomplete.
  const records = `${session.mount}/metadata/${ownFolder(session.hub)}/rotation/records/`
  if ((await capabilitiesOn(session.client, [records], session.signal))(records, 'list') === false)
    found.push(notChecked(DENIED))
  const left = minValueOf(samples, 'plenum_rotation_left_seconds')
  if (found.length > 0) return section('rotations', null, found)
  if (samples.length === 0) return section('rotations', null, [note('none declared')])
  if (left <= 0) return section('rotations', null, [note('a rotation is due', 'run `plenum rotate --due`')])
  return section('rotations', left === Infinity ? 'none due' : `next due in ${spanText(left)}`)
}

/**
 * Returns the backup section. Backups are required only for a cluster that Plenum set up. A hub on a laptop may not
 * need backups, and a company that runs its own Vault takes its own backups.
 */
async function backupSection(session: Session): Promise<StatusSection> {
  const { samples = [] } = await checkBackup(session)
  const isRequired = readClusterFolder({ hub: session.hub.file, environment: session.environment }) !== undefined
  const [never, untested] = (['plenum_backup_age_seconds', 'plenum_proven_backup_age_seconds'] as const).map((name) =>
    samples.find(({ metric, value, notes }) => metric === name && value === Infinity && notes.length === 0),
  )
  const counted = samples.filter((one) => one !== never && (one !== untested || (isRequired && never === undefined)))
  const found = findingsOf(session, counted)
  if (never !== undefined) {
    const none = (isRequired ? problem : note)('none recorded since Vault was created or restored', BACK_UP)
    return section('backup', null, [...found, none])
  }
  if (found.length > 0) return section('backup', null, found)
  const age = spanText(minValueOf(samples, 'plenum_backup_age_seconds'))
  return section('backup', `${age} ago${untested === undefined ? '' : ', restore not tested'}`)
}
