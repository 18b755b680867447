/**
 * Guards against a server that ignores the namespace. HashiCorp Vault's community edition always serves the root
 * namespace, regardless of the namespace in the request.
 * Invariant: no new hub is set up on such a server, and an ignored namespace never causes two environments to share
 * entries. An existing hub keeps working, with a warning.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { noToken, type VaultClient } from '../../vault/index.ts'
import { ignoresNamespaces } from '../../vault/sys.ts'
import { withClient } from '../../vault/with-client.ts'
import { type Endpoint, openClient } from './endpoint.ts'
import { type Observer, warn } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import { isSetUp } from './set-up.ts'

const CODE = 'vault-namespace-ignored'

/**
 * Returns the namespace that the server actually uses and records in its audit log, or undefined for the root
 * namespace.
 * @throws {VaultError}
 */
export async function servedNamespace(endpoint: Endpoint): Promise<string | undefined> {
  if (isRoot(endpoint.namespace)) return undefined
  return (await withClient(openClient(endpoint, noToken), ignoresNamespaces)) ? undefined : endpoint.namespace
}

/**
 * Throws or warns if the server ignores the configured namespace. Sends no request unless a namespace is set.
 * @throws {CommandError | VaultError}
 */
export async function checkNamespace(
  hub: OpenHub,
  endpoint: Endpoint,
  client: VaultClient,
  observer: Observer,
): Promise<void> {
  const { namespace = '', address } = endpoint
  if (isRoot(namespace) || (await servedNamespace(endpoint)) !== undefined) return
  const ignored = `Vault at ${address} is the community edition, which ignores the namespace ${visible(namespace)}`
  const remove = hub.env.get('VAULT_NAMESPACE')
    ? 'unset VAULT_NAMESPACE'
    : `remove environments.${hub.environment}.vault.namespace from plenum.yaml`
  const twin = twinOf(hub)
  if (twin !== undefined)
    throw new CommandError(
      CODE,
      `${ignored}: environments ${hub.environment} and ${twin} would overwrite each other's entries`,
      {
        hint: `replace namespace with  prefix: NAME  under environments.${hub.environment}.vault, or use a separate Vault`,
      },
    )
  // A token that cannot tell is not able to set up a hub either.
  if ((await isSetUp(hub.hub, client)) === false)
    throw new CommandError(CODE, `${ignored}; nothing was written`, { hint: `to use the root namespace, ${remove}` })
  warn(observer, `${ignored}: hub ${hub.hub.name} is in the root namespace`, remove, CODE)
}

function isRoot(namespace = ''): boolean {
  return /^\/?(?:root\/?)?$/.test(namespace)
}

/** Returns another environment that uses the same Vault and differs from this one only by namespace. */
function twinOf({ hub, target }: OpenHub): string | undefined {
  if (target.kind !== 'remote' || isRoot(target.namespace)) return undefined
  const addresses = [target.address, ...target.otherAddresses]
  return [...hub.environments].find(
    ([, other]) =>
      other.kind === 'remote' &&
      other.prefix === target.prefix &&
      other.namespace !== target.namespace &&
      [other.address, ...other.otherAddresses].some((address) => addresses.includes(address)),
  )?.[0]
}
