/** `sys/policies/acl` and the older `sys/policy`. */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import { stringField } from '../../logical/fields.ts'
import type { PolicyStore } from '../../policy/index.ts'

export function policyRoutes(policies: PolicyStore): Route[] {
  const read = (name: string, field: 'policy' | 'rules'): LogicalResponse => {
    const policy = policies.get(name)
    return policy === undefined ? { kind: 'none' } : { kind: 'data', data: { name: policy.name, [field]: policy.text } }
  }
  const remove = async (name: string): Promise<LogicalResponse> => {
    await policies.delete(name)
    return { kind: 'none' }
  }
  const list = (): LogicalResponse => ({ kind: 'list', keys: policies.list() })
  return [
    {
      pattern: /policies\/acl\/?/,
      operations: { list, read: list },
    },
    {
      pattern: /policies\/acl\/(?<name>.+)/,
      operations: {
        read: (_, { name = '' }) => read(name, 'policy'),
        update: (request, { name = '' }) => write(policies, name, request, ['policy']),
        delete: (_, { name = '' }) => remove(name),
      },
    },
    {
      pattern: /policy\/?/,
      operations: {
        read: () => ({ kind: 'data', data: { policies: [...policies.list()], keys: [...policies.list()] } }),
        list: () => ({ kind: 'list', keys: policies.list(), more: { policies: [...policies.list()] } }),
      },
    },
    {
      pattern: /policy\/(?<name>.+)/,
      operations: {
        read: (_, { name = '' }) => read(name, 'rules'),
        update: (request, { name = '' }) => write(policies, name, request, ['policy', 'rules']),
        delete: (_, { name = '' }) => remove(name),
      },
    },
  ]
}

async function write(
  policies: PolicyStore,
  name: string,
  request: LogicalRequest,
  fields: readonly string[],
): Promise<LogicalResponse> {
  const field = fields.find((candidate) => (stringField(request.data, candidate) ?? '') !== '')
  if (field === undefined) throw invalidRequest("'policy' parameter not supplied or empty")
  const warnings = await policies.put(name, stringField(request.data, field) ?? '')
  return {
    kind: 'none',
    warnings: field === 'rules' ? [...warnings, "'rules' is deprecated, please use 'policy' instead"] : warnings,
  }
}
