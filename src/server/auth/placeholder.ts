/**
 * Placeholders for Vault auth methods that this server does not implement. They can be enabled, listed and tuned, so
 * tools that manage mounts (hvac, Terraform) work. Every path under them returns a "not supported" error.
 *
 * All of those paths require a token. A placeholder never approves a login.
 */
import { type Backend, LogicalError } from '../logical/index.ts'

const METHODS: ReadonlySet<string> = new Set([
  'alicloud',
  'aws',
  'azure',
  'cert',
  'cf',
  'gcp',
  'github',
  'jwt',
  'kerberos',
  'kubernetes',
  'ldap',
  'oci',
  'oidc',
  'okta',
  'radius',
])

/** Creates a placeholder backend. Returns `undefined` if Vault has no auth method of this `type`. */
export function createPlaceholder(type: string): Backend | undefined {
  if (!METHODS.has(type)) return undefined
  const handle = (): never => {
    throw new LogicalError(
      'unsupported-path',
      `this server does not support logging in with the ${type} auth method: use one of the methods listed in docs/contributing/server-api.md`,
      'bare',
    )
  }
  return {
    type,
    isUnauthenticated: () => false,
    needsSudo: () => false,
    exists: () => undefined,
    // A catch-all route, so that every path returns the same help text. It supports no operations.
    handle: Object.assign(handle, { routes: [{ pattern: /(?<path>.*)/, operations: {} }] }),
  }
}
