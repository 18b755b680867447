/**
 * The monitor's checks that require a Vault token. They read metadata and Plenum's own bookkeeping data, but no
 * secrets.
 */
import { type Dated, isInFuture } from '../../core/backups/order.ts'
import { readBackupStatus } from '../../core/backups/status.ts'
import { findOutdatedSettings } from '../../core/credentials/outdated-settings.ts'
import { commandLineFor } from '../../core/runtime/open-hub.ts'
import { abridged } from '../../base/text/plural.ts'
import { accessOf, type Hub, isReader, shortRoleName, TIMER } from '../../hub/index.ts'
import { type MetricName, type Sample, sample, type Checked } from '../../core/health/metrics.ts'
import { readRaftMembers } from '../../vault/index.ts'
import { readLastReview } from '../access/index.ts'
import { memberProblems } from '../../core/cluster/members.ts'
import type { Session } from '../../core/entries/find.ts'
import { credentialsIn, type ListedCredential } from '../../core/credentials/inventory.ts'
import { isRaft, nodesOf } from './unauthenticated-checks.ts'

export const secondsUntil = (time: number): number => Math.round((time - Date.now()) / 1000)

export const accessDeniedGap = (what: string): string =>
  `this token is not allowed to see ${what}: run \`plenum monitor setup\``

/** Counts the findings by project. Returns one sample per project, plus one for findings that belong to no project. */
export function byProject(
  metric: MetricName,
  { projects }: Hub,
  found: readonly { project?: string | undefined; note: string }[],
): Sample[] {
  return ['', ...projects.map(({ name }) => name)].map((name) => {
    const notes = found.filter(({ project = '' }) => project === name).map(({ note }) => note)
    return sample(metric, notes.length, { project: name }, notes)
  })
}

export interface CheckedCredentials extends Checked {
  /** The roles whose secret IDs the monitor's token is not allowed to list. */
  readonly hidden: readonly string[]
  /** Whether at least one secret ID or certificate exists, either in Vault or on this machine. */
  readonly hasAny: boolean
  /** Problems with this machine's credential files. Airflow and the services log in with these files. */
  readonly files: readonly { readonly text: string; readonly hint: string }[]
}

export async function checkCredentials(session: Session): Promise<CheckedCredentials> {
  const { credentials, hidden } = await credentialsIn(session, session.endpoint, session.client, session)
  const named = (kind: ListedCredential['kind']) => {
    const all = credentials.filter((one) => one.kind === kind && one.state !== 'hidden')
    return [...new Set(all.map(({ name }) => name))].map((name) => ({
      name,
      own: all.filter((one) => one.name === name),
    }))
  }
  const ofRoles = named('secret-id').map(({ name, own }) => {
    const project = session.hub.projects.find((one) => one.name === own[0]?.owner)?.name ?? ''
    // A pipeline may still use a secret ID that has been replaced, so its expiry matters too. The scheduled renewal job
    // and the `operator` role are exceptions: they switch to a new secret ID immediately.
    const here = own.filter(
      ({ place, state }) => place !== undefined || (state === 'replaced' && ![TIMER.renew, 'operator'].includes(name)),
    )
    const left = here.length > 0 ? Math.min(...here.map(secondsLeftOf)) : Math.max(...own.map(secondsLeftOf))
    return sample('plenum_credential_left_seconds', left, { role: name, project })
  })
  const ofCertificates = named('certificate').map(({ name, own }) =>
    sample('plenum_certificate_left_seconds', Math.min(...own.map(secondsLeftOf)), { certificate: name }),
  )
  const files = fileProblems(session, credentials)
  return {
    hidden,
    files,
    hasAny: credentials.some(({ kind }) => kind !== 'role'),
    samples: [...ofRoles.filter(({ value }) => value < Infinity), ...ofCertificates],
    gaps: [
      ...hidden.map((role) => accessDeniedGap(`the secret IDs of role ${role}`)),
      // Report file problems only for the embedded server. Clients of an external Vault may have their files on other
      // machines.
      ...(session.endpoint.kind === 'embedded' ? files.map(({ text, hint }) => `${text}: ${hint}`) : []),
    ],
  }
}

function fileProblems(session: Session, credentials: readonly ListedCredential[]): CheckedCredentials['files'] {
  const access = accessOf(session.hub, session.target)
  const secretIds = credentials.filter(({ kind }) => kind === 'secret-id')
  const absent = access.roles
    .filter(
      ({ purpose, login }) => login === undefined && (isReader(purpose) || ['project', 'page'].includes(purpose.kind)),
    )
    .map(shortRoleName)
    .filter((role) => !secretIds.some(({ name, place }) => name === role && place !== undefined))
  const text = `this folder has no credential files for these roles: ${abridged(absent, 3)}`
  return [
    ...(absent.length === 0 ? [] : [{ text, hint: `run \`${commandLineFor('up', session)}\` to write them` }]),
    ...findOutdatedSettings(session, access),
  ]
}

function secondsLeftOf({ state, expiresAt = Infinity }: ListedCredential): number {
  return state === 'ended' ? 0 : secondsUntil(expiresAt)
}

export async function checkBackup(session: Session): Promise<Checked> {
  const { last, lastLost, proven, provenLost, failed, restoreUnfinished } = await readBackupStatus(
    session.client,
    session,
  )
  return {
    samples: [
      backupAge('plenum_backup_age_seconds', last, lastLost),
      backupAge('plenum_proven_backup_age_seconds', proven, provenLost),
      sample('plenum_backup_proof_failed', failed !== undefined, {}, failed && [`${failed.name}: ${failed.code}`]),
      sample('plenum_restore_unfinished', restoreUnfinished === true),
    ],
  }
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

export async function checkReview({ client, hub }: Session): Promise<Checked> {
  const { at = -Infinity, dueAt = -Infinity } = (await readLastReview(client, hub)) ?? {}
  return {
    samples: [
      sample('plenum_access_review_age_seconds', -secondsUntil(at)),
      sample('plenum_access_review_left_seconds', secondsUntil(dueAt)),
    ],
  }
}

export async function checkMembers(session: Session): Promise<Checked> {
  const { endpoint, client, signal } = session
  const nodes = await nodesOf(session, signal)
  // Raft members cannot be listed from within a namespace.
  if (!isRaft(nodes) || endpoint.namespace !== undefined) return { samples: [] }
  const notes = memberProblems(nodes, await readRaftMembers(client, signal)).map(({ message }) => message)
  return { samples: [sample('plenum_cluster_problems', notes.length, { kind: 'members' }, notes)] }
}
