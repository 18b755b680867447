/** Destroys the secret IDs that the user selects, wherever they were issued. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type HubSecretId, listHubSecretIds } from '../../core/credentials/secret-ids.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { listOpenExposures } from '../../core/incidents/exposure.ts'
import { describeRetirement, retire } from '../../core/incidents/retirement.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../core/runtime/steps.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import type { CredentialOptions } from '../../core/credentials/holdings.ts'
import { lockoutRisk } from '../../core/credentials/locked-roles.ts'
import { plenum } from '../../base/findings/command-line.ts'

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
      const at = { ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }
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
      if (chosen.length === 0 && (await isRevoked(at, choice))) return { outcome: 'unchanged', steps: [] }
      const hasNoSecretId = (role: string): boolean => !secretIds.some((one) => one.role === role)
      // Do not echo the input, because the user may have passed the secret ID itself.
      if (chosen.length === 0 || isComplete === false || choice.roles?.some(hasNoSecretId))
        throw new CommandError('credentials-unknown', 'no matching secret ID found; nothing was changed', {
          hint: `run ${plenum('credentials')} to list the secret IDs that have not been revoked; add --json to see every accessor`,
        })
      const says = await describeRetirement(at, chosen, secretIds, options.auditLog)
      const risk = await lockoutRisk(
        { endpoint, client, signal },
        chosen.map(({ name }) => name),
      )
      if (options.preview === undefined) says.push(...risk)
      else for (const line of risk) warn(observer, line.trim())
      return executeAccessSteps(at, [{ says, take: () => retire(at, chosen) }], options)
    },
  })
}

/** Whether `plenum revoke` has already ended the secret IDs of this issuer or machine. */
async function isRevoked(session: Session, { issuer, machine }: SecretIdChoice): Promise<boolean> {
  const exposures = await unlessDenied(() => listOpenExposures(session))
  const name = issuer?.toLowerCase()
  return (
    exposures !== 'hidden' &&
    exposures.some(({ of, machines }) =>
      machine === undefined ? [name, `person:${name}`].includes(of) : machines.includes(machine.toLowerCase()),
    )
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
