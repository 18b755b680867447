/** Queries Vault for the identity behind the login that commands use in an environment. */
import { CommandError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { connect, loginSource } from '../../core/runtime/connect.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { type Identity, identify, SOURCES } from '../../core/runtime/identity.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withClient } from '../../vault/with-client.ts'

/** @throws {CommandError | VaultError} if there is no login, or Vault does not accept it */
export async function whoAmI(hub: OpenHub, signal: AbortSignal): Promise<Identity & { readonly address: string }> {
  const endpoint = await endpointOf(hub)
  const identity = await withClient(connect(hub, { as: 'operator', endpoint }), (client) =>
    unlessDenied(() => identify(hub, endpoint, client, signal)),
  )
  if (identity !== 'hidden') return { ...identity, address: endpoint.address }
  const source = loginSource(hub, endpoint)
  throw new CommandError(
    'login-expired',
    `Vault at ${endpoint.address} does not accept the login from ${SOURCES[source]}`,
    {
      hint: `the login may have expired or been revoked: ${source === 'VAULT_TOKEN' ? 'unset VAULT_TOKEN and ' : ''}run \`plenum login\``,
    },
  )
}
