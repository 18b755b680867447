/** Destroys chosen secret IDs, wherever they were issued, and revokes their tokens. The role's others keep working. */
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { isoMinute } from '../../base/text/time.ts'
import { revokeTokens, script } from '../../core/admin/shell.ts'
import { SERIAL } from '../../core/credentials/credentials.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { describeIssuer } from '../../core/credentials/issuer.ts'
import { endTokensOf, type HubSecretId, listHubSecretIds } from '../../core/credentials/secret-ids.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type AccessChanged, type AccessOptions, takeSteps } from '../../core/runtime/steps.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { AUTH_MOUNT, isConfined } from '../../hub/index.ts'
import { destroySecretId } from '../../vault/index.ts'
import { type CredentialOptions, readHoldings } from './list.ts'
import { lockoutRisk } from './lockout.ts'
import { readUses } from './uses.ts'

/** A secret ID has to match all that is given. */
export interface SecretIdChoice {
  /** Short names. */
  readonly roles?: readonly string[] | undefined
  readonly accessors?: readonly string[] | undefined
  /** As `listCredentials` has it, with or without its kind; `unknown` for those without a record. */
  readonly issuer?: string | undefined
  readonly machine?: string | undefined
}

/** @throws {CommandError | VaultError} */
export async function retireSecretIds(
  hub: OpenHub,
  choice: SecretIdChoice,
  options: CredentialOptions & Pick<AccessOptions, 'approve'>,
): Promise<AccessChanged> {
  const { observer, signal } = options
  if ((choice.accessors?.[0] ?? choice.issuer ?? choice.machine) === undefined)
    throw wrongCall('no secret ID is chosen', 'give an accessor, an issuer or a machine')
  return withVault({
    hub,
    observer,
    signal,
    async work(endpoint, client) {
      const at = { ...hub, client, observer, signal }
      const { secretIds, hidden } = await listHubSecretIds(at)
      const unseen = hidden.filter((role) => isAmong(choice.roles, role))
      const chosen = secretIds.filter((one) => matches(one, choice))
      const isComplete = choice.accessors?.every((accessor) => chosen.some((one) => one.accessor === accessor))
      if (unseen.length > 0 && isComplete !== true)
        throw new CommandError('vault-denied', `this token may not list the secret IDs of ${unseen.join(', ')}`, {
          hint: "nothing was changed; run it as the hub's operator",
        })
      // What was typed is not repeated: it may be the secret ID itself.
      if (chosen.length === 0 || isComplete === false)
        throw new CommandError('credentials-unknown', 'no such secret ID; nothing was changed', {
          hint: '`plenum credentials` lists those that are not retired yet, and --json has every accessor',
        })
      const held = (await readHoldings(hub, endpoint, client, options)).map(({ info }) => info?.accessor)
      const uses = await readUses(hub, options)
      const says = chosen.flatMap((one) => {
        const { role, name, accessor, createdAt, metadata, batchSeconds } = one
        const last = uses.of(name, metadata)?.last
        const used = last === undefined ? 'no use is in the logs here' : `last used ${isoMinute(last)}`
        const isLast = secretIds.every((other) => other.name !== name || chosen.includes(other))
        return [
          `destroy secret ID ${accessor} of ${role}${batchSeconds === undefined ? ' and its tokens' : ''}, for good`,
          `  issued ${isoMinute(createdAt)} by ${describeIssuer(one)}; ${used}`,
          ...(isLast ? [`  ${role} has no other secret ID: whatever signs in as it STOPS WORKING`] : []),
          ...(held.includes(accessor)
            ? [`  this machine uses it: run \`plenum credentials renew ${role}\` first`]
            : []),
          ...(batchSeconds === undefined
            ? []
            : [
                `  its batch tokens cannot be revoked, and work for up to ${Math.ceil(batchSeconds / 60)} more minutes`,
              ]),
        ]
      })
      const endTokens = () => unlessDenied(() => endTokensOf(at, chosen))
      const take = async (): Promise<void> => {
        // Tokens end before, because a second run would not find a destroyed secret ID, and after, for a login in between.
        await endTokens()
        await logRevocation(
          hub,
          at,
          ...chosen.map(({ name, accessor }) => ({ kind: 'retired-secret-id' as const, name, accessor })),
        )
        for (const { name, accessor } of chosen) await destroySecretId(client, AUTH_MOUNT, name, accessor, signal)
        if ((await endTokens()) !== 'hidden') return
        if (isConfined(hub.target)) return leaveTokensToAdministrator(hub, chosen)
        throw new CommandError('revocation-denied', 'destroyed, but this token may not revoke the tokens', {
          hint: 'they work until they expire; `plenum revoke ROLE`, run as the operator, ends all of a role',
        })
      }
      const risk = await lockoutRisk(
        { endpoint, client, signal },
        chosen.map(({ name }) => name),
      )
      return takeSteps(at, [{ says: [...says, ...risk], take }], options)
    },
  })
}

/** Batch tokens cannot be revoked by anybody. @throws {CommandError} if there may be others */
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
    'destroyed, but the tokens still work: a confined token may not revoke them',
    {
      hint: `they expire by themselves; to end them now, Vault's administrator runs:\n${script(hub, [revokeTokens('meta', marks)])}`,
    },
  )
}

function matches(one: HubSecretId, { roles, accessors, issuer, machine }: SecretIdChoice): boolean {
  const recorded = (one.issuer ?? 'unknown').toLowerCase()
  return (
    isAmong(roles, one.role) &&
    isAmong(accessors, one.accessor) &&
    (issuer === undefined || [recorded, recorded.replace(/^\w+:/, '')].includes(issuer.toLowerCase())) &&
    (machine === undefined || one.machine?.toLowerCase() === machine.toLowerCase())
  )
}

function isAmong(wanted: readonly string[] | undefined, name: string): boolean {
  return wanted === undefined || wanted.length === 0 || wanted.includes(name)
}
