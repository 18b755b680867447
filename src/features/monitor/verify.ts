/**
 * Verifies the hub on a schedule, using the clients' own credentials. It differs from `plenum verify` in two ways:
 *
 * - Each request is flagged as a probe in the audit log. Otherwise it would look as if a real client had used a
 *   permission, a secret ID or a new password.
 * - Before logging in, it asks Vault whether the secret ID is still valid. Five failed logins would lock the role, and
 *   Airflow could then not log in either.
 */
import { PROBE } from '../../core/audit-log/index.ts'
import { accessOf } from '../../hub/index.ts'
import { Elsewhere, verifyHub } from '../../core/verify/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { readHoldings } from '../../core/credentials/holdings.ts'
import { elsewhereOf, rolesWithOutdatedCa } from '../../core/reconcile/verify-roles.ts'
import { byProject, accessDeniedGap } from './authenticated-checks.ts'
import { connect } from '../../core/runtime/connect.ts'
import type { Checked } from '../../core/health/metrics.ts'
import { pendingProblem, readPending } from '../../core/credentials/pending-revocations.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { checkEnforcement, warnOfUncheckedRevocations } from '../../core/credentials/lost-revocations.ts'

export async function checkVerify(session: Session): Promise<Checked> {
  const { hub, target, endpoint, client, signal } = session
  const access = accessOf(hub, target)
  const held = new Map((await readHoldings(session, endpoint, client, session)).map((one) => [one.name, one]))
  const marked = { access, endpoint: { ...endpoint, connection: { ...endpoint.connection, mark: PROBE } } }
  const outdated = await rolesWithOutdatedCa(session, marked)
  const {
    lookups,
    isolation,
    values = [],
  } = await verifyHub({
    hub,
    // Skip the teams' CI roles, whose credentials belong in CI and not on this machine.
    access: { ...access, roles: access.roles.filter(({ purpose }) => purpose.kind !== 'team-ci') },
    concurrency: client.pace,
    signal,
    clientFor(role) {
      const { info, credential } = held.get(role.name) ?? {}
      if (role.login !== undefined || info !== undefined)
        return (
          outdated.get(role.name) ??
          elsewhereOf(session, role, marked) ??
          connect(session, { as: role, endpoint: marked.endpoint })
        )
      return new Elsewhere(
        credential?.state === 'hidden' ? accessDeniedGap("the role's secret ID") : 'no valid secret ID on this machine',
        '',
      )
    },
  })
  const ofLookups = lookups.flatMap(({ kind, id, project, outcome }) =>
    outcome.kind === 'resolved' || outcome.kind === 'untried'
      ? []
      : { project, note: `${kind} ${id}: ${outcome.kind}` },
  )
  const ofValues = values.flatMap(({ kind, id, project, severity, text }) =>
    severity === 'error' ? { project, note: `${kind} ${id}: ${text}` } : [],
  )
  const ofRoles = isolation.flatMap(({ role, subject, problem, isUntried = false }) =>
    problem === undefined
      ? []
      : { isUntried, project: 'project' in subject ? subject.project : undefined, note: `${role}: ${problem.text}` },
  )
  const pending = await unlessDenied(() => readPending(session))
  const { problems, isChecked } = await checkEnforcement(session)
  // Not a gap, which would fire an alert for every monitor that an earlier release set up.
  if (!isChecked) warnOfUncheckedRevocations(session.observer, 'run `plenum monitor setup` again')
  const ofRevocations = [...(pending === 'hidden' ? [] : pending).map(pendingProblem), ...problems].map(
    ({ message, hint }) => ({ note: `${message}; ${hint}` }),
  )
  return {
    samples: byProject('plenum_verify_failures', hub, [
      ...ofRevocations,
      ...ofLookups,
      ...ofValues,
      ...ofRoles.filter(({ isUntried }) => !isUntried),
    ]),
    gaps: [
      ...ofRoles.filter(({ isUntried }) => isUntried).map(({ note }) => note),
      ...(pending === 'hidden' ? [accessDeniedGap('pending revocations')] : []),
    ],
  }
}
