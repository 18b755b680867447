/** Chooses between the two kinds of Vault that Plenum runs on this machine. */
import { EMBEDDED_VAULT } from './embedded/embedded-vault.ts'
import { type Endpoint, endpointOf } from './endpoint.ts'
import type { LocalVault } from './local-vault-type.ts'
import type { OperationOptions } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import { SERVICE_VAULT } from './service/vault.ts'
import { refusalOfLocalVault } from './served.ts'
import { findServiceStore } from './service/store.ts'
import { hasStore } from './store-location.ts'
import { hasCheckout } from './visitor.ts'

/**
 * Returns undefined for a remote Vault. If VAULT_ADDR is set, every command except `up` uses that Vault instead.
 * @throws {CommandError} as `requireLocalAllowed` does
 */
export function localVaultOf(
  hub: OpenHub,
  { VAULT_ADDR = '' }: NodeJS.ProcessEnv = hub.env.all(),
): LocalVault | undefined {
  if (hub.target.kind === 'remote' || VAULT_ADDR !== '' || !hasCheckout(hub)) return undefined
  requireLocalAllowed(hub)
  return hub.target.kind === 'service' ? SERVICE_VAULT : EMBEDDED_VAULT
}

/** A developer who switched the containers to an external Vault may still use an existing store. @throws {CommandError} */
export function requireLocalAllowed(hub: OpenHub): void {
  const refusal = refusalOfLocalVault(hub)
  if (refusal === undefined) return
  const exists = hub.target.kind === 'service' ? findServiceStore(hub) !== undefined : hasStore(hub.run.home)
  if (!exists || hub.served?.host !== undefined) throw refusal
}

/**
 * Finds the Vault for a command that outlives a `withVault` call, or hands the address to another program.
 * @throws {CommandError} if a local Vault is stopped and cannot be left running
 */
export function servingEndpoint(hub: OpenHub, options: OperationOptions): Promise<Endpoint> {
  return localVaultOf(hub)?.start(hub, options) ?? endpointOf(hub)
}
