/**
 * Shuts out one of a cluster's administrators. It reads the audit log, so the web UI cannot do it.
 *
 * All administrators share one policy, so a denial in it would lock them all out. One who is revoked loses that policy and
 * gets the policy of the hub's person of that name, which holds the revocation. Other users of the mount are left alone.
 */
import { randomBytes } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { isoSecond } from '../../base/text/time.ts'
import { findAuditLogs, readHubLogs } from '../../core/audit-log/find.ts'
import type { AuditRecord } from '../../core/audit-log/index.ts'
import type { Administrator } from '../../core/people/administrators.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { AccessStep, AtVault } from '../../core/runtime/steps.ts'
import { ADMINISTRATORS, personPolicy } from '../../hub/index.ts'
import {
  listTokens,
  lookupSelf,
  readUserPolicies,
  revokeAccessor,
  revokeLogins,
  type StoredToken,
  writeUser,
} from '../../vault/index.ts'

/** The step can be taken twice. It leaves the user, without the administrators' policy. */
export interface AdministratorRemoval extends AccessStep {
  /** What stays open, each with what to do about it. */
  readonly gaps: readonly string[]
}

const { mount, policy: POLICY } = ADMINISTRATORS

/** A token's creation time is rounded down to a second, and the response is logged after it was stored. */
const LOGGED_WITHIN_MS = 3000

/** Only reads. `auditLogs` are the values of `--audit-log`. @throws {CommandError} for the last administrator, and for the caller */
export async function planShutOut(
  at: OpenHub & AtVault,
  all: readonly Administrator[],
  name: string,
  auditLogs?: readonly string[],
): Promise<AdministratorRemoval> {
  const { client, signal } = at
  const active = all.filter(({ canSignIn }) => canSignIn)
  if (active.length === 1 && active[0]?.name === name)
    throw new CommandError('administrator-last', `${name} is the last administrator who can sign in`, {
      hint: 'add another with `plenum cluster harden --admin NAME`, sign in with `plenum login --admin NAME`, and run this again',
    })
  const tokens = await listTokens(client, signal)
  const { accessor } = await lookupSelf(client, signal)
  const own = tokens.find((one) => one.accessor === accessor)
  const sessions = tokens.filter(({ path }) => path.toLowerCase() === `auth/${mount}/login/${name}`)
  if (sessions.some((one) => one === own || (one.entityId !== '' && one.entityId === own?.entityId)))
    throw new CommandError('revocation-of-self', `you are signed in as ${name}, and would be locked out halfway`, {
      hint: 'sign in as another administrator with `plenum login --admin NAME`, and run this again',
    })
  const orphans = tokens.filter(isCreatedOrphan)
  const theirs = await createdBy(at, name, orphans, auditLogs)
  const ended = orphans.filter((one) => one !== own && (theirs.includes(one) || one.policies.includes(POLICY)))
  return {
    says: [
      `end the password, the sessions and the child tokens of administrator ${name}, for good`,
      ...ended.map(
        (one) => `end ${describeToken(one)}, ${theirs.includes(one) ? `which ${name} created` : 'whoever created it'}`,
      ),
    ],
    gaps: [
      ...(findAuditLogs(at, auditLogs).logs.length === 0
        ? [
            `without an audit log, the orphan tokens and one-time links of ${name} cannot be found: run \`plenum revoke ${name} --audit-log FILE\` first, as it no longer works after \`plenum people remove ${name}\``,
          ]
        : []),
      ...orphans
        .filter((one) => !ended.includes(one))
        .map(
          (one) =>
            `${describeToken(one)} still works, and no audit log here shows that ${name} created it: if ${name} may have it, run \`vault token revoke -accessor ${one.accessor}\``,
        ),
      `an administrator can create users, roles, policies and batch tokens: check \`plenum access\` and the audit log for what ${name} created`,
    ],
    take: () => shutOut(at, name, theirs),
  }
}

/** A token does not name its creator, and the audit log hashes accessors. So a request is matched by its path and time. */
async function createdBy(
  at: OpenHub & AtVault,
  name: string,
  orphans: readonly StoredToken[],
  auditLogs: readonly string[] | undefined,
): Promise<StoredToken[]> {
  if (orphans.length === 0) return []
  const found = new Set<StoredToken>()
  const visit = ({ who, path, outcome, time }: AuditRecord): void => {
    if (who.kind !== 'person' || who.name.toLowerCase() !== name || outcome !== 'ok') return
    for (const one of orphans)
      if (one.path === path && time >= one.createdAt && time < one.createdAt + LOGGED_WITHIN_MS) found.add(one)
  }
  const since = orphans.reduce((first, { createdAt }) => Math.min(first, createdAt), Infinity)
  await readHubLogs(at, auditLogs, visit, { since, signal: at.signal })
  return [...found]
}

async function shutOut({ hub, client, signal }: AtVault, name: string, theirs: readonly StoredToken[]): Promise<void> {
  const user = { mount, name }
  const { accessor: own } = await lookupSelf(client, signal)
  const lock = async (): Promise<void> => {
    const held = (await readUserPolicies(client, user, signal)) ?? []
    const token_policies = [...new Set([...held, personPolicy(hub, name).name])].filter((one) => one !== POLICY)
    await writeUser(
      client,
      user,
      sensitive({ token_policies, password: randomBytes(32).toString('base64url') }),
      signal,
    )
    await revokeLogins(client, user, signal)
  }
  await lock()
  const powerful = (await listTokens(client, signal)).filter(
    (one) => isCreatedOrphan(one) && one.policies.includes(POLICY),
  )
  const orphans = [...new Set([...powerful, ...theirs].map(({ accessor }) => accessor))].filter((one) => one !== own)
  await mapBounded(orphans, client.pace, (accessor) => revokeAccessor(client, accessor, signal))
  // Until now, one of those tokens could have set the password again.
  await lock()
}

/** The tokens of logins are orphans too, but Vault knows whose they are. */
function isCreatedOrphan({ isOrphan, path }: StoredToken): boolean {
  return isOrphan && path.startsWith('auth/token/')
}

function describeToken({ accessor, policies, createdAt }: StoredToken): string {
  return `orphan token ${accessor} (${visible(policies.join(', '))}; created ${isoSecond(createdAt)})`
}
