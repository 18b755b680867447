/** `sys/audit` and `sys/audit-hash`. */
import {
  type Field,
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type Route,
} from '../../logical/index.ts'
import { boolField, objectField, stringField } from '../../logical/fields.ts'
import type { AuditPort } from './host.ts'

const PATH: Field = { type: 'string', in: 'path', about: 'The path that the audit device is enabled at.' }

export function auditRoutes(audit: AuditPort): Route[] {
  return [
    {
      pattern: /audit\/?/,
      about: 'Lists the enabled audit devices.',
      fields: {},
      operations: {
        read: () => ({
          kind: 'data',
          data: Object.fromEntries(
            audit
              .list()
              .map(({ path, type, description, options, local = false }): [string, JsonObject] => [
                path,
                { type, description, options: { ...options }, path, local },
              ]),
          ),
        }),
      },
    },
    {
      pattern: /audit\/(?<path>.+?)\/?/,
      about: 'Enables or disables an audit device.',
      fields: {
        path: PATH,
        type: { type: 'string', about: 'The device type: `file`, `socket` or `syslog`.' },
        description: { type: 'string', about: 'A human-readable description.' },
        options: { type: 'map', about: 'Options specific to the device type.' },
        local: { type: 'bool', about: 'Stored, but has no effect because this server does not run in a cluster.' },
      },
      operations: {
        update: (request, { path = '' }) => enable(audit, `${path}/`, request),
        delete: async (_, { path = '' }) => {
          await audit.disable(`${path}/`)
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /audit-hash\/(?<path>.+?)\/?/,
      about: "Hashes a string the way it would appear in the device's audit log.",
      fields: { path: PATH, input: { type: 'string', about: 'The string to hash.' } },
      operations: {
        update: ({ data }, { path = '' }) => {
          const input = stringField(data, 'input') ?? ''
          if (input === '') throw invalidRequest('the "input" parameter is empty')
          const hash = audit.hash(`${path}/`, input)
          if (hash === undefined) throw invalidRequest(`unknown audit backend "${path}/"`)
          return { kind: 'data', data: { hash } }
        },
      },
    },
  ]
}

async function enable(audit: AuditPort, path: string, { data }: LogicalRequest): Promise<LogicalResponse> {
  const type = stringField(data, 'type') ?? ''
  const given = objectField(data, 'options') ?? {}
  const options = Object.fromEntries(Object.keys(given).map((name) => [name, stringField(given, name) ?? '']))
  const local = boolField(data, 'local') ?? false
  const description = stringField(data, 'description') ?? ''
  return { kind: 'none', warnings: await audit.enable({ path, type, description, options, local }) }
}
