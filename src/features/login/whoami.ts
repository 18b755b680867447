/** Asks Vault which identity the user's commands run as in an environment. */
import { CommandError } from '../../base/findings/failure.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { connect, loginSource } from '../../core/runtime/connect.ts'
import { type Identity, identify, SOURCES } from '../../core/runtime/identity.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withClient } from '../../vault/with-client.ts'
import { type Endpoint, endpointOf } from '../../core/runtime/endpoint.ts'
import { localVaultOf } from '../../core/runtime/local-vault.ts'
import { type Observer, silent, warn } from '../../core/runtime/observer.ts'
import { lastHelperResult } from '../../core/runtime/token-helper.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** @throws {CommandError | VaultError} if there are no credentials, or Vault rejects them */
export async function whoAmI(
  hub: OpenHub,
  signal: AbortSignal,
  observer: Observer = silent,
): Promise<Identity & { readonly address: string }> {
  const work = (endpoint: Endpoint) => identityAt(hub, endpoint, signal, observer)
  return (
    localVaultOf(hub)?.hold({ hub, observer, signal, port: 0, needsStore: 'always' }, work) ??
    work(await endpointOf(hub))
  )
}

async function identityAt(hub: OpenHub, endpoint: Endpoint, signal: AbortSignal, observer: Observer) {
  const identity = await withClient(connect(hub, { as: 'operator', endpoint }), (client) =>
    unlessDenied(() => identify(hub, endpoint, client, signal)),
  )
  const { problem } = lastHelperResult(hub.env, endpoint)
  if (problem !== undefined) warn(observer, problem)
  if (identity !== 'hidden') return { ...identity, address: endpoint.address }
  const source = loginSource(hub, endpoint)
  throw new CommandError(
    'login-expired',
    `Vault at ${endpoint.address} does not accept the credentials from ${SOURCES[source]}`,
    {
      hint: `the credentials may have expired or been revoked: ${source === 'VAULT_TOKEN' ? 'unset VAULT_TOKEN and ' : ''}run ${plenum('login')}`,
    },
  )
}
