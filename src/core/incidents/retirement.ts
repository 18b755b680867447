/** Destroys secret IDs and revokes their tokens. The roles' other secret IDs keep working. */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { isoMinute } from '../../base/text/time.ts'
import { accessOf, AUTH_MOUNT, isConfined } from '../../hub/index.ts'
import { readersOf } from '../../hub/access/readers.ts'
import { destroySecretId } from '../../vault/index.ts'
import { revokeTokens, script } from '../admin/shell.ts'
import { unlessDenied } from '../apply/index.ts'
import { logRevocation } from '../backups/log-revocation.ts'
import { SERIAL } from '../credentials/credentials.ts'
import { readHoldings } from '../credentials/holdings.ts'
import { describeIssuer } from '../credentials/issuer.ts'
import { type HubSecretId, revokeTokensOf } from '../credentials/secret-ids.ts'
import { describeLastUse, readUses, type Use } from '../credentials/uses.ts'
import type { Session } from '../entries/find.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Says what stops working without the `chosen` ones of all `secretIds`. */
export async function describeRetirement(
  at: Session,
  chosen: readonly HubSecretId[],
  secretIds: readonly HubSecretId[],
  auditLog: readonly string[] | undefined,
): Promise<string[]> {
  if (chosen.length === 0) return []
  const held = (await readHoldings(at, at.endpoint, at.client, at)).map(({ info }) => info?.accessor)
  const uses = await readUses(at, { ...at, auditLog })
  const ofAirflow = readersOf(accessOf(at.hub, at.target)).map(({ name }) => name)
  const accessors = new Set(chosen.map(({ accessor }) => accessor))
  return chosen.flatMap((one) => {
    const { role, name, accessor, createdAt, batchSeconds } = one
    const used = describeLastUse(uses, name, one)
    const isLast = secretIds.every((other) => other.name !== name || accessors.has(other.accessor))
    return [
      `permanently revoke secret ID ${accessor} of role ${role}${batchSeconds === undefined ? ' and the tokens issued with it' : ''}`,
      `  issued ${isoMinute(createdAt)} by ${describeIssuer(one)}; ${used}`,
      ...(ofAirflow.includes(name) ? [airflowWarning(uses.of(name, one.metadata))] : []),
      ...(isLast
        ? [`  role ${role} has no other secret ID: every client that logs in with this role WILL STOP WORKING`]
        : []),
      ...(held.includes(accessor)
        ? [`  this machine uses this secret ID: run ${plenum(`credentials renew ${role}`)} first`]
        : []),
      ...(batchSeconds === undefined
        ? []
        : [
            `  batch tokens issued with this secret ID cannot be revoked, and work for up to ${Math.ceil(batchSeconds / 60)} more minutes`,
          ]),
    ]
  })
}

function airflowWarning(use: Use | undefined): string {
  const addresses = [...(use?.addresses ?? [])].map((one) => visible(one) || 'this machine')
  const who =
    use === undefined ? 'an Airflow that has a copy of it' : `Airflow uses it from ${abridged(addresses, 3)}, and`
  return `  ${who} STOPS WORKING until it has another: ${plenum('credentials invite')} gives a host its own`
}

/** @throws {CommandError | VaultError} */
export async function retire(at: Session, chosen: readonly HubSecretId[]): Promise<void> {
  if (chosen.length === 0) return
  const { client, signal } = at
  const endTokens = () => unlessDenied(() => revokeTokensOf(at, chosen))
  // Revoke the tokens twice. Revoke them before destroying the secret IDs, in case this run is interrupted: a
  // retry cannot find the tokens of a destroyed secret ID. Revoke them again afterwards, in case a client logged
  // in between the two steps.
  await endTokens()
  await logRevocation(
    at,
    at,
    ...chosen.map(({ name, accessor }) => ({ kind: 'retired-secret-id' as const, name, accessor })),
  )
  for (const { name, accessor } of chosen) await destroySecretId(client, AUTH_MOUNT, name, accessor, signal)
  if ((await endTokens()) !== 'hidden') return
  if (isConfined(at.target)) return leaveTokensToAdministrator(at, chosen)
  throw new CommandError(
    'revocation-denied',
    'the secret IDs were revoked, but this token is not allowed to revoke the tokens issued with them',
    {
      hint: `the tokens work until they expire; to revoke all of a role's tokens, log in with the \`operator\` role and run ${plenum('revoke ROLE')}`,
    },
  )
}

/**
 * Tells the user how Vault's administrator can revoke the tokens issued with the `chosen` secret IDs. The instructions
 * cover only service tokens, because batch tokens cannot be revoked.
 * @throws {CommandError} if service tokens may remain
 */
function leaveTokensToAdministrator(hub: OpenHub, chosen: readonly HubSecretId[]): void {
  const marks = chosen
    .filter(({ batchSeconds }) => batchSeconds === undefined)
    .map(({ name, metadata: { [SERIAL]: serial = '' } }) => [
      `role_name:${name}`,
      ...(/^\w+$/.test(serial) ? [`${SERIAL}:${serial}`] : []),
    ])
  if (marks.length === 0) return
  throw new CommandError(
    'administrator-needed',
    "the secret IDs were revoked, but their tokens still work: with `confined: true` in plenum.yaml, only Vault's administrator can revoke tokens",
    {
      hint: `the tokens will expire on their own; to revoke them now, ask Vault's administrator to run:\n${script(hub, [revokeTokens('meta', marks)])}`,
    },
  )
}
