/**
 * Explains why a role cannot log in. Vault returns only generic errors: one for an invalid secret ID, and one for any
 * other denial. Plenum works out the reason from the settings of the role and of the secret ID, when those are
 * readable. Pure.
 */
import type { PlatformLogin } from '../../hub/index.ts'
import type { JsonRecord, SecretIdInfo, VaultError } from '../../vault/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The details that Vault returned about an AppRole and its locally stored secret ID. */
export interface RoleFacts {
  /** The role's settings. Undefined if the role does not exist. */
  readonly settings: JsonRecord | undefined
  /** Whether the hub's stored role ID matches the one in Vault. */
  readonly isItsRoleId: boolean
  /** Information about the secret ID. Undefined if it no longer exists in Vault. */
  readonly secretId: SecretIdInfo | undefined
  /** True if the role was revoked with `plenum revoke`. Default false. */
  readonly isRevoked?: boolean
}

export interface LoginFacts {
  /** Undefined if Plenum is not allowed to read the role. */
  readonly role: RoleFacts | undefined
  /** True if the role's revocation is pending. Default false. */
  readonly isBeingRevoked?: boolean
  /** The command that unlocks the role. Undefined if lockout is known to be off. */
  readonly unlock: string | undefined
}

export interface RefusedLogin {
  readonly text: string
  readonly hint?: string | undefined
}

const DAY = 24 * 60 * 60

/**
 * Explains why Vault rejected a role's credentials. Returns undefined for any other kind of error. Pass undefined as
 * `found` if the role's details could not be read.
 */
export function explainRefusedLogin(
  { code, errors }: Pick<VaultError, 'code' | 'errors'>,
  found: LoginFacts | undefined,
  newCredentialsHint = `run ${plenum('up')} to issue new credentials`,
): RefusedLogin | undefined {
  const facts = found?.role
  if (found?.isBeingRevoked === true) return { text: `the role's revocation is still pending; see ${plenum('revoke')}` }
  if (facts?.isRevoked === true) return { text: `the role has been revoked; see ${plenum('revoke')}` }
  if (code === 'vault-denied') return explainDenial(found)
  if (code !== 'vault-bad-request') return undefined
  if (errors.some((text) => text.includes('source address')))
    return { text: "the role is not allowed to log in from this machine's IP address" }
  return { text: explainInvalidCredentials(facts), hint: `the role ID or secret ID is invalid: ${newCredentialsHint}` }
}

/** Returns the hint for a rejected Kubernetes or JWT login. Vault's own error message gives the specific reason. */
export function refusedTokenHint({ kind, tokenFile }: PlatformLogin): string {
  return `this machine's token (${tokenFile}) does not match airflow_auth.${kind} in plenum.yaml: fix that setting, or verify on a machine that runs Airflow`
}

function explainDenial(found: LoginFacts | undefined): RefusedLogin {
  if (found !== undefined && found.unlock === undefined)
    return { text: "the role is not allowed to log in from this machine's IP address, or its auth method is disabled" }
  const settings = found?.role?.settings
  const isCertain = settings !== undefined && !isSome(settings['token_bound_cidrs'])
  const unlock =
    found?.unlock === undefined
      ? `run ${plenum('verify')} to see the unlock command`
      : `ask a Vault administrator to run \`${found.unlock}\``
  return {
    text: `the role is locked out after too many failed logins, ${isCertain ? 'so all of its secret IDs are rejected' : "or is not allowed to log in from this machine's IP address"}`,
    hint: `stop any client that still uses an old secret ID, then wait until the lockout expires (15 minutes by default) or ${unlock}`,
  }
}

function explainInvalidCredentials(facts: RoleFacts | undefined): string {
  if (facts === undefined)
    return 'the secret ID has expired, has no uses left or was destroyed, or the role was recreated'
  const { settings, isItsRoleId, secretId } = facts
  if (settings === undefined) return 'the role does not exist in Vault'
  if (!isItsRoleId) return 'the role was recreated and has a new role ID'
  if (secretId !== undefined) return 'the secret ID exists in Vault but was rejected'
  const [ttl, uses] = [Number(settings['secret_id_ttl']), Number(settings['secret_id_num_uses'])]
  const ends = [
    ...(ttl > 0 ? [`has expired (its TTL is ${ttl >= DAY ? `${Math.round(ttl / DAY)} days` : `${ttl} s`})`] : []),
    ...(uses > 0 ? [`has no uses left (the limit is ${uses})`] : []),
  ]
  return ends.length === 0 ? 'the secret ID was destroyed' : `the secret ID ${ends.join(', or ')}, or was destroyed`
}

function isSome(list: unknown): boolean {
  return Array.isArray(list) && list.length > 0
}
