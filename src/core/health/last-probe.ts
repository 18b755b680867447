/** Keeps the result of asking Airflow, on this machine and in Vault, for the views that start no probe. */
import { existsSync } from 'node:fs'
import * as z from 'zod'
import { describeFailure } from '../../base/findings/failure.ts'
import { abridged } from '../../base/text/plural.ts'
import { type CheckResult, NOT_ASKED, VERDICT } from '../../hub/formats/check-result.ts'
import { type DatedSection, section } from '../../hub/formats/status-format.ts'
import type { Session } from '../entries/find.ts'
import { warn } from '../runtime/observer.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type EntryScope, isInScope } from './entry-states.ts'
import { readLocalRecord, writeLocalRecord } from './local-record.ts'
import { type Finding, findingsOf, note, notChecked, type Outcome } from './outcome.ts'
import { readProbeBasis, whyOutdated, whyReportsOutdated } from './probe-basis.ts'
import { isObstacle, isProblem, PROBE_RUNS, type ProbeRun, probeRunOf, settle } from './probe-runs.ts'
import { changePublished, readPublished } from './published.ts'
import { withoutEnded } from './ended.ts'
import { hostFindings } from './host-findings.ts'
import { readAirflowHosts } from './host-reports.ts'
import { readRestoredAt } from './restored.ts'
import { plenum } from '../../base/findings/command-line.ts'

const LOCAL = z.object({ runs: PROBE_RUNS })
const NO_BASIS = { declarations: '', files: '' }

/**
 * Records the checks of one probe, or of an attempt that could not ask. `startedAt` is the time before the first lookup.
 * Only warns if the result cannot be kept.
 */
export async function saveLastProbe(
  session: Session,
  checks: readonly CheckResult[],
  { startedAt: at, project, entry }: EntryScope & { readonly startedAt: number },
): Promise<void> {
  // A mistyped id says nothing about the hub.
  if (entry !== undefined && !session.hub.entries.some((one) => isInScope({ entry }, one))) return
  const scope = entry ? `${entry.kind}:${entry.id}` : project === undefined ? null : `project:${project}`
  const orWarn = (error: unknown): undefined => {
    session.signal.throwIfAborted()
    warn(session.observer, `the result from Airflow was not shared: ${describeFailure(error).problems[0]?.message}`)
  }
  const shared = await readPublished(session).catch(ifDenied).catch(orWarn)
  const earlier = [...readLocalRuns(session), ...(shared?.probes ?? [])]
  // Until Airflow has answered once, only this folder remembers why it could not be asked.
  const isUnasked = checks.every(({ state }) => state === 'not-checked') && !earlier.some(hasEvidence)
  if (isUnasked && (scope !== null || !existsSync(session.run.path))) return
  const basis = (scope === null && !isUnasked && (await readProbeBasis(session).catch(orWarn))) || NO_BASIS
  const runs = settled(session, [probeRunOf(checks, { at, scope, basis }), ...earlier])
  writeLocalRecord(session, 'probes', { runs })
  // A stopped embedded server is checked in a copy that is thrown away.
  if (isUnasked || shared === undefined || session.endpoint.connection.local !== undefined) return
  await changePublished(session, async ({ sections, probes: stored }) => {
    const probes = settled(session, [...runs, ...stored])
    const [before] = sections.filter(({ name }) => name === 'airflow')
    const isStillUnchecked = scope !== null && before?.state !== 'ok' && before?.state !== 'note'
    const now = sectionOf(probes, isStillUnchecked ? PARTIAL : undefined)
    return { probes, sections: [...sections.filter((one) => one !== before), ...now] }
  })
    .catch(ifDenied)
    .catch(orWarn)
}

export async function checkLastProbe(context: CheckContext): Promise<Outcome> {
  const { session } = context
  const shared = await readPublished(session).catch(ifDenied)
  const hosts = await readAirflowHosts(session)
  const all = settled(session, [...readLocalRuns(session), ...(shared?.probes ?? [])])
  const restoredAt = all.length + hosts.length === 0 ? 0 : await readRestoredAt(context)
  const stored = all.filter(({ at }) => at > restoredAt)
  const runs = context.forgetsEnded ? await Promise.all(stored.map((run) => withoutEnded(context, run))) : stored
  if (runs.length === 0 && shared === undefined)
    return { findings: [notAsked('no probe has run here, and this login cannot read the shared result')] }
  const verifiedAt = stored.findLast(({ scope, isComplete }) => scope === null && isComplete)?.at ?? 0
  const reportedAt = Math.min(...hosts.flatMap(({ report, isRevoked }) => (isRevoked ? [] : (report?.at ?? []))))
  const doubt = reportedAt < Infinity ? await whyReportsOutdated(context, Math.max(reportedAt, verifiedAt)) : undefined
  const ofHosts = hostFindings(hosts, { ...session, now: Date.now(), restoredAt, verifiedAt, doubt })
  // `verify` also compares values, so no host's report can end one of its failures.
  const ofRuns = hosts.some(({ hasReported, isRevoked }) => hasReported && !isRevoked)
    ? findingsOfRuns(runs, undefined).filter(({ state }) => state === 'problem')
    : findingsOfRuns(runs, await doubtOf(context, runs))
  const reported = hosts.flatMap(({ host, report, isRevoked }) =>
    report === undefined || isRevoked ? [] : { host, reportedAt: new Date(report.at).toISOString() },
  )
  return { findings: [...ofHosts, ...ofRuns], hosts: reported }
}

/** Returns the `airflow` section to publish, or none if no probe has run. */
export async function publishedSection(context: CheckContext, probes: readonly ProbeRun[]): Promise<DatedSection[]> {
  const all = settled(context.session, [...readLocalRuns(context.session), ...probes])
  const restoredAt = all.length === 0 ? 0 : await readRestoredAt(context)
  const runs = all.filter(({ at }) => at > restoredAt)
  if (probes.length === 0 && !runs.some(hasEvidence)) return []
  return sectionOf(runs, await doubtOf(context, runs))
}

export const isPassedProbe = ({ code, state, hint }: Finding): boolean =>
  code === VERDICT && state === 'note' && hint === null

export const askAgain = (): string => `after the fix, run ${plenum('verify')}`
const PARTIAL = 'the last probe covered only part of the hub'

const readLocalRuns = (session: Session): ProbeRun[] => readLocalRecord(session, 'probes', LOCAL)?.runs ?? []

const hasEvidence = ({ answered, results }: ProbeRun): boolean =>
  answered.length > 0 || results.some(({ state }) => state !== 'not-checked')

const lastWhole = (runs: readonly ProbeRun[]): ProbeRun | undefined => runs.findLast(({ scope }) => scope === null)

const notAsked = (why: string): Finding =>
  notChecked(`${NOT_ASKED}: ${why}`, `run ${plenum('verify')}`, { code: VERDICT })

function settled({ hub }: Session, runs: readonly ProbeRun[]): ProbeRun[] {
  const projects = new Map(hub.entries.map(({ kind, id, project }) => [`${kind}:${id}`, `project:${project}`]))
  return settle(runs, (entry) => projects.get(entry), Date.now())
}

async function doubtOf(context: CheckContext, runs: readonly ProbeRun[]): Promise<string | undefined> {
  const whole = lastWhole(runs)
  return whole?.passed ? whyOutdated(context, whole) : undefined
}

/** `doubt` says why a probe that passed no longer counts. */
function findingsOfRuns(runs: readonly ProbeRun[], doubt: string | undefined): Finding[] {
  const dated = ({ at }: ProbeRun, findings: readonly Finding[]): Finding[] =>
    findings.map((one) => ({ ...one, checkedAt: new Date(at).toISOString() }))
  // `why` finds again what the probe of the whole hub found. The messages differ only in their list of entries.
  const faultOf = ({ evidence, message }: CheckResult): string => `${evidence} ${message.replace(/ \([^(]*\)$/, '')}`
  const known = new Set(lastWhole(runs)?.results.map(faultOf))
  const failures = runs.flatMap((run) => {
    const own = run.results.filter((one) => isProblem(one) && (run.scope === null || !known.has(faultOf(one))))
    return dated(run, findingsOf(own))
  })
  if (failures.length > 0)
    return failures.map((one) => ({
      ...one,
      message: one.evidence && !one.message.includes(one.evidence) ? `${one.evidence}: ${one.message}` : one.message,
      hint: [one.hint ?? [], askAgain()].flat().join('\n'),
    }))
  const [whole, last] = [lastWhole(runs), runs.at(-1)]
  if (last === undefined) return [notAsked(`no result from ${plenum('verify')} yet`)]
  if (!whole?.passed) {
    const obstacles = findingsOf(last.results.filter(isObstacle))
    const why = last === whole ? 'the last probe is inconclusive' : PARTIAL
    const unguarded = findingsOf(last.results.filter(({ code }) => code === 'airflow-backend'))
    return dated(last, [...(obstacles.length > 0 ? obstacles : [notAsked(why)]), ...unguarded])
  }
  if (doubt !== undefined) return dated(whole, [notAsked(doubt)])
  const about = { code: VERDICT, evidence: whole.answered.join(', ') }
  const passed = note(`lookups succeeded in ${abridged(whole.answered, 2)}`, undefined, about)
  return dated(whole, [passed, ...findingsOf(whole.results)])
}

/** The section has the date of the probe, so that publishing it again does not make it look newer. */
function sectionOf(runs: readonly ProbeRun[], doubt: string | undefined): DatedSection[] {
  const findings = findingsOfRuns(runs, doubt)
  const checkedAt = findings.at(-1)?.checkedAt
  if (checkedAt === undefined) return []
  const passed = findings.find(isPassedProbe)
  const rest = findings.filter((one) => one !== passed)
  return [{ ...section('airflow', passed?.message ?? null, rest), at: Date.parse(checkedAt) }]
}
