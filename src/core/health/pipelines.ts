/** Checks that each pipeline can still log in the way that its last run did. Needs no credential files. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { spanText } from '../../base/text/span.ts'
import { ROLES } from '../../hub/access/access-policies.ts'
import { hostOfIssuer, inviteCommand } from '../../hub/access/host-roles.ts'
import { accessOf, AUTH_MOUNT, type HubRole, projectOfRole, shortRoleName } from '../../hub/index.ts'
import { pipelinesIn } from '../../hub/access/readers.ts'
import { appliedCommitsPath } from '../../hub/access/record-rules.ts'
import { listSecretIds, type SecretIdInfo } from '../../vault/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { SERIAL } from '../credentials/credentials.ts'
import { unlessRoleGone } from '../credentials/holdings.ts'
import { lockedProblem, readLockedRoles } from '../credentials/locked-roles.ts'
import { isLive } from '../credentials/secret-ids.ts'
import type { Session } from '../entries/find.ts'
import { type PipelineLogin, readPipelineLogin, teamOf } from '../reconcile/applied-commits.ts'
import { accessDeniedGap, LIMITS, sample, secondsUntil } from './metrics.ts'
import { notChecked, type Outcome, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** By short role name. `unused`: no run has recorded a secret ID. A role is absent if the token may not read its record. */
export async function checkPipelines(session: Session): Promise<Map<string, Outcome | 'unused'>> {
  const { hub, target, client, signal } = session
  if (target.kind !== 'remote') return new Map()
  const roles = pipelinesIn(accessOf(hub, target))
  const recordOf = (role: HubRole): string => `${hub.vault.mount}/data/${appliedCommitsPath(hub, teamOf(role))}`
  const lookupOf = ({ name }: HubRole): string => `${ROLES}/${name}/secret-id-accessor/lookup`
  const may = await capabilitiesOn(client, [...roles.map(recordOf), ...roles.map(lookupOf)], signal)
  const found = await mapBounded(
    roles.filter((role) => may(recordOf(role), 'read')),
    client.pace,
    async (role): Promise<[string, Outcome | 'unused']> => {
      const [short, login] = [shortRoleName(role), await readPipelineLogin(session, role)]
      if (login === undefined) return [short, 'unused']
      if (may(lookupOf(role), 'update')) return [short, await checkLogin(session, role, login)]
      const what = `the pipeline's secret ID of role ${short}`
      return [short, { findings: [notChecked(what)], gaps: [accessDeniedGap(what)] }]
    },
  )
  return new Map(found)
}

async function checkLogin(session: Session, role: HubRole, login: PipelineLogin): Promise<Outcome> {
  const { client, environment, signal } = session
  const [{ host }, short] = [login, shortRoleName(role)]
  const all = await listSecretIds(client, AUTH_MOUNT, role.name, signal).catch(unlessRoleGone)
  const live = (all ?? []).filter((info) => isLive(info, Date.now()) && isUsed(info, login))
  const labels = { role: short, project: projectOfRole(role) ?? '' }
  const invite = `\`${inviteCommand({ purpose: 'ci', host: host ?? 'HOST', environment, roles: [{ short }] })}\``
  const fix =
    host === undefined
      ? `store the secret ID from ${plenum(`credentials renew ${short}`)} in CI, or replace it with a runner (${invite}); then run the pipeline`
      : `check the runner's timer, or invite it again with ${invite}`
  const lockedOut = (why: string, hint: string | undefined): Outcome => ({
    findings: [problem(`the pipeline of role ${short} is locked out: ${why}`, hint, { subject: short })],
    samples: [sample('plenum_pipeline_locked_out', 1, labels, [why])],
  })
  if (live.length === 0)
    return lockedOut(
      `the secret ID of ${host ?? 'its last run'} has expired or was revoked, or the role was deleted`,
      fix,
    )
  const [locked] = await readLockedRoles(session, session, [short])
  if (locked !== undefined)
    return lockedOut('Vault has locked the role after failed logins', lockedProblem(locked).hint)
  const samples = [sample('plenum_pipeline_locked_out', 0, labels)]
  const left = Math.max(...live.map(({ expiresAt = Infinity }) => secondsUntil(expiresAt)))
  if (host !== undefined || left === Infinity) return { findings: [], samples }
  const ending = problem(`the pipeline's secret ID of role ${short} expires in ${spanText(left)}`, fix, {
    subject: short,
  })
  return {
    findings: left < LIMITS.secretIdLeft ? [ending] : [],
    samples: [...samples, sample('plenum_credential_left_seconds', left, labels)],
  }
}

/** Any runner of the role can take the next job. */
function isUsed(
  { metadata, createdAt }: SecretIdInfo,
  { host, serial, issuedBefore = Infinity }: PipelineLogin,
): boolean {
  if (host !== undefined) return hostOfIssuer(metadata['issuer']) !== undefined
  return metadata[SERIAL] === serial && createdAt < issuedBefore
}
