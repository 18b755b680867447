/** Finds rotations that are overdue, and rotated values that are untested or rejected. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { visible } from '../../base/sensitive/index.ts'
import { ownFolder } from '../../hub/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { nameOf, type Session } from '../entries/find.ts'
import { unreachableRules } from '../rotation/compose-hosts.ts'
import { expiringFix, orphanFix, retireFix, staleFix, untestedFix } from '../rotation/hints.ts'
import type { Rotation } from '../rotation/list.ts'
import type { CheckContext } from './context.ts'
import { IN_GRACE, readWaits } from '../rotation/waits.ts'
import { oldEnvironments } from './old-environments.ts'
import { LIMITS, type MetricName, notesOf, type Sample, sample, secondsUntil } from './metrics.ts'
import { spanText } from '../../base/text/span.ts'
import { denied, type Finding, note, type Outcome, problem, routine } from './outcome.ts'
import { findSharedUsers } from './shared-users.ts'
import { entriesWithId } from '../../hub/pages.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkRotations(context: CheckContext): Promise<Outcome> {
  const { session, rotations } = context
  const all = await rotations()
  const assessed = await mapBounded(all, session.client.pace, (one) => assess(session, one))
  const findings = [...assessed.flatMap((one) => one.findings), ...(await findSharedUsers(context))]
  for (const { entry, message, hint } of context.comparesValues === true ? await unreachableRules(session) : [])
    findings.push(note(message, hint, { subject: `${entry.kind}:${entry.id}` }))
  const samples = assessed.flatMap((one) => one.samples)
  // A rule may have been removed in the middle of a rotation. Only listing the records finds such a rotation.
  const records = `${session.mount}/metadata/${ownFolder(session.hub)}/rotation/records/`
  if ((await capabilitiesOn(session.client, [records], session.signal))(records, 'list') === false)
    findings.push(denied())
  if (all.length + findings.length === 0) return { findings: [note('none declared')], samples }
  const isHealthy = findings.length === 0 && !all.some(({ isStopped }) => isStopped)
  for (const one of all) if (one.stage === 'wait' && one.lacks === null) findings.push(await waitOf(session, one))
  if (!isHealthy) return { findings, samples }
  const left = Math.min(...all.flatMap(({ dueAt }) => (dueAt === null ? [] : secondsUntil(Date.parse(dueAt)))))
  // The maintenance service does this by itself, and reports a rotation that needs a person.
  const pending = session.target.maintenance === undefined ? note : routine
  if (left <= 0) findings.push(pending('a rotation is due', `run ${plenum('rotate --due')}`))
  if (findings.length > 0) return { findings, samples }
  return { summary: left === Infinity ? 'none due' : `next due in ${spanText(left)}`, findings, samples }
}

async function waitOf(session: Session, rotation: Rotation): Promise<Finding> {
  const name = nameOf(session, rotation)
  const rotatedAt = Date.parse(rotation.rotatedAt ?? '')
  const reasons = await readWaits(session, rotation, rotatedAt)
  const why = reasons.length === 0 ? '' : `: ${visible(abridged(reasons, 3))}`
  const { maintenance } = session.target
  const endsByItself =
    maintenance !== undefined &&
    (maintenance.retire_after !== undefined || reasons.every((one) => one.startsWith(IN_GRACE)))
  const hint = `run ${plenum('rotate --due')} to check again; ${retireFix(name)}`
  return (endsByItself && !rotation.isStopped ? routine : note)(
    `the old value of ${name} is not retired yet${why}`,
    hint,
  )
}

export const isReplacing = ({ stage }: Rotation): boolean => stage === 'set' || stage === 'test' || stage === 'write'

export function resumeHint(name: string, { lacks, stage }: Rotation): string {
  if (lacks === 'rule') return orphanFix(name)
  if (stage === 'wait') return `run ${plenum(`rotate ${name}`)} to see why it waits; ${retireFix(name)}`
  return `the rotation is at stage ${stage}: run ${plenum(`rotate ${name}`)} to finish it`
}

async function assess(session: Session, rotation: Rotation): Promise<{ findings: Finding[]; samples: Sample[] }> {
  const { kind, id, project, by, dueAt, isStopped, login } = rotation
  const labels = { project, entry: `${kind}:${id}` }
  const about = { subject: labels.entry }
  const name = nameOf(session, rotation)
  const declared = entriesWithId(session.hub, id).find((one) => one.kind === kind)
  const admin = declared?.rotate?.admin
  const holders = declared === undefined ? [] : await oldEnvironments(session, declared, rotation)
  const findings: Finding[] = []
  const flag = (metric: MetricName, isSo: boolean, message: string, hint: string): Sample => {
    if (isSo) findings.push(problem(message, hint, about))
    return sample(metric, isSo, labels, [hint])
  }
  // While a rotation is replacing a rejected or untested value, the fix is to finish the rotation.
  const isSettled = !isReplacing(rotation)
  const resume = [resumeHint(name, rotation)]
  const samples = [
    sample('plenum_rotation_stopped', isStopped && !isSettled, { ...labels, phase: 'replace' }, resume),
    sample('plenum_rotation_stopped', isStopped && isSettled, { ...labels, phase: 'retire' }, resume),
    flag(
      'plenum_login_stale',
      login === 'stale' && isSettled,
      `the database or service rejects the current value of ${name}`,
      staleFix(name, { by, admin }),
    ),
    flag(
      'plenum_login_expiring',
      login === 'expiring',
      `the password of ${name} expires before its next rotation`,
      expiringFix(name),
    ),
    flag(
      'plenum_login_untested',
      login === 'untested' && isSettled,
      `${name} has not been tested since it was changed`,
      untestedFix(name, rotation),
    ),
  ]
  samples.push(sample('plenum_rotation_restart_needed', holders.length > 0, labels, holders))
  if (holders.length > 0) {
    const restart = `restart Airflow, or recreate a container with \`docker compose up -d\`; without a joined host, then run ${plenum('verify')}`
    const hint = rotation.stage === 'wait' ? `${restart}\n${retireFix(name)}` : restart
    findings.push(problem(`${name} was rotated, but ${abridged(holders, 3)}`, hint, about))
  }
  if (dueAt === null) return { findings, samples }
  const due = sample('plenum_rotation_left_seconds', secondsUntil(Date.parse(dueAt)), labels)
  if (due.value < LIMITS.rotationLeft)
    findings.push(
      problem(`${name} is due for rotation (${notesOf(due).join()})`, `run ${plenum(`rotate ${name}`)}`, about),
    )
  return { findings, samples: [due, ...samples] }
}
