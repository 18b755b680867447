/**
 * Routes a backend's requests through a table of patterns, operations and handlers. The first matching pattern wins. An
 * unsupported operation on a known path is 405, and an unknown path is 404.
 */
import { unsupportedOperation, unsupportedPath } from './errors.ts'
import type { Backend, LogicalRequest, LogicalResponse, Operation } from './logical.ts'

/** The named groups of the route pattern. As in Vault, they override body fields with the same name. */
export type PathParameters = Readonly<Record<string, string>>

export type Handler = (
  request: LogicalRequest,
  parameters: PathParameters,
) => LogicalResponse | Promise<LogicalResponse>

export interface Route {
  /** Anchored at both ends by the router. */
  readonly pattern: RegExp
  readonly operations: Readonly<Partial<Record<Operation, Handler>>>
}

/** The pattern for a role, user or key name in a URL. A name cannot contain a slash or end in `-` or `.`. */
export const NAME: string = String.raw`\w(?:(?:[\w.-]+)?\w)?`

/** Returns true if the path can refer to a secret, as opposed to a folder or the root of the engine. */
export function isKeyPath(path: string): boolean {
  return path !== '' && !path.endsWith('/')
}

export function router(routes: readonly Route[]): Backend['handle'] {
  const table = routes.map((route) => ({
    pattern: new RegExp(`^(?:${route.pattern.source})$`, route.pattern.flags),
    operations: new Map(Object.entries(route.operations)),
  }))
  return (request) => {
    for (const { pattern, operations } of table) {
      const match = pattern.exec(request.path)
      if (match === null) continue
      const handler =
        operations.get(request.operation) ?? (request.operation === 'create' ? operations.get('update') : undefined)
      if (handler === undefined) throw unsupportedOperation()
      return handler(request, match.groups ?? {})
    }
    throw unsupportedPath()
  }
}
