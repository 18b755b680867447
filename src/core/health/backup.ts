/** Checks the age of the last backup and of the last restore test. */
import { journalOn } from '../../hub/formats/heartbeat-format.ts'
import { type Dated, isInFuture } from '../backups/order.ts'
import { readClusterFolder } from '../cluster/folder.ts'
import { isPrivateStore } from '../reconcile/private-store.ts'
import { isOnDemand } from '../runtime/embedded/on-demand.ts'
import { type Deployment, deploymentOf } from '../schedule/deployment-place.ts'
import type { CheckContext } from './context.ts'
import { LIMITS, type MetricName, notesOf, type Sample, sample, secondsUntil } from './metrics.ts'
import { spanText } from '../../base/text/span.ts'
import { type Finding, type Outcome, problem, routine } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

const NONE = 'none recorded since Vault was created or restored'
const backUp = (): string => plenum('backup --to DIR --recipient KEY --prove')
const drillHint = (): string =>
  `a drill is due, because the maintenance service ran no test. Run ${backUp()} with the unseal shares`

/**
 * Backups are required only for a cluster that Plenum set up, or if plenum.yaml asks for them. A hub on a laptop may not need backups, and a company that
 * runs its own Vault takes its own.
 */
export async function checkBackup({ session, backup, isStopped }: CheckContext): Promise<Outcome> {
  const { last, lastLost, proven, provenLost, failed, restoreUnfinished, isRekeyed } = await backup()
  const planned = session.target.maintenance?.backup
  const isRequired =
    (planned ?? readClusterFolder({ hub: session.hub.file, environment: session.environment })) !== undefined
  const age = backupAge('plenum_backup_age_seconds', last, lastLost)
  const testAge = backupAge('plenum_proven_backup_age_seconds', proven, provenLost)
  const failure = failed && `${failed.name}: ${failed.code}`
  const isUntested = proven === undefined && provenLost === undefined
  // The monitor does not ask for a first backup of the OpenBao service.
  const isService = session.endpoint.kind === 'service'
  const deployment = deploymentOf(session)
  const pod = planned && deployment
  const fix = pod ? logsOf(pod) : backUp()
  // Plenum's pods often use a company's Vault, whose administrator takes the backups or holds the keys for a drill.
  const isOptional = isService || (deployment !== undefined && !isRequired)
  const isTestOff = pod !== undefined && planned?.test_every === 0
  const isTestOld = testAge.value > LIMITS.restoreTestAge
  const gap = isService || isStopped ? undefined : 'backups (none recorded)'
  // A Vault that keeps running may have scheduled backups, even under a development name.
  const isIdle = isStopped === true || (session.endpoint.kind === 'embedded' && isOnDemand(session))
  const isOccasional = last !== undefined && isIdle && (await isPrivateStore(session))
  const outdated = (what: string, one: Sample, hint: string): Finding => {
    const text = `no recent ${what}: ${notesOf(one).join()}`
    return isOccasional && Number.isFinite(one.value)
      ? routine(text, hint, { gap: `${what}s (the last was ${spanText(one.value)} ago)` })
      : problem(text, hint)
  }
  const findings: Finding[] = []
  if (failure !== undefined) findings.push(problem(`the restore test failed: ${failure}`, fix))
  if (last === undefined) findings.push(isRequired ? problem(`no backup: ${NONE}`, fix) : routine(NONE, fix, { gap }))
  else if (age.value > LIMITS.backupAge) findings.push(outdated('backup', age, fix))
  else if (isRekeyed) findings.push(problem('no backup since the rekey, so a restore brings the old shares back', fix))
  if (!isTestOff && (isUntested ? isRequired && last !== undefined : isTestOld))
    findings.push(outdated('restore test', testAge, pod ? keysHint(pod) : planned ? drillHint() : backUp()))
  return {
    summary: findings.length > 0 ? undefined : `${spanText(age.value)} ago${isTestOld ? ', restore not tested' : ''}`,
    findings,
    samples: [
      ...(isOptional && last === undefined && lastLost === undefined ? [] : [age]),
      ...(isTestOff || (isOptional && isUntested) ? [] : [testAge]),
      sample('plenum_backup_proof_failed', failure !== undefined, {}, [failure ?? []].flat()),
      sample('plenum_restore_unfinished', restoreUnfinished === true),
    ],
  }
}

const logsOf = ({ namespace, name }: Deployment): string => journalOn(`${namespace}/${name}`)

function keysHint(pod: Deployment): string {
  return `the test needs \`shares\` or \`seal.hcl\` in the Secret ${pod.unsealSecret}; for the cause, ${logsOf(pod)}`
}

/**
 * Returns a backup's age as a metric sample. A backup that is lost or dated in the future is treated as missing, and
 * gets an infinite age.
 */
function backupAge(metric: MetricName, backup: Dated | undefined, lost: string | undefined): Sample {
  const isMisdated = backup !== undefined && isInFuture(backup, Date.now())
  const why = lost ?? (isMisdated ? 'the backup is dated in the future, so its age is unknown' : undefined)
  if (why !== undefined) return sample(metric, Infinity, {}, [why])
  return sample(metric, -secondsUntil(backup?.takenAt ?? -Infinity))
}
