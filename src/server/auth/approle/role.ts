/**
 * AppRole roles: the type, storage format, updates from requests, and API representation. Pure.
 *
 *     role/<h + HMAC of the name>        { "version": 1, "name", "key": <base64>, "folder", "roleId", "bindSecretId",
 *                                          "secretIdBoundCidrs", "secretIdNumUses", "secretIdTtl", "localSecretIds",
 *                                          "token": { policies, ttl, ... }, "deprecated": { "policies", "period" } }
 *     role-id/<h + HMAC of the role ID>  the role's name
 *     salt                               the salt for both HMACs, 32 raw bytes
 *
 * `key` is the role's own HMAC key for its secret IDs. A role that is deleted and recreated gets a new key, so it does
 * not accept its old secret IDs.
 */
import { parseCidrs } from '../../logical/cidr.ts'
import { goDuration } from '../../logical/duration.ts'
import { boolField, durationField, intField, stringField, stringListField } from '../../logical/fields.ts'
import { internalError, invalidRequest, type JsonObject } from '../../logical/index.ts'
import {
  DEFAULT_TOKEN_SETTINGS,
  type LeaseTtl,
  type OldNames,
  type OldNamesUsed,
  oldNamesUsed,
  readTokenSettings,
  showOldNames,
  showTokenSettings,
  type TokenSettings,
  underNewNames,
} from '../../token/index.ts'
import { keyedName } from './keyed-name.ts'

/** An AppRole role. Durations are in seconds. */
export interface Role {
  readonly name: string
  readonly key: Buffer
  /** The storage folder of the role's secret IDs. Its name is `h` + HMAC(`key`, role name). */
  readonly folder: string
  readonly roleId: string
  readonly bindSecretId: boolean
  readonly secretIdBoundCidrs: readonly string[]
  /** Number of uses for each secret ID. 0 means unlimited. */
  readonly secretIdNumUses: number
  /** TTL of each secret ID. 0 means no expiry. */
  readonly secretIdTtl: number
  /** Stored and returned, but has no effect because this server is not clustered. */
  readonly localSecretIds: boolean
  readonly token: TokenSettings
  /**
   * Records which settings were written using their deprecated names. When the role is read, the response also includes
   * those names.
   */
  readonly deprecated: OldNamesUsed<OldName>
}

type OldName = 'policies' | 'period'

const OLD_NAMES: OldNames<OldName> = { policies: 'token_policies', period: 'token_period' }
const VERSION = 1

export function newRole(name: string, key: Buffer, roleId: string): Role {
  return {
    name,
    key,
    folder: keyedName(key, name),
    roleId,
    bindSecretId: true,
    secretIdBoundCidrs: [],
    secretIdNumUses: 0,
    secretIdTtl: 0,
    localSecretIds: false,
    token: DEFAULT_TOKEN_SETTINGS,
    deprecated: { policies: false, period: false },
  }
}

export interface ChangedRole {
  readonly role: Role
  readonly warnings: readonly string[]
}

/**
 * Applies a request to a role. Omitted fields keep their current values.
 * @throws {LogicalError} with Vault's message for an invalid setting or combination of settings
 */
export function changeRole(
  data: JsonObject,
  current: Role,
  o: { readonly creating: boolean; readonly lease: LeaseTtl },
): ChangedRole {
  const { settings, warnings } = readTokenSettings(underNewNames(data, OLD_NAMES), current.token)

  const local = boolField(data, 'local_secret_ids')
  if (local !== undefined && !o.creating)
    throw invalidRequest('local_secret_ids can only be modified during role creation')
  const roleId = stringField(data, 'role_id')?.trim() ?? current.roleId
  if (roleId === '') throw invalidRequest('invalid role_id supplied, or failed to generate a role_id')
  const cidrs = stringListField(data, 'secret_id_bound_cidrs') ?? stringListField(data, 'bound_cidr_list')
  const numUses = intField(data, 'secret_id_num_uses') ?? current.secretIdNumUses
  if (numUses < 0) throw invalidRequest('secret_id_num_uses cannot be negative')
  if (settings.period > o.lease.max) {
    throw invalidRequest(
      `period of "${goDuration(settings.period)}" is greater than the backend's maximum lease TTL of "${goDuration(o.lease.max)}"`,
    )
  }
  const role: Role = {
    ...current,
    roleId,
    bindSecretId: boolField(data, 'bind_secret_id') ?? current.bindSecretId,
    secretIdBoundCidrs: cidrs === undefined ? current.secretIdBoundCidrs : parseCidrs(cidrs),
    secretIdNumUses: numUses,
    secretIdTtl: durationField(data, 'secret_id_ttl') ?? current.secretIdTtl,
    localSecretIds: local ?? current.localSecretIds,
    token: settings,
    deprecated: oldNamesUsed(data, OLD_NAMES, current.deprecated),
  }
  if (!isConstrained(role)) throw internalError('at least one constraint should be enabled on the role')
  const truncated =
    "token_max_ttl is greater than the backend mount's maximum TTL value; issued tokens' max TTL value will be truncated"
  return { role, warnings: settings.maxTtl > o.lease.max ? [...warnings, truncated] : warnings }
}

function isConstrained({ bindSecretId, secretIdBoundCidrs, token }: Role): boolean {
  return bindSecretId || secretIdBoundCidrs.length > 0 || token.boundCidrs.length > 0
}

export function showRole(role: Role): JsonObject {
  return {
    bind_secret_id: role.bindSecretId,
    secret_id_bound_cidrs: role.secretIdBoundCidrs.length === 0 ? null : [...role.secretIdBoundCidrs],
    secret_id_num_uses: role.secretIdNumUses,
    secret_id_ttl: role.secretIdTtl,
    local_secret_ids: role.localSecretIds,
    ...showTokenSettings(role.token),
    ...showDeprecated(role),
  }
}

/** Returns the settings that were written using their deprecated names, keyed by those names. */
export function showDeprecated({ token, deprecated }: Role): JsonObject {
  return showOldNames(token, OLD_NAMES, deprecated)
}

export function encodeRole(role: Role): Buffer {
  return Buffer.from(JSON.stringify({ version: VERSION, ...role, key: role.key.toString('base64') }))
}

export function decodeRole(bytes: Uint8Array): Role {
  const { version, key, ...role } = JSON.parse(Buffer.from(bytes).toString('utf8')) as Omit<Role, 'key'> & {
    version: number
    key: string
  }
  if (version !== VERSION)
    throw new AppRoleRecordError(`a stored role has format version ${version}, expected ${VERSION}`)
  return { ...role, key: Buffer.from(key, 'base64') }
}

/** A stored role or secret ID cannot be decoded. The request fails instead of guessing. */
export class AppRoleRecordError extends Error {
  readonly code = 'approle-record'
}
