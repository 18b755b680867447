/** Checks the hub's secret IDs, certificates and credential files. */
import { existsSync } from 'node:fs'
import { abridged, plural } from '../../base/text/plural.ts'
import {
  accessOf,
  type Hub,
  type HubRole,
  isRoleInUse,
  shortRoleName,
  TIMER,
  type VaultTarget,
} from '../../hub/index.ts'
import {
  type HostName,
  hostOfIssuer,
  hostOfShortRole,
  inviteCommand,
  shortHostRole,
} from '../../hub/access/host-roles.ts'
import { renewalHint } from '../cluster/certificate-lifetime.ts'
import type { ListedCredential } from '../credentials/inventory.ts'
import { lockedProblem, readLockedRoles } from '../credentials/locked-roles.ts'
import { managedChanges } from '../credentials/managed-files.ts'
import type { CheckContext } from './context.ts'
import { accessDeniedGap, LIMITS, notesOf, type Sample, sample, secondsUntil } from './metrics.ts'
import { spanText } from '../../base/text/span.ts'
import { type Finding, findingsOf, note, notChecked, type Outcome, problem, routine } from './outcome.ts'
import { waitsForRun } from './pending.ts'
import { checkRoleFiles, UNREADABLE } from './role-files.ts'
import { checkSecretIds } from './secret-ids.ts'
import { staleContainers } from '../workloads/stale-mounts.ts'
import { hostUnitName } from '../systemd/unit-name.ts'
import { isOnDemand } from '../runtime/embedded/on-demand.ts'
import { checkPipelines } from './pipelines.ts'
import { plenum } from '../../base/findings/command-line.ts'

const renewHint = (): string => `run ${plenum('credentials renew')}`

export async function checkCredentials({
  session,
  credentials: list,
  isStopped = false,
}: CheckContext): Promise<Outcome> {
  const { credentials, hidden } = await list()
  const pipelines = await checkPipelines(session)
  const ofPipelines = [...pipelines.values()].filter((one) => one !== 'unused')
  const watched = credentials.filter(
    (one) => one.kind !== 'secret-id' || isReliedOn(one, session.target, pipelines.get(one.name)),
  )
  const named = (kind: ListedCredential['kind']) => {
    const all = watched.filter((one) => one.kind === kind && one.state !== 'hidden')
    return [...new Set(all.map(({ name }) => name))].map((name) => ({
      name,
      own: all.filter((one) => one.name === name),
    }))
  }
  const { roles } = accessOf(session.hub, session.target)
  const idle = new Set(roles.filter((role) => isIdle(session.hub, role)).map(shortRoleName))
  const used = named('secret-id').filter(({ name }) => !idle.has(name) && hostOfShortRole(name) === undefined)
  const ofRoles = used.map(({ name, own }) => {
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
  const ending = named('certificate').map(({ name, own }) => {
    const due = own.filter(({ state }) => state !== 'valid').map(secondsLeftOf)
    const notes = due.length === 0 ? [] : notesOf(sample('plenum_certificate_left_seconds', Math.min(...due)))
    return sample('plenum_certificate_ending', due.length > 0, { certificate: name }, notes)
  })
  // A host that still renews its login needs nobody, however short the login's lifetime is.
  const stalled = credentials.flatMap((one) => {
    const host = hostOfShortRole(one.name)
    const left = sample('plenum_credential_left_seconds', secondsLeftOf(one), { role: one.name, project: '' })
    return host !== undefined && ['ending', 'ended'].includes(one.state) ? { ...host, left } : []
  })
  const samples = [
    ...ofRoles.filter(({ value }) => value < Infinity),
    ...stalled.map(({ left }) => left),
    ...ofCertificates,
    ...ofPipelines.flatMap((one) => one.samples ?? []),
  ]
  const findings = [
    ...ofPipelines.flatMap((one) => one.findings),
    ...stalled.map((one) => stalledHost(session, one, one.left)),
    ...ofRoles.flatMap((one) => secretIdFindings(one, isStopped)),
    ...credentials.flatMap((one) => unconnectedServices(session, one)),
    ...ending.flatMap(certificateFindings),
  ]
  if (hidden.length > 0) findings.push(notChecked(`${plural(hidden.length, 'role')} that your token cannot see`))
  else if (credentials.every(({ kind }) => kind === 'role')) findings.push(note('no secret ID or certificate'))
  const left = Math.min(...samples.flatMap(({ metric, value }) => (metric.endsWith('_seconds') ? value : [])))
  const summary = left === Infinity ? 'none that expire' : `next expiry in ${spanText(left)}`
  return {
    summary: findings.length === 0 ? summary : undefined,
    findings,
    samples: [...samples, ...ending],
    gaps: [
      ...hidden.map((role) => accessDeniedGap(`the secret IDs of role ${role}`)),
      ...ofPipelines.flatMap((one) => one.gaps ?? []),
    ],
  }
}

export async function checkFiles({ session, roles, containers, isAnonymous }: CheckContext): Promise<Outcome> {
  const isService = session.endpoint.kind === 'service'
  const at = { ...session, client: isAnonymous ? undefined : session.client }
  const [results, found] = await Promise.all([checkRoleFiles(at, roles), isService ? containers() : []])
  const stale = staleContainers(session, found).map(({ service }) =>
    problem(
      `container ${service} mounts a credential folder that was deleted or replaced`,
      `run ${plenum('up', session.environment)} to restart it`,
      { subject: service },
    ),
  )
  // Nothing reads the files before the next `plenum run`, which rewrites those that it can read.
  const isUnused = session.endpoint.connection.local !== undefined && isOnDemand(session)
  // Another branch lists other variables, and another worktree may move the server. Neither damages a file.
  const isOfOtherCheckout = ({ message }: Finding): boolean => /env_vars|PYTHONPATH|does not point to/.test(message)
  const waits = findingsOf(results).some(isOfOtherCheckout) && (await waitsForRun(session))
  const findings = findingsOf(results).map((one) =>
    (isUnused || (waits && isOfOtherCheckout(one))) && one.state !== 'not-checked' && !one.message.endsWith(UNREADABLE)
      ? { ...one, state: 'note' as const, isRoutine: true }
      : one,
  )
  return {
    summary: results.length === 0 ? 'no credential files on this machine' : undefined,
    findings: [...findings, ...stale],
  }
}

export function checkManagedSettings({ session }: CheckContext): Outcome {
  return { findings: managedChanges(session).map(({ text, hint }) => problem(text, hint)) }
}

export async function checkLiveSecretIds({ session, roles, watched }: CheckContext): Promise<Outcome> {
  const results = await checkSecretIds(session, roles)
  // A stopped server issues a new role's credentials when it starts, and `role-files` says so.
  const isNew = (role: string): boolean =>
    session.endpoint.connection.local !== undefined &&
    !existsSync(session.run.credentials(session.environment, role).folder)
  const findings = findingsOf(results.filter(({ subject }) => !isNew(subject ?? '')))
  // The monitor's role may not list lockouts, and its denied request would count towards an alert.
  const live = watched === undefined ? results.filter(({ state }) => state === 'ok') : []
  for (const locked of live.length === 0 ? [] : await readLockedRoles(session, session)) {
    const { code, message, hint } = lockedProblem(locked)
    if (live.some(({ subject }) => subject === locked.role))
      findings.push(problem(message, hint, { code, subject: locked.role }))
  }
  return { summary: 'no role in use has lost its secret IDs', findings }
}

/**
 * Whether somebody must act before a secret ID expires. Some that are stored on a machine may never be
 * used. A host replaces its own, and `checkPipelines` watches the one that a pipeline is known to use.
 */
function isReliedOn(
  { name, issuer, place, expiresAt }: ListedCredential,
  target: VaultTarget,
  pipeline: Outcome | 'unused' | undefined,
): boolean {
  if (typeof pipeline === 'object' || (hostOfIssuer(issuer) !== undefined && expiresAt !== undefined)) return false
  // Without the service, timers and pipelines of any release may use them.
  if (target.kind !== 'remote' || target.maintenance === undefined) return true
  if (target.auth.kind === 'approle' && name !== TIMER.renew) return true
  const isByHand = issuer === undefined && place === undefined
  return isByHand || (pipeline !== 'unused' && ![TIMER.renew, 'operator'].includes(name))
}

/** Whether the role is of a team or project that has nothing to read. */
function isIdle(hub: Hub, role: Pick<HubRole, 'purpose'>): boolean {
  return ['team', 'project'].includes(role.purpose.kind) && !isRoleInUse(hub, role)
}

function secretIdFindings(left: Sample, isStopped: boolean): Finding[] {
  if (left.value >= LIMITS.secretIdLeft) return []
  const { role: subject = '' } = left.labels
  const hasEnded = left.value < 1
  const text = `the secret ID of role ${subject} ${hasEnded ? 'no longer works' : `expires soon (${notesOf(left).join()})`}`
  // The next start of the embedded server renews the operator's secret ID.
  if (isStopped && subject === 'operator')
    return [routine(text, `run ${plenum('run')} or ${plenum('up')} to renew it`, { subject })]
  const retire = `; once all clients have the new ID, run ${plenum(`credentials retire ${subject}`)}`
  return [problem(text, hasEnded ? renewHint() : renewHint() + retire, { subject })]
}

function stalledHost({ hub, environment }: CheckContext['session'], login: HostName, left: Sample): Finding {
  const { host, purpose } = login
  const unit = hostUnitName(purpose, hub.name, environment)
  const hint =
    left.value < 1
      ? `invite it again with \`${inviteCommand({ ...login, environment })}\``
      : `run \`journalctl -u ${unit}\` there to see why`
  return problem(
    `host ${host} has stopped renewing its ${purpose} login, which ${left.value < 1 ? 'has expired' : `expires in ${spanText(left.value)}`}`,
    `${hint}; if the host is gone, run ${plenum(`revoke host:${host}`)}`,
    { subject: shortHostRole(login) },
  )
}

function unconnectedServices(
  { environment }: CheckContext['session'],
  { name, unconnected }: ListedCredential,
): Finding[] {
  const login = hostOfShortRole(name)
  if (login === undefined || unconnected === undefined) return []
  const hint = `remove other settings from any start script, join again with an invitation from \`${inviteCommand({ ...login, environment })}\`, and restart Airflow`
  return [
    problem(`on ${login.host}, Vault's settings are missing or overridden in ${abridged(unconnected, 3)}`, hint, {
      subject: name,
    }),
  ]
}

function certificateFindings({ value, labels, notes }: Sample): Finding[] {
  if (value === 0) return []
  const { certificate: subject = '' } = labels
  const hint = `for certificates that Plenum issued, ${renewalHint()}; ${plenum('credentials')} lists all certificates`
  return [problem(`the certificate ${subject} must be replaced (${notes.join()})`, hint, { subject })]
}

function secondsLeftOf({ state, expiresAt = Infinity }: ListedCredential): number {
  return state === 'ended' ? 0 : secondsUntil(expiresAt)
}
