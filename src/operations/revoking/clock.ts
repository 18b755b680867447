/** Vault's own clock, by which tokens expire. Vault tells it only outside of namespaces. */
import { noToken, serverTime, VaultClient } from '../../vault/index.ts'
import { using } from '../cluster-keys/nodes.ts'
import type { Session } from '../entries/find.ts'

export function vaultTime({ endpoint, signal }: Session): Promise<number> {
  const outside = new VaultClient({ ...endpoint.connection, namespace: undefined, tokens: noToken })
  return using(outside, (client) => serverTime(client, signal))
}
