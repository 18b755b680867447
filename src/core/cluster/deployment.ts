/**
 * Generates a cluster's deployment files. Each node gets either a compose service, or a systemd unit with log rotation.
 * The load balancer gets an HAProxy configuration.
 */
import { stringify } from 'yaml'
import { OPENBAO_IMAGE } from '../../vault/server-hcl.ts'
import { type ClusterDescription, type ClusterNode, hostOf, isOnLoopback, portOf } from './description.ts'
import { serverConfig } from './server-config.ts'

/**
 * Returns the files that can be generated from `cluster.json` alone, keyed by path in the cluster's folder. They
 * contain no secrets.
 */
export function deploymentFiles(cluster: ClusterDescription): Map<string, string> {
  const files = new Map<string, string>()
  for (const node of cluster.nodes) {
    files.set(`${node.name}/server.hcl`, serverConfig(cluster, node))
    if (cluster.platform === 'compose') {
      files.set('compose.yaml', stringify({ name: cluster.project, ...composeParts(node) }, { version: '1.1' }))
    } else {
      files.set(`${node.name}/${cluster.server}.service`, nodeUnit(cluster, node))
      files.set(`${node.name}/logrotate.conf`, logRotation(cluster))
    }
  }
  if (cluster.balancer !== undefined) files.set('haproxy.cfg', haproxy(cluster, cluster.balancer))
  return files
}

/** Returns the plenum.yaml snippet that declares the cluster as an environment. */
export function environmentYaml({ nodes, balancer, platform, caFile }: ClusterDescription, name: string): string {
  const [address, ...others] = nodes.map((node) => node.address)
  const service = platform === 'compose' ? nodes.find(isOnLoopback) : undefined
  const vault = {
    address,
    other_addresses: others.length === 0 ? undefined : others,
    airflow_address: service === undefined ? balancer : `https://${service.name}:${portOf(service.address)}`,
    ca_cert: caFile,
  }
  return stringify({ environments: { [name]: { vault } } }).trimEnd()
}

interface ComposeParts {
  readonly services: Readonly<Record<string, object>>
  readonly volumes: Readonly<Record<string, object>>
}

/** Returns a node's compose service and volumes. */
function composeParts(node: ClusterNode): ComposeParts {
  const port = portOf(node.address)
  const [data, logs] = [`${node.name}-data`, `${node.name}-logs`]
  const source = `./${node.name}`
  const statusFlags = [`-address=https://127.0.0.1:${port}`, '-ca-cert=ca.pem', `-tls-server-name=${node.name}`]
  const service = {
    image: OPENBAO_IMAGE,
    // The image's default entry point would try to take ownership of the mounted files.
    entrypoint: ['bao'],
    command: ['server', '-config=server.hcl'],
    user: 'openbao',
    working_dir: '/openbao/config',
    init: true,
    restart: 'unless-stopped',
    cap_drop: ['ALL'],
    ulimits: { core: 0 },
    ports: [`${isOnLoopback(node) ? '127.0.0.1:' : ''}${port}:${port}`],
    volumes: [
      { type: 'bind', source, target: '/openbao/config', read_only: true },
      `${data}:/openbao/file`,
      `${logs}:/openbao/logs`,
    ],
    logging: { driver: 'local' },
    healthcheck: { test: ['CMD', 'bao', 'status', ...statusFlags], interval: '5s', timeout: '5s', start_period: '60s' },
  }
  return { services: { [node.name]: service }, volumes: { [data]: {}, [logs]: {} } }
}

export function nodeUnit({ server, seal }: ClusterDescription, node: ClusterNode): string {
  const home = `/opt/${server}`
  const capability = portOf(node.address) < 1024 ? 'CAP_NET_BIND_SERVICE' : ''
  return `[Unit]
Description=${server} node ${node.name}
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=notify
User=${server}
Group=${server}
WorkingDirectory=${home}
${seal.kind === 'transit' ? `EnvironmentFile=${home}/seal.env\n` : ''}ExecStart=/usr/bin/env ${server === 'vault' ? 'vault' : 'bao'} server -config=server.hcl
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
Restart=on-failure
RestartSec=5
UMask=0077
LimitNOFILE=65536
# Keys in memory reach no disk.
LimitCORE=0
MemorySwapMax=0
# Standard output is an audit device, of which the journal must drop nothing.
LogRateLimitIntervalSec=0
NoNewPrivileges=yes
CapabilityBoundingSet=${capability}
AmbientCapabilities=${capability}
PrivateTmp=yes
PrivateDevices=yes
ProtectHome=yes
ProtectSystem=strict
ReadWritePaths=${home}/data ${home}/logs

[Install]
WantedBy=multi-user.target
`
}

export function logRotation({ server }: ClusterDescription): string {
  return `/opt/${server}/logs/audit.log {
  daily
  rotate 90
  compress
  delaycompress
  missingok
  postrotate
    systemctl try-reload-or-restart ${server}
  endscript
}
`
}

function haproxy({ nodes, server }: ClusterDescription, balancer: string): string {
  const servers = nodes.map(({ name, address }) => {
    const host = hostOf(address)
    // HAProxy's `verifyhost` only supports DNS names, not IP addresses.
    const verified = /^[\d.]+$|:/.test(host) ? '' : ` verifyhost ${host}`
    return `  server ${name} ${address.slice('https://'.length)}${verified}`
  })
  const everywhere = hostOf(balancer).includes(':') ? '::' : ''
  const bound = isOnLoopback({ address: balancer }) ? hostOf(balancer) : everywhere
  return `# TLS passes through to the active node. Keep ca.pem beside this file.
global
  default-path config

defaults
  mode tcp
  timeout connect 2s
  timeout client  120s
  timeout server  120s
  timeout check   2s

frontend ${server}
  bind ${bound}:${portOf(balancer)}
  default_backend active

backend active
  option httpchk GET /v1/sys/health
  http-check expect status 200
  # Without no-ssl-reuse, a node whose certificate has ended would go on passing the check.
  default-server check check-ssl no-ssl-reuse verify required ca-file ca.pem inter 1s fall 2 rise 1 on-marked-down shutdown-sessions
${servers.join('\n')}
`
}
