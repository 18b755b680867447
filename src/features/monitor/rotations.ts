/**
 * The monitor's rotation check. Reports rotations that are overdue or stopped halfway. Also reports rotated credentials
 * that are untested, or that their database or service rejected. Reads no secrets.
 */
import { nameOf, type Session } from '../../core/entries/find.ts'
import { expiringFix, orphanFix, staleFix, untestedFix } from '../../core/rotation/hints.ts'
import { type Rotation, rotationsIn } from '../../core/rotation/list.ts'
import { secondsUntil } from './authenticated-checks.ts'
import { type Checked, type Sample, sample } from '../../core/health/metrics.ts'

export async function checkRotations(session: Session): Promise<Checked> {
  return { samples: (await rotationsIn(session)).flatMap((rotation) => samplesOf(session, rotation)) }
}

function samplesOf(session: Session, rotation: Rotation): Sample[] {
  const { kind, id, project, by, dueAt, stage, isStopped, login, lacks } = rotation
  const labels = { project, entry: `${kind}:${id}` }
  const name = nameOf(session, rotation)
  const admin = session.hub.entries.find((one) => one.kind === kind && one.id === id)?.rotate?.admin
  const isReplacing = stage === 'set' || stage === 'test' || stage === 'write'
  const resumeHint = [
    lacks === 'rule'
      ? orphanFix(name)
      : `the rotation is at stage ${stage}: run \`plenum rotate ${name}\` to finish it`,
  ]
  return [
    ...(dueAt === null ? [] : [sample('plenum_rotation_left_seconds', secondsUntil(Date.parse(dueAt)), labels)]),
    sample('plenum_rotation_stopped', isStopped && isReplacing, { ...labels, phase: 'replace' }, resumeHint),
    sample('plenum_rotation_stopped', isStopped && !isReplacing, { ...labels, phase: 'retire' }, resumeHint),
    // Do not report a rejected or untested value while a rotation is replacing it. The fix in that case is to finish
    // the rotation.
    sample('plenum_login_stale', login === 'stale' && !isReplacing, labels, [staleFix(name, { by, admin })]),
    sample('plenum_login_expiring', login === 'expiring', labels, [expiringFix(name)]),
    sample('plenum_login_untested', login === 'untested' && !isReplacing, labels, [untestedFix(name, rotation)]),
  ]
}
