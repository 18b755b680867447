/**
 * Explains why a role cannot log in. Vault gives the same answer to every wrong secret_id, and another one to
 * everything that it does not explain. When Plenum may read the role and the secret_id in Vault, their settings show
 * the reason. Pure.
 */
import type { PlatformLogin } from '../../hub/index.ts'
import type { JsonRecord, SecretIdInfo, VaultError } from '../../vault/index.ts'

/** What Plenum could read about a role, and about the secret_id that the hub has for it. */
export interface RoleFacts {
  /** Undefined: there is no such role. */
  readonly settings: JsonRecord | undefined
  /** Whether the role_id that the hub has is the role's. */
  readonly isItsRoleId: boolean
  /** Undefined: Vault does not have it any more. */
  readonly secretId: SecretIdInfo | undefined
  /** By `plenum revoke`. Default false. */
  readonly isRevoked?: boolean
}

export interface LoginFacts {
  /** Undefined if the role may not be read. */
  readonly role: RoleFacts | undefined
  /** Its revocation is pending. Default false. */
  readonly isBeingRevoked?: boolean
  /** The command that unlocks the role. Undefined if lockout is known to be off. */
  readonly unlock: string | undefined
}

export interface RefusedLogin {
  readonly text: string
  readonly hint?: string | undefined
}

const DAY = 24 * 60 * 60

/** `found`: undefined when nothing was read. Returns undefined when these credentials were not refused. */
export function explainRefusedLogin(
  { code, errors }: Pick<VaultError, 'code' | 'errors'>,
  found: LoginFacts | undefined,
  newCredentialsHint = '`plenum up` issues new ones',
): RefusedLogin | undefined {
  const facts = found?.role
  if (found?.isBeingRevoked === true) return { text: 'its revocation is not finished, see `plenum revoke`' }
  if (facts?.isRevoked === true) return { text: 'it is revoked, see `plenum revoke`' }
  if (code === 'vault-denied') return explainDenial(found)
  if (code !== 'vault-bad-request') return undefined
  if (errors.some((text) => text.includes('source address'))) return { text: 'it may not log in from this address' }
  return { text: explainWrong(facts), hint: `its role_id or secret_id is not good: ${newCredentialsHint}` }
}

/** For a role that admits tokens of a platform. Vault's own message says what it did not accept. */
export function refusedTokenHint({ kind, tokenFile }: PlatformLogin): string {
  return `${tokenFile} of this machine is not a token that airflow_auth.${kind} in plenum.yaml admits: correct that, or verify where Airflow runs`
}

function explainDenial(found: LoginFacts | undefined): RefusedLogin {
  if (found !== undefined && found.unlock === undefined)
    return { text: 'it may not log in from this address, or its auth method is disabled' }
  const settings = found?.role?.settings
  const isCertain = settings !== undefined && !isSome(settings['token_bound_cidrs'])
  const unlock =
    found?.unlock === undefined
      ? 'run `plenum verify` for the unlock command'
      : `have an administrator run \`${found.unlock}\``
  return {
    text: `it is locked after too many failed logins, ${isCertain ? 'and all of its secret IDs are refused' : 'or may not log in from this address'}`,
    hint: `stop whatever logs in with a retired secret ID, then wait until the lockout expires (15 minutes by default) or ${unlock}`,
  }
}

function explainWrong(facts: RoleFacts | undefined): string {
  if (facts === undefined)
    return 'its secret_id has expired, has no uses left or was destroyed, or its role was created again'
  const { settings, isItsRoleId, secretId } = facts
  if (settings === undefined) return 'Vault has no such role'
  if (!isItsRoleId) return 'its role was created again and has another role_id'
  if (secretId !== undefined) return 'its secret_id is there and is refused anyway'
  const [ttl, uses] = [Number(settings['secret_id_ttl']), Number(settings['secret_id_num_uses'])]
  const ends = [
    ...(ttl > 0
      ? [`has expired (the role gives it ${ttl >= DAY ? `${Math.round(ttl / DAY)} days` : `${ttl} s`})`]
      : []),
    ...(uses > 0 ? [`has no uses left (the role gives it ${uses})`] : []),
  ]
  return ends.length === 0 ? 'its secret_id was destroyed' : `its secret_id ${ends.join(', or ')}, or was destroyed`
}

function isSome(list: unknown): boolean {
  return Array.isArray(list) && list.length > 0
}
