import { describe, expect, it } from 'vitest'
import { deploymentFiles } from '../../../core/cluster/deployment.ts'
import type { ClusterDescription } from '../../../core/cluster/description.ts'
import { lintCluster } from './lint.ts'
import { auditDevices } from '../../../core/cluster/server-config.ts'

const THREE: ClusterDescription = {
  version: 1,
  server: 'openbao',
  platform: 'systemd',
  nodes: [1, 2, 3].map((n) => ({ name: `bao-${n}`, address: `https://bao-${n}.example.com:8200` })),
  seal: { kind: 'static', keyId: '1', keyFile: 'seal.key' },
  tls: 'own',
  caFile: 'ca.pem',
  audit: auditDevices('systemd', 'openbao'),
}
const filesOf = (cluster = THREE) => new Map([...deploymentFiles(cluster)].filter(([name]) => !name.endsWith('.conf')))

function edited(from: string | RegExp, to: string, where = /^bao-2\/server/) {
  const files = [...filesOf()].map(([name, text]) => [name, where.test(name) ? text.replace(from, to) : text] as const)
  return lintCluster(new Map(files), 'openbao')
}
const keysOf = (findings: readonly { text: string }[]) => findings.map(({ text }) => text.split(' ')[0])
const [TOP, LISTENER] = [/$/, /tls_auto_reload.*/]

describe('the cluster linter', () => {
  it.each<Partial<ClusterDescription>>([
    {},
    { seal: { kind: 'transit', address: 'https://seal.example.com:8200', mount: 'transit', key: 'k', hasCa: true } },
    { server: 'vault', seal: { kind: 'shamir' } },
    { platform: 'compose', nodes: THREE.nodes.slice(0, 1) },
  ])('accepts the files that Plenum generates: %j', (choice) => {
    const cluster = { ...THREE, ...choice }
    expect(lintCluster(filesOf(cluster), cluster.server)).toEqual([])
  })

  it.each<[string, string | RegExp, string]>([
    ['audit', 'logs/audit.log', './logs/audit.log'],
    ['audit', '"0600"', '"0640"'],
    ['seal', /seal "static" \{[^}]*\}/, ''],
    ['consistency_missing_header_forward', LISTENER, 'consistency_missing_header_forward = true'],
    ['node_id', 'node_id', 'nodeid'],
    ['node_id', '"bao-2"', '"bao-1"'],
    ['api_addr', /^api_addr.*/m, ''],
    ['cluster_addr', /^cluster_addr.*/m, ''],
    ['cluster_addr', /https(?=.*8201)/, 'http'],
    ['tls_disable', LISTENER, 'tls_disable = 1'],
    ['tls_disable', TOP, 'listener "tcp" { address = "0.0.0.0:80"\n tls_disable = "true" }'],
    ['tls_cert_file', /tls_(?:cert|key)_file.*/g, ''],
    ['max_lease_ttl', '2160h', '24h'],
    ['max_lease_ttl', /max_lease_ttl.*/, ''],
    ['default_lease_ttl max_lease_ttl', /default_lease_ttl.*\n.*/, 'max_lease_ttl = "24h"'],
    ['default_lease_ttl', /default_lease_ttl.*/, ''],
    ['disable_mlock', TOP, 'disable_mlock = false'],
    ['disable_clustering', TOP, 'disable_clustering = true'],
    ['storage', '"raft"', '"inmem"'],
    ['ui', TOP, 'ui = true'],
    ['unauthenticated_metrics_access', LISTENER, 'telemetry { unauthenticated_metrics_access = true }'],
    ['unauthenticated_pprof_access', LISTENER, 'profiling { unauthenticated_pprof_access = "true" }'],
    [
      'unauthenticated_in_flight_requests_access',
      LISTENER,
      'inflight_requests_logging { unauthenticated_in_flight_requests_access = true }',
    ],
    ['disable_unauthed_rekey_endpoints', LISTENER, 'disable_unauthed_rekey_endpoints = false'],
    ['disable_unauthed_generate_root_endpoints', LISTENER, 'disable_unauthed_generate_root_endpoints = "false"'],
    ['raw_storage_endpoint', TOP, 'raw_storage_endpoint = true'],
    ['unsafe_allow_api_audit_creation', TOP, 'unsafe_allow_api_audit_creation = true'],
  ])('reports %s when %s is changed to %s', (keys, from, to) => {
    expect(keysOf(edited(from, to))).toEqual(keys.split(' '))
  })

  it('allows `initialize` on only one node', () => {
    expect(edited(TOP, 'initialize "a" {}')).toEqual([])
    expect(keysOf(edited(TOP, 'initialize "a" {}', /[23]\/server/))).toEqual(['initialize'])
  })

  it('rejects -dev in a unit file and reports its location', () => {
    expect(edited('bao server', 'bao server -dev', /1.*service/)).toMatchObject([
      { where: 'bao-1/openbao.service:12:35' },
    ])
  })

  it('accepts options in a different order, and a second listener that forwards', () => {
    expect(edited(/(file_path.*)\n(.*mode.*)/, '$2\n$1')).toEqual([])
    expect(edited(/(listener[^}]*)\}/, '$&\n$1 consistency_missing_header_forward = true }')).toEqual([])
  })

  it('reads JSON, and reports options that HashiCorp Vault does not support', () => {
    const json = JSON.stringify({ listener: [{ tcp: { tls_auto_reload: true } }], seal: { static: {} } })
    expect(keysOf(lintCluster(new Map([['a.json', json]]), 'vault'))).toEqual(
      expect.arrayContaining(['disable_mlock', 'static', 'tls_auto_reload']),
    )
  })

  it.each([
    ['vault', 'enable_unauthenticated_access = ["generate-root"]', /^enable_\w+ allows access to endpoints/],
    ['openbao', 'enable_unauthenticated_access = ["generate-root"]', /OpenBao ignores.*disable_unauthed_generate_root/],
    ['vault', 'disable_unauthed_generate_root_endpoints = false', /Vault ignores.*enable_unauthenticated_access/],
    ['vault', 'disable_unauthed_rekey_endpoints = true', /Vault ignores.*enable_unauthenticated_access/],
  ] as const)('explains how %s handles %s', (server, line, expected) => {
    const files = filesOf({ ...THREE, server, seal: { kind: 'shamir' } })
    const after = line.startsWith('enable') ? /^api_addr.*/m : /tls_key_file.*/
    files.set('bao-2/server.hcl', files.get('bao-2/server.hcl')?.replace(after, `$&\n${line}`) ?? '')
    expect(lintCluster(files, server).map(({ text, hint }) => `${text}; ${hint}`)).toEqual([
      expect.stringMatching(expected),
    ])
  })

  it('quotes nothing from a file that it cannot parse', () => {
    const findings = edited('"file://seal.key"', 'canary4711')
    expect(findings).toHaveLength(1)
    expect(JSON.stringify(findings)).not.toContain('canary')
  })
})
