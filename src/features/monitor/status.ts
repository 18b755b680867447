/** `plenum status`: runs the health checks once, as the current user. Starts no probe, and logs in as no other role. */
import { unlessDenied } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Survey } from '../../core/entries/inventory.ts'
import { requireCurrentCheckout } from '../../core/entries/refusals.ts'
import { findNewerHub } from '../../core/health/applied.ts'
import { applies, type CheckName, measure, type Outcomes, resultsOf } from '../../core/health/checks.ts'
import type { CheckOptions } from '../../core/health/context.ts'
import { entriesWithoutStore, undefinedIds } from '../../core/health/entries.ts'
import { secondsUntil } from '../../core/health/metrics.ts'
import { spanText } from '../../base/text/span.ts'
import { note, notChecked, type Outcome, problem, problemsOf, routine } from '../../core/health/outcome.ts'
import { checkServer } from '../../core/health/server.ts'
import { describeHolder, identify, type Identity } from '../../core/runtime/identity.ts'
import { localVaultOf } from '../../core/runtime/local-vault.ts'
import { type OperationOptions, silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { hasStore, requireStoreConsent } from '../../core/runtime/store-location.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { isConfined } from '../../hub/index.ts'
import { SECTIONS, type StatusSection } from '../../hub/formats/status-format.ts'
import { readMounts } from '../../vault/index.ts'
import { findDagIds } from '../uses/index.ts'
import { findBrokenUnits } from './broken-units.ts'
import { CHECKS_OF, sectionsOf } from './model/sections.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { type Brief, briefOf } from './model/brief.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'
import { hasCheckout } from '../../core/runtime/visitor.ts'
import { ifDenied } from '../../core/health/denied.ts'
import { readPublishedSections } from '../../core/health/maintenance.ts'

/** Why the remaining checks are skipped after each step that can fail. */
const AFTER_FAILURE = {
  server: 'Vault is unavailable',
  login: 'not logged in',
  entries: 'fix the entries first',
} as const

const IN_SESSION = SECTIONS.slice(SECTIONS.indexOf('entries')).flatMap((name) => CHECKS_OF[name])

/** After this time, a published problem may long be fixed, and only warns. */
const MAX_PUBLISHED_AGE_MS = 86_400_000

interface StatusOptions extends Pick<OperationOptions, 'signal'>, Pick<CheckOptions, 'findUnwiredServices'> {
  /** Checks drift without reading entry values, so that no secret reads appear in the audit log. Default false. */
  readonly skipsValues?: boolean | undefined
}

interface StatusReport {
  /** Every section that applies, in the order of `SECTIONS`. */
  readonly sections: StatusSection[]
  readonly checks: CheckResult[]
  readonly brief: Brief
  readonly hosts: NonNullable<Outcome['hosts']>
}

export async function readStatus(hub: OpenHub, options: StatusOptions): Promise<StatusReport> {
  const { signal, skipsValues = false, findUnwiredServices } = options
  const done = new Map<CheckName, Outcome>()
  let step: keyof typeof AFTER_FAILURE = 'server'
  try {
    const { service, ...nodes } = await checkServer(hub, signal)
    const server = { ...nodes, findings: [...nodes.findings, ...(hasCheckout(hub) ? findBrokenUnits(hub) : [])] }
    const isStopped = server.nodeCount === 0
    const isService = hub.target.kind === 'service'
    if (isStopped && !isService) requireStoreConsent(hub)
    const missing = isStopped ? localVaultOf(hub)?.findLoss(hub) : undefined
    if (missing !== undefined) {
      done.set('server', { findings: [problem(missing.message, missing.hint)] })
      return reportOf(hub, done, `${LOCAL_VAULT[isService ? 'service' : 'embedded']}'s data is missing`)
    }
    if (isStopped && !hasData(hub)) {
      const hint = `start the server with \`${commandLine('run')} -- COMMAND\` or ${plenum('up')}`
      done.set('server', {
        findings: [routine(`${isService ? 'OpenBao service' : 'embedded'}, never started on this machine`, hint)],
      })
      done.set('login', { findings: [note('none')] })
      done.set('entries', entriesWithoutStore(hub))
      done.set('dag-ids', undefinedIds(await findDagIds(hub), hub))
      return reportOf(hub, done, 'nothing is stored yet')
    }
    done.set('server', server)
    // A stopped service is read in a temporary container, unless there is advice to follow first.
    const isDown = isStopped ? isService && nodes.findings.some(({ hint }) => hint !== null) : !server.isServing
    if (isDown) return reportOf(hub, done, AFTER_FAILURE.server)
    // Choose the section that will show a connection error: `login` if Plenum has to log in, and `server` otherwise.
    // The CLI reads a stopped embedded server without logging in. A visitor always logs in.
    const hasLogin = !isStopped || hub.visitor !== undefined
    if (hasLogin) step = 'login'
    await withVault({
      hub,
      endpoint: service,
      observer: silent,
      readOnly: true,
      async work(endpoint, client) {
        client.shareReads()
        const session = { ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }
        const identity = hasLogin ? await identify(hub, endpoint, client, signal) : undefined
        done.set('login', {
          summary: identity ? describeLogin(identity) : 'the operator, on this machine',
          findings: [],
        })
        step = 'entries'
        const notSetUp = await findNotSetUp(session)
        const isTeammate = identity !== undefined && identity.privilege === undefined && identity.grants.length > 0
        if (notSetUp !== undefined) done.set('entries', notSetUp)
        else if (isTeammate) await requireCurrentCheckout(session)
        const checks = notSetUp === undefined ? [...IN_SESSION] : []
        if (server.nodeCount > 1 && nodes.findings.length === 0) checks.push('members')
        const newer =
          notSetUp === undefined && !isTeammate && hasCheckout(hub) ? await findNewerHub(session) : undefined
        const selection = {
          checks,
          isStopped,
          isTeammate,
          comparesValues: !skipsValues && hasCheckout(hub) && newer === undefined,
          isCheckoutBehind: newer !== undefined,
          findDagIds,
          findUnwiredServices,
          forgetsEnded: true,
        }
        for (const [name, outcome] of await measure({ ...session, hub: newer ?? hub.hub }, selection))
          done.set(name, outcome)
        if (isTeammate && notSetUp === undefined) await addPublished(session, done)
      },
    })
  } catch (error) {
    signal.throwIfAborted()
    done.set(step, { findings: problemsOf(error) })
  }
  return reportOf(hub, done, AFTER_FAILURE[step])
}

/**
 * Adds what the last apply or the maintenance service published about the sections that a teammate cannot check. An
 * earlier pass says nothing about now, so such a section stays "not checked".
 */
async function addPublished(session: Session, done: Map<CheckName, Outcome>): Promise<void> {
  const now = Date.now()
  for (const { name, state, findings, at } of (await readPublishedSections(session).catch(ifDenied)) ?? []) {
    const own = done.get(name)
    if (own?.findings.some(({ deniedPart }) => deniedPart !== undefined) !== true) continue
    const checkedAt = new Date(Math.min(at, now)).toISOString()
    const report = now - at < MAX_PUBLISHED_AGE_MS ? problem : note
    const problems = findings
      .filter((one) => one.state === 'problem')
      .map(({ message, hint }) => ({ ...report(message, hint ?? undefined), checkedAt }))
    const passed = state === 'ok' ? [{ ...note('no problem at the last published check'), checkedAt }] : []
    done.set(name, { ...own, findings: [...problems, ...own.findings, ...passed] })
  }
}

function hasData(hub: OpenHub): boolean {
  if (hub.target.kind === 'service') return findServiceStore(hub) !== undefined
  return hasStore(hub.run.home) || hub.stores.copies.includes(hub.environment)
}

/** Returns the sections that require the `operator` role, without what concerns only this machine. */
export async function readHubSections(session: Session, survey: Survey | undefined): Promise<StatusSection[]> {
  const outcomes = await measure(session, {
    checks: ['credentials', 'exposures', 'role-secret-id', 'rotations', 'rotation-admins', 'backup', 'unfinished'],
    survey,
  })
  return sectionsOf(outcomes, Date.now()).filter(({ name }) => outcomes.has(name))
}

/** `reason` says why the checks that are not `done` were skipped. */
function reportOf(hub: OpenHub, done: Outcomes, reason: string): StatusReport {
  const filled = (names: readonly CheckName[]): Outcomes =>
    new Map<CheckName, Outcome>([
      ...names.filter((name) => applies(name, hub)).map((name) => [name, { findings: [notChecked(reason)] }] as const),
      ...done,
    ])
  return {
    sections: sectionsOf(filled(SECTIONS), Date.now()),
    checks: resultsOf(filled([...SECTIONS, ...IN_SESSION])),
    brief: briefOf(done, done.has('drift') ? undefined : reason, Date.now()),
    hosts: done.get('airflow')?.hosts ?? [],
  }
}

async function findNotSetUp({ client, mount, target, signal }: Session): Promise<Outcome | undefined> {
  const mounts = await unlessDenied(() => readMounts(client, signal))
  if (mounts === 'hidden' || mounts.has(`${mount}/`)) return undefined
  const hint = isConfined(target)
    ? `send the output of ${plenum('admin --offline')} to your Vault administrator`
    : `run ${plenum('up')}`
  return { findings: [problem(`the hub is not set up: Vault has no mount ${mount}`, hint)] }
}

function describeLogin(identity: Identity): string {
  const { grants, source, expiresAt } = identity
  const roles = grants.map(({ role, project = 'all projects' }) => `${role} in ${project}`)
  // Do not show an expiry if every command logs in again automatically.
  const isRepeated = source === 'embedded' || (identity.method === 'approle' && source === 'auth')
  const expiry = expiresAt === undefined || isRepeated ? '' : `, expires in ${spanText(secondsUntil(expiresAt))}`
  return `${describeHolder(identity)}${roles.length === 0 ? '' : ` (${roles.join(', ')})`}${expiry}`
}
