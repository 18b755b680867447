/**
 * `sys/internal/ui`: returns the mounts that a client can see, and the client's combined policy rules (security
 * statement S42). The Vault CLI queries the mounts before every `kv` command.
 */
import {
  LogicalError,
  type JsonObject,
  type LogicalResponse,
  permissionDenied,
  type Route,
} from '../../logical/index.ts'
import type { MountView, ResultantRules, SystemHost } from './host.ts'
import { mountObject } from './mount-settings.ts'

export function uiRoutes(host: SystemHost): Route[] {
  return [
    {
      pattern: /internal\/ui\/mounts\/?/,
      about: 'Lists the mounts that the caller can see.',
      fields: {},
      operations: {
        read: ({ clientToken }) => {
          const token = host.tokenByText(clientToken)
          const visible = (prefix: '' | 'auth/') => (view: MountView) =>
            token === undefined ? view.config.listingVisibility === 'unauth' : host.sees(token, prefix + view.path)
          return {
            kind: 'data',
            data: {
              secret: summary(host.secrets.list().filter(visible(''))),
              auth: summary(host.auths.list().filter(visible('auth/'))),
            },
          }
        },
      },
    },
    {
      pattern: /internal\/ui\/mounts\/(?<path>.+)/,
      about: 'Returns the mount that contains a path.',
      fields: { path: { type: 'string', in: 'path', about: 'A mount path, or any path under it.' } },
      operations: {
        read: ({ clientToken }, { path = '' }): LogicalResponse => {
          const token = host.tokenByText(clientToken)
          const mount = host.mountOf(path)
          // A missing mount and a forbidden mount get the same error, so that the response does not reveal which mounts
          // exist.
          if (token === undefined || mount === undefined || !host.sees(token, mount.fullPath)) {
            throw new LogicalError(
              'permission-denied',
              `preflight capability check returned 403, please ensure client's policies grant access to path "${path.endsWith('/') ? path : `${path}/`}"`,
              'bare',
            )
          }
          return { kind: 'data', data: { ...mountObject(mount.view), path: mount.fullPath } }
        },
      },
    },
    {
      pattern: /internal\/specs\/openapi/,
      about: 'Returns an OpenAPI document for the mounts that the caller can see.',
      fields: {},
      operations: {
        read: ({ clientToken }) => ({ kind: 'document', data: host.openApi(host.tokenByText(clientToken)) }),
      },
    },
    {
      pattern: /internal\/ui\/namespaces/,
      about: 'Lists the namespaces that the caller can see. Only the root namespace exists.',
      fields: {},
      operations: {
        read: ({ clientToken }) => {
          if (host.tokenByText(clientToken) === undefined) throw permissionDenied()
          // The only namespace is the root, whose name is empty.
          return { kind: 'list', keys: [''] }
        },
      },
    },
    {
      pattern: /internal\/ui\/resultant-acl/,
      about: "Returns the combined ACL of the calling token's policies.",
      fields: {},
      operations: {
        read: ({ caller }) => {
          if (caller === undefined) throw permissionDenied()
          const { root, exact, patterns } = host.rules(caller)
          return { kind: 'data', data: { root, exact_paths: byPath(exact), glob_paths: byPath(patterns) } }
        },
      },
    },
  ]
}

function byPath(rules: ResultantRules['exact']): JsonObject {
  const paths = Object.create(null) as JsonObject
  for (const { path, capabilities } of rules) paths[path] = { capabilities: [...capabilities] }
  return paths
}

function summary(views: readonly MountView[]): JsonObject {
  return Object.fromEntries(
    views.map((view) => [
      view.path,
      { type: view.type, description: view.description, options: view.options === null ? null : { ...view.options } },
    ]),
  )
}
