/**
 * Generates a node's `server.hcl`. Paths in the file are relative to the node's folder, which is the server's working
 * directory. As a result, the same file works under systemd and in a local test cluster. Relative paths also keep the
 * `audit` blocks identical on all nodes, as the server requires.
 */
import { ALLOW_EVERYTHING, block, settings } from '../../vault/server-hcl.ts'
import {
  type ClusterDescription,
  type ClusterNode,
  hostOf,
  isOnLoopback,
  portOf,
  type RaftServer,
} from './description.ts'

/** 90 days, the lifetime of the CI pipeline's secret ID. No other credential needs a longer TTL. */
export const MAX_HOURS = 2160

/**
 * In the container image, the node's folder is /openbao/config, and the server's user owns the sibling folders `file`
 * and `logs`.
 */
const FOLDERS = { systemd: { data: 'data', logs: 'logs' }, compose: { data: '../file', logs: '../logs' } }

/**
 * Returns two audit devices that do not depend on the same disk. The server keeps responding as long as one device can
 * write, so a full disk does not stop it.
 */
export function auditDevices(
  platform: ClusterDescription['platform'],
  server: ClusterDescription['server'],
): ClusterDescription['audit'] {
  // OpenBao rejects restored data whose audit devices had other options, so its mode must never change.
  const mode = server === 'openbao' ? '0600' : '0640'
  return [
    { name: 'file', type: 'file', options: { file_path: `${FOLDERS[platform].logs}/audit.log`, mode } },
    { name: 'stdout', type: 'file', options: { file_path: 'stdout' } },
  ]
}

const LEASES = { default_lease_ttl: '1h', max_lease_ttl: `${MAX_HOURS}h` }

export function serverConfig(cluster: ClusterDescription, node: ClusterNode): string {
  const isBao = cluster.server === 'openbao'
  const { hostname } = new URL(node.address)
  const port = portOf(node.address)
  const everywhere = hostOf(node.address).includes(':') ? '[::]' : '0.0.0.0'
  const bound = isOnLoopback(node) && cluster.platform !== 'compose' ? hostname : everywhere
  const peers = cluster.nodes.filter(({ name }) => name !== node.name)
  const parts = [
    [
      '# Start the server in the folder of this file. After a change, run `plenum cluster check`.',
      ...settings({
        api_addr: node.address,
        cluster_addr: `https://${hostname}:${port + 1}`,
        ...LEASES,
        ...(isBao ? {} : { disable_mlock: true }),
      }),
    ],
    block('storage "raft"', [
      ...settings({ path: FOLDERS[cluster.platform].data, node_id: node.name, performance_multiplier: 1 }),
      // Lets a new node become a voter as soon as it is stable, instead of up to ten seconds later.
      ...(peers.length === 0 ? [] : settings({ autopilot_reconcile_interval: '2s' })),
      ...peers.flatMap(({ address }) =>
        block('retry_join', settings({ leader_api_addr: address, leader_ca_cert_file: 'ca.pem' })),
      ),
    ]),
    block(
      'listener "tcp"',
      settings({
        address: `${bound}:${port}`,
        tls_cert_file: 'node.pem',
        tls_key_file: 'node.key',
        ...(isBao ? { tls_auto_reload: true } : {}),
      }),
    ),
    sealBlock(cluster.seal),
    block('telemetry', settings({ prometheus_retention_time: '24h', disable_hostname: true })),
    ...(isBao ? cluster.audit : []).map(({ name, type, options }) =>
      block(`audit "${type}" "${name}"`, block('options', settings(options))),
    ),
    cluster.platform === 'compose' ? firstAdministrator() : [],
  ]
  return parts.flatMap((lines) => (lines.length === 0 ? [] : [`${lines.join('\n')}\n`])).join('\n')
}

/**
 * Returns the configuration of a temporary node on loopback, into which a backup is restored. The node allows
 * `generate-root` without a token, so the caller needs only the key shares. If `seal` is a string, it is a complete
 * `seal` block.
 */
export function scratchConfig(server: RaftServer, port: number, seal: ClusterDescription['seal'] | string): string {
  const isBao = server === 'openbao'
  const listener = {
    address: `127.0.0.1:${port}`,
    tls_disable: true,
    ...(isBao ? { disable_unauthed_generate_root_endpoints: false } : {}),
  }
  return [
    ...(isBao ? [] : ['disable_mlock = true', 'enable_unauthenticated_access = ["generate-root"]']),
    ...settings({ api_addr: `http://${listener.address}`, cluster_addr: `https://127.0.0.1:${port + 1}` }),
    ...block('storage "raft"', settings({ path: 'data', node_id: 'scratch', performance_multiplier: 1 })),
    ...block('listener "tcp"', settings(listener)),
    ...(typeof seal === 'string' ? [seal] : sealBlock(seal)),
    '',
  ].join('\n')
}

function sealBlock(seal: ClusterDescription['seal']): string[] {
  if (seal.kind === 'shamir') return []
  if (seal.kind === 'static') {
    const previous = seal.previous && { previous_key_id: seal.previous.keyId, previous_key: 'file://previous-seal.key' }
    return block('seal "static"', settings({ current_key_id: seal.keyId, current_key: 'file://seal.key', ...previous }))
  }
  const ca = seal.hasCa ? { tls_ca_cert: 'transit-ca.pem' } : {}
  return block('seal "transit"', settings({ address: seal.address, mount_path: seal.mount, key_name: seal.key, ...ca }))
}

/**
 * Returns the `initialize` block that creates the first administrator. The block is kept minimal, because a server
 * never unseals again if its self-initialisation fails.
 */
function firstAdministrator(): string[] {
  const request = (name: string, path: string, data: readonly string[]): string[] =>
    block(`request "${name}"`, [...settings({ operation: 'update', path }), ...block('data =', data)])
  return block('initialize "admin"', [
    ...request('policy', 'sys/policies/acl/cluster-admin', settings({ policy: ALLOW_EVERYTHING })),
    ...request('method', 'sys/auth/userpass', settings({ type: 'userpass' })),
    ...request('user', 'auth/userpass/users/admin', [
      'token_policies = ["cluster-admin"]',
      ...block('password =', settings({ eval_type: 'string', eval_source: 'file', path: 'admin.password' })),
    ]),
  ])
}
