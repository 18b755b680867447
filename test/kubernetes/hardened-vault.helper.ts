/** Starts an API server, and a hardened Vault that accepts its service accounts. */
import { readFileSync } from 'node:fs'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { type KeyedCluster, keyedCluster } from '../support/cluster-hub.helper.ts'
import { type Cluster, startCluster } from './cluster.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

export function startServers(): Promise<[Cluster, KeyedCluster]> {
  return Promise.all([startCluster(), keyedCluster(1, { server: 'vault', seal: 'shamir' })])
}

export async function prepareVault(cluster: Cluster, vault: KeyedCluster): Promise<void> {
  await initCluster(vault.hub, vault.how())
  await withEveryLogin(vault.at('.'), 'prod', () => hardenCluster(vault.hub, vault.how()), [
    'backup',
    'monitor',
    'renew',
  ])
  const body = {
    kubernetes_host: cluster.address,
    kubernetes_ca_cert: cluster.ca,
    token_reviewer_jwt: JSON.parse(readFileSync(cluster.env.KUBECONFIG, 'utf8')).users[0].user.token,
    disable_local_ca_jwt: true,
  }
  await vault.ask(async (client) => {
    await client.request('POST', 'sys/auth/kubernetes', { body: { type: 'kubernetes' } })
    await client.request('POST', 'auth/kubernetes/config', { body })
  })
}
