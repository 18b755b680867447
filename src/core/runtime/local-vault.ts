/** Chooses between the two kinds of Vault that Plenum runs on this machine. */
import { EMBEDDED_VAULT } from './embedded-vault.ts'
import { type Endpoint, endpointOf } from './endpoint.ts'
import type { LocalVault } from './local-vault-type.ts'
import type { OperationOptions } from './observer.ts'
import type { OpenHub } from './open-hub.ts'
import { SERVICE_VAULT } from './service/vault.ts'

/** Returns undefined for a remote Vault. If VAULT_ADDR is set, every command except `up` uses that Vault instead. */
export function localVaultOf(
  hub: OpenHub,
  { VAULT_ADDR = '' }: NodeJS.ProcessEnv = hub.env.all(),
): LocalVault | undefined {
  if (hub.target.kind === 'remote' || VAULT_ADDR !== '') return undefined
  return hub.target.kind === 'service' ? SERVICE_VAULT : EMBEDDED_VAULT
}

/**
 * Finds the Vault for a command that outlives a `withVault` call, or hands the address to another program.
 * @throws {CommandError} if a local Vault is stopped and cannot be left running
 */
export function servingEndpoint(hub: OpenHub, options: OperationOptions): Promise<Endpoint> {
  return localVaultOf(hub)?.start(hub, options) ?? endpointOf(hub)
}
