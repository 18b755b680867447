/**
 * Checks that the hub's auth methods other than AppRole, such as Kubernetes or JWT, are enabled and configured. A plan
 * may create roles in these methods, but never enables or configures the methods themselves.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { platformMethods } from '../../hub/index.ts'
import { type ActualSettings, addressOf } from '../plan/index.ts'
import { isAuthConfigured, type VaultClient } from '../../vault/index.ts'
import { authAt } from './find-auth-method.ts'
import { type Hidden, unlessDenied } from './unreadable.ts'
import type { ReadActualOptions } from './read-options.ts'

export interface ForeignMethods {
  readonly found: readonly ActualSettings[]
  /** The mounts of the auth methods that may contain the hub's roles. */
  readonly mounts: readonly string[]
}

export async function readForeignMethods(
  client: VaultClient,
  hidden: Hidden,
  { access, concurrency, signal }: ReadActualOptions,
): Promise<ForeignMethods> {
  const read = await mapBounded(platformMethods(access), concurrency, async ({ mount, kind }) => {
    const address = addressOf('auth', mount)
    const method = await hidden.look(address, () => authAt(client, mount, signal))
    if (method === 'hidden') return { found: [], mounts: [mount] }
    if (method === undefined) return { found: [], mounts: [] }
    // The `oidc` and `jwt` types use the same plugin and have the same roles.
    const type = method.type === 'oidc' ? 'jwt' : method.type
    const isRight = type === kind
    // Continue if reading the auth method's configuration is denied. The token may still be able to read the roles.
    const configured = isRight && (await unlessDenied(() => isAuthConfigured(client, mount, signal))) !== false
    const found: ActualSettings = { kind: 'auth', address, settings: { type, configured }, managed: false }
    return { found: [found], mounts: isRight ? [mount] : [] }
  })
  return { found: read.flatMap(({ found }) => found), mounts: read.flatMap(({ mounts }) => mounts) }
}
