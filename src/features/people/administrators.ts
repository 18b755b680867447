/**
 * Revokes the access of a cluster administrator. The web UI cannot do this, because it cannot read the audit log to
 * find the tokens that the administrator created.
 *
 * All administrators share one policy, so a deny rule in that policy would lock out all of them. Instead, the shared
 * policy is detached from the revoked user. A separate policy for that user records the revocation. Other users of the
 * auth mount are not affected.
 */
import { randomBytes } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { isoSecond } from '../../base/text/time.ts'
import { findAuditLogs, readHubLogs } from '../../core/audit-log/find.ts'
import type { AuditRecord } from '../../core/audit-log/index.ts'
import { readTokens } from '../../core/credentials/tokens.ts'
import type { Administrator } from '../../core/people/administrators.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { AccessStep, AtVault } from '../../core/runtime/steps.ts'
import { ADMINISTRATORS, personPolicy } from '../../hub/index.ts'
import {
  lookupSelf,
  readUserPolicies,
  revokeAccessor,
  revokeLogins,
  type StoredToken,
  writeUser,
} from '../../vault/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** An idempotent step that removes the administrators' policy from the user, without deleting the user. */
export interface AdministratorRemoval extends AccessStep {
  /** Warnings about access that may remain, each with a suggested action. */
  readonly gaps: readonly string[]
}

const { mount, policy: POLICY } = ADMINISTRATORS

/**
 * The maximum delay between a token's creation time and its audit record. Creation times are rounded down to the
 * second, and Vault logs the response after storing the token.
 */
const LOGGED_WITHIN_MS = 3000

/**
 * Plans the revocation of an administrator without changing anything. `auditLogs` are the values of `--audit-log`.
 * @throws {CommandError} if `name` is the last administrator or the current user
 */
export async function planAdministratorRevocation(
  at: OpenHub & AtVault,
  all: readonly Administrator[],
  name: string,
  auditLogs?: readonly string[],
): Promise<AdministratorRemoval> {
  const { client, signal } = at
  const active = all.filter(({ canSignIn }) => canSignIn)
  if (active.length === 1 && active[0]?.name === name)
    throw new CommandError('administrator-last', `${name} is the last administrator who can log in`, {
      hint: `add another administrator with ${plenum('cluster harden --admin NAME')}, log in with ${plenum('login --admin NAME')}, and run this command again`,
    })
  const tokens = await readTokens(at)
  const { accessor } = await lookupSelf(client, signal)
  const own = tokens.find((one) => one.accessor === accessor)
  const sessions = tokens.filter(({ path }) => path.toLowerCase() === `auth/${mount}/login/${name}`)
  if (sessions.some((one) => one === own || (one.entityId !== '' && one.entityId === own?.entityId)))
    throw new CommandError(
      'revocation-of-self',
      `you are logged in as ${name}, so this command would lock you out before it finishes`,
      {
        hint: `log in as another administrator with ${plenum('login --admin NAME')}, and run this command again`,
      },
    )
  const orphans = tokens.filter(isCreatedOrphan)
  const theirs = await createdBy(at, name, orphans, auditLogs)
  const ended = orphans.filter((one) => one !== own && (theirs.includes(one) || one.policies.includes(POLICY)))
  return {
    says: [
      `permanently revoke the password, sessions and child tokens of administrator ${name}`,
      ...ended.map(
        (one) =>
          `revoke ${describeToken(one)}, ${theirs.includes(one) ? `which ${name} created` : 'regardless of who created it'}`,
      ),
    ],
    gaps: [
      ...(findAuditLogs(at, auditLogs).logs.length === 0 && active.some((one) => one.name === name)
        ? [
            `an audit log is needed to find the orphan tokens and invite links that ${name} created. Run ${plenum(`revoke ${name} --audit-log FILE`)}. You must do this before running ${plenum(`people remove ${name}`)}`,
          ]
        : []),
      ...orphans
        .filter((one) => !ended.includes(one))
        .map(
          (one) =>
            `${describeToken(one)} was not revoked, because the available audit logs do not link it to ${name}. If you suspect that ${name} has this token, run \`vault token revoke -accessor ${one.accessor}\``,
        ),
      `administrators can create users, roles, policies and batch tokens: check ${plenum('access')} and the audit log for anything that ${name} created`,
    ],
    take: () => revokeAdministrator(at, name, theirs),
  }
}

/**
 * Returns the orphan tokens that `name` created. A token does not record its creator, and accessors are hashed in the
 * audit log. Each token is therefore matched to a logged request by path and time.
 */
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

async function revokeAdministrator(at: AtVault, name: string, theirs: readonly StoredToken[]): Promise<void> {
  const { hub, client, signal } = at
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
  const powerful = (await readTokens(at)).filter((one) => isCreatedOrphan(one) && one.policies.includes(POLICY))
  const orphans = [...new Set([...powerful, ...theirs].map(({ accessor }) => accessor))].filter((one) => one !== own)
  await mapBounded(orphans, client.pace, (accessor) => revokeAccessor(client, accessor, signal))
  // Lock the user again. Someone could have used an orphan token to reset the password before that token was revoked.
  await lock()
}

/**
 * Whether the token is an orphan created through `auth/token`. Tokens issued at login are orphans too, but are excluded
 * because Vault knows their owner.
 */
function isCreatedOrphan({ isOrphan, path }: StoredToken): boolean {
  return isOrphan && path.startsWith('auth/token/')
}

function describeToken({ accessor, policies, createdAt }: StoredToken): string {
  return `orphan token ${accessor} (${visible(policies.join(', '))}; created ${isoSecond(createdAt)})`
}
