/**
 * Destroys selected secret IDs, wherever they were issued, and revokes their tokens. The role's other secret IDs keep
 * working.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { isoMinute } from '../../base/text/time.ts'
import { revokeTokens, script } from '../../core/admin/shell.ts'
import { SERIAL } from '../../core/credentials/credentials.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { describeIssuer } from '../../core/credentials/issuer.ts'
import { revokeTokensOf, type HubSecretId, listHubSecretIds } from '../../core/credentials/secret-ids.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../core/runtime/steps.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { AUTH_MOUNT, isConfined } from '../../hub/index.ts'
import { destroySecretId } from '../../vault/index.ts'
import { type CredentialOptions, readHoldings } from '../../core/credentials/holdings.ts'
import { lockoutRisk } from '../../core/credentials/locked-roles.ts'
import { describeLastUse, readUses } from '../../core/credentials/uses.ts'

/** Selects secret IDs. A secret ID must match every field that is set. */
export interface SecretIdChoice {
  /** Short role names. */
  readonly roles?: readonly string[] | undefined
  readonly accessors?: readonly string[] | undefined
  /**
   * The issuer as reported by `listCredentials`. For an issuer of the form `TYPE:NAME`, `NAME` alone also matches. Pass
   * `unknown` to match secret IDs that have no recorded issuer.
   */
  readonly issuer?: string | undefined
  readonly machine?: string | undefined
}

/** @throws {CommandError | VaultError} */
export async function retireSecretIds(
  hub: OpenHub,
  choice: SecretIdChoice,
  options: CredentialOptions & PreviewOptions & Pick<AccessOptions, 'approve'>,
): Promise<AccessChanged> {
  const { observer, signal } = options
  if ((choice.accessors?.[0] ?? choice.issuer ?? choice.machine) === undefined)
    throw usageError('no secret ID was specified', 'specify an accessor, an issuer or a machine')
  return withVault({
    hub,
    observer,
    signal,
    readOnly: options.preview !== undefined,
    async work(endpoint, client) {
      const at = { ...hub, client, observer, signal }
      const { secretIds, hidden } = await listHubSecretIds(at)
      const unseen = hidden.filter((role) => isAmong(choice.roles, role))
      const chosen = secretIds.filter((one) => matches(one, choice))
      const isComplete = choice.accessors?.every((accessor) => chosen.some((one) => one.accessor === accessor))
      if (unseen.length > 0 && isComplete !== true)
        throw new CommandError(
          'vault-denied',
          `this token is not allowed to list the secret IDs of these roles: ${unseen.join(', ')}`,
          {
            hint: 'nothing was changed; run this command with the `operator` role',
          },
        )
      // Do not echo the input, because the user may have passed the secret ID itself.
      if (chosen.length === 0 || isComplete === false)
        throw new CommandError('credentials-unknown', 'no matching secret ID found; nothing was changed', {
          hint: 'run `plenum credentials` to list the secret IDs that have not been revoked; add --json to see every accessor',
        })
      const held = (await readHoldings(hub, endpoint, client, options)).map(({ info }) => info?.accessor)
      const uses = await readUses(hub, options)
      const says = chosen.flatMap((one) => {
        const { role, name, accessor, createdAt, batchSeconds } = one
        const used = describeLastUse(uses, name, one)
        const isLast = secretIds.every((other) => other.name !== name || chosen.includes(other))
        return [
          `permanently revoke secret ID ${accessor} of role ${role}${batchSeconds === undefined ? ' and the tokens issued with it' : ''}`,
          `  issued ${isoMinute(createdAt)} by ${describeIssuer(one)}; ${used}`,
          ...(isLast
            ? [`  role ${role} has no other secret ID: every client that logs in with this role WILL STOP WORKING`]
            : []),
          ...(held.includes(accessor)
            ? [`  this machine uses this secret ID: run \`plenum credentials renew ${role}\` first`]
            : []),
          ...(batchSeconds === undefined
            ? []
            : [
                `  batch tokens issued with this secret ID cannot be revoked, and work for up to ${Math.ceil(batchSeconds / 60)} more minutes`,
              ]),
        ]
      })
      const endTokens = () => unlessDenied(() => revokeTokensOf(at, chosen))
      const take = async (): Promise<void> => {
        // Revoke the tokens twice. Revoke them before destroying the secret IDs, in case this run is interrupted: a
        // retry cannot find the tokens of a destroyed secret ID. Revoke them again afterwards, in case a client logged
        // in between the two steps.
        await endTokens()
        await logRevocation(
          hub,
          at,
          ...chosen.map(({ name, accessor }) => ({ kind: 'retired-secret-id' as const, name, accessor })),
        )
        for (const { name, accessor } of chosen) await destroySecretId(client, AUTH_MOUNT, name, accessor, signal)
        if ((await endTokens()) !== 'hidden') return
        if (isConfined(hub.target)) return leaveTokensToAdministrator(hub, chosen)
        throw new CommandError(
          'revocation-denied',
          'the secret IDs were revoked, but this token is not allowed to revoke the tokens issued with them',
          {
            hint: "the tokens work until they expire; to revoke all of a role's tokens, log in with the `operator` role and run `plenum revoke ROLE`",
          },
        )
      }
      const risk = await lockoutRisk(
        { endpoint, client, signal },
        chosen.map(({ name }) => name),
      )
      if (options.preview === undefined) says.push(...risk)
      else if (risk.length > 0) warn(observer, risk.join('\n'))
      return executeAccessSteps(at, [{ says, take }], options)
    },
  })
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
