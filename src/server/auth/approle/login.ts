/**
 * Login with a role ID and a secret ID.
 *
 * Invariant: the error message is the same for an unknown role ID and for an unknown, expired or used-up secret ID. A
 * login from a disallowed IP address does not count against the secret ID's use limit. If the secret ID has unlimited
 * uses, the login is synchronous and writes nothing.
 */
import { cidrsAllow } from '../../logical/cidr.ts'
import { stringField } from '../../logical/fields.ts'
import {
  invalidCredentials,
  invalidRequest,
  type JsonObject,
  type LogicalError,
  type LoginFailureReason,
  type LogicalRequest,
  type LogicalResponse,
  permissionDenied,
} from '../../logical/index.ts'
import { grantOf } from '../../token/index.ts'
import type { Role } from './role.ts'
import type { RoleStore } from './role-store.ts'
import { checkSubset, type SecretId } from './secret-id.ts'
import type { FoundSecretId, SecretIdStore } from './secret-id-store.ts'

export function createLogin(
  roles: RoleStore,
  secretIds: SecretIdStore,
): (request: LogicalRequest) => LogicalResponse | Promise<LogicalResponse> {
  return ({ data, remoteAddress }) => {
    const roleId = roleIdOf(data)
    if (roleId === '') throw invalidRequest('missing role_id')
    const secret = (stringField(data, 'secret_id') ?? '').trim()
    const role = roles.byRoleId(roleId)
    if (role === undefined) throw wrongCredentials()
    const found = role.bindSecretId ? findSecretId(role, secret, secretIds) : undefined
    checkSource(role, found?.secretId, remoteAddress)
    if (found === undefined || found.secretId.numUses === 0) return grantTo(role, found?.secretId)
    return secretIds.useOnce(found.key).then((used) => {
      if (used === undefined) throw wrongCredentials()
      return grantTo(role, used)
    })
  }
}

/** Returns the request's trimmed role ID, or an empty string if it is missing. */
export function roleIdOf(data: JsonObject): string {
  return (stringField(data, 'role_id') ?? '').trim()
}

function findSecretId(role: Role, secret: string, secretIds: SecretIdStore): FoundSecretId {
  if (secret === '') throw invalidRequest('missing secret_id')
  const found = secretIds.find(role, secret)
  if (found === undefined) {
    const state = secretIds.hasExpired(role, secret) ? 'expired' : 'unknown'
    throw wrongCredentials({ role: role.name, secretId: state })
  }
  return found
}

function checkSource(role: Role, secretId: SecretId | undefined, address: string): void {
  const source = `source address ${JSON.stringify(address)} unauthorized`
  if (secretId !== undefined && secretId.cidrs.length > 0) {
    checkSubset(secretId.cidrs, role.secretIdBoundCidrs)
    if (!cidrsAllow(secretId.cidrs, address))
      throw invalidRequest(`${source} through CIDR restrictions on the secret ID`)
  }
  if (role.secretIdBoundCidrs.length > 0 && !cidrsAllow(role.secretIdBoundCidrs, address)) {
    throw invalidRequest(`${source} by CIDR restrictions on the role`)
  }
  const bound = tokenCidrs(role, secretId)
  if (bound.length > 0 && !cidrsAllow(bound, address)) throw permissionDenied()
}

function grantTo(role: Role, secretId: SecretId | undefined): LogicalResponse {
  const metadata = Object.assign(Object.create(null) as Record<string, string>, secretId?.metadata, {
    role_name: role.name,
  })
  const boundCidrs = tokenCidrs(role, secretId)
  return { kind: 'grant', grant: grantOf(role.token, { displayName: '', metadata, boundCidrs }) }
}

function tokenCidrs(role: Role, secretId: SecretId | undefined): readonly string[] {
  return secretId !== undefined && secretId.tokenCidrs.length > 0 ? secretId.tokenCidrs : role.token.boundCidrs
}

function wrongCredentials(flaw?: LoginFailureReason): LogicalError {
  return invalidCredentials('invalid role or secret ID', flaw)
}
