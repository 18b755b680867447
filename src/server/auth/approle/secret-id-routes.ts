/** Routes for `role/:name/secret-id` and related paths, which create, look up and destroy secret IDs. */
import { stringField } from '../../logical/fields.ts'
import {
  internalError,
  invalidRequest,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NAME,
  type PathParameters,
  type Route,
} from '../../logical/index.ts'
import { newUuid } from '../../logical/uuid.ts'
import type { Role } from './role.ts'
import { roleName, type RoleRoutesOptions } from './role-routes.ts'
import { planSecretId, showSecretId } from './secret-id.ts'
import type { FoundSecretId } from './secret-id-store.ts'

export interface SecretIdRoutesOptions extends RoleRoutesOptions {
  readonly now: () => number
}

const MAX_SECRET_ID = 4096

export function secretIdRoutes({ roles, secretIds, now, random, leaseTtl }: SecretIdRoutesOptions): Route[] {
  function findRole(parameters: PathParameters, missing: (text: string) => LogicalError): Role {
    const name = roleName(parameters)
    const role = roles.get(name)
    if (role === undefined) throw missing(`role ${JSON.stringify(name)} does not exist`)
    return role
  }

  async function issue({ data }: LogicalRequest, parameters: PathParameters, text: string): Promise<LogicalResponse> {
    const role = findRole(parameters, (missing) => new LogicalError('unsupported-path', missing, 'bare'))
    const secretId = planSecretId(data, role, { accessor: newUuid(random), now: now(), maxTtl: leaseTtl().max })
    await secretIds.register(role, text, secretId)
    const { accessor, ttl, numUses } = secretId
    return {
      kind: 'data',
      data: { secret_id: text, secret_id_accessor: accessor, secret_id_ttl: ttl, secret_id_num_uses: numUses },
    }
  }

  /** Finds the record for the request's `secret_id`. Returns `undefined` if the role has no such secret ID. */
  function findByText(request: LogicalRequest, parameters: PathParameters): FoundSecretId | undefined {
    const text = required(request, 'secret_id')
    return secretIds.find(findRole(parameters, internalError), text)
  }

  async function destroyByText(request: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const found = findByText(request, parameters)
    if (found !== undefined) await secretIds.destroy(found)
    return { kind: 'none' }
  }

  function lookupByAccessor(request: LogicalRequest, parameters: PathParameters): LogicalResponse {
    const accessor = required(request, 'secret_id_accessor')
    const role = findRole(parameters, internalError)
    const found = secretIds.byAccessor(accessor)
    if (found !== undefined && secretIds.isOf(role, found)) return { kind: 'data', data: showSecretId(found.secretId) }
    const error = `failed to find accessor entry for secret_id_accessor: ${JSON.stringify(accessor)}`
    return { kind: 'gone', data: { error } }
  }

  async function destroyByAccessor(request: LogicalRequest, parameters: PathParameters): Promise<LogicalResponse> {
    const accessor = required(request, 'secret_id_accessor')
    const role = findRole(parameters, internalError)
    const found = secretIds.byAccessor(accessor)
    // Error messages are written to the audit log in plaintext, so this message must not include the accessor.
    if (found === undefined) throw internalError('failed to find accessor entry for secret_id_accessor')
    if (!secretIds.isOf(role, found)) throw new LogicalError('permission-denied', 'invalid secret id accessor', 'bare')
    await secretIds.destroy(found)
    return { kind: 'none' }
  }

  const below = (path: string): RegExp => new RegExp(`role/(?<role_name>${NAME})/${path}`)
  return [
    {
      pattern: below('secret-id/?'),
      operations: {
        list: async (_, parameters) => ({
          kind: 'list',
          keys: await secretIds.accessors(findRole(parameters, invalidRequest)),
        }),
        update: (request, parameters) => issue(request, parameters, newUuid(random)),
      },
    },
    {
      pattern: below('custom-secret-id'),
      operations: {
        update: (request, parameters) => {
          const text = required(request, 'secret_id')
          if (Buffer.byteLength(text) > MAX_SECRET_ID)
            throw invalidRequest(`secret_id is longer than maximum of ${MAX_SECRET_ID} bytes`)
          return issue(request, parameters, text)
        },
      },
    },
    {
      pattern: below('secret-id/lookup'),
      operations: {
        update: (request, parameters) => {
          const found = findByText(request, parameters)
          return found === undefined ? { kind: 'none' } : { kind: 'data', data: showSecretId(found.secretId) }
        },
      },
    },
    {
      pattern: below('secret-id/destroy'),
      operations: { update: destroyByText, delete: destroyByText },
    },
    {
      pattern: below('secret-id-accessor/lookup'),
      operations: { update: lookupByAccessor },
    },
    {
      pattern: below('secret-id-accessor/destroy'),
      operations: { update: destroyByAccessor, delete: destroyByAccessor },
    },
  ]
}

/** Reads a required field and trims it the same way that login does. */
function required({ data }: LogicalRequest, field: 'secret_id' | 'secret_id_accessor'): string {
  const text = (stringField(data, field) ?? '').trim()
  if (text === '') throw invalidRequest(`missing ${field}`)
  return text
}
