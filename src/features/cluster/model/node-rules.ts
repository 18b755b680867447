/**
 * Lint rules for one node's configuration. The server silently accepts most of the mistakes that these rules find.
 *
 * Invariant: a message names settings but never shows their values, because the file may contain a seal's key or token.
 */
import type { FindingCode } from '../../../base/findings/index.ts'
import type { Position } from '../../../server/hcl/index.ts'
import { isLoopbackHost } from '../../../base/text/index.ts'
import { type Block, blocks, flagOf, positionOfKey, textOf } from '../../../core/cluster/block.ts'
import type { RaftServer } from '../../../core/cluster/description.ts'
import { MAX_HOURS } from '../../../core/cluster/server-config.ts'
import { parseDurationSeconds } from '../../../base/text/duration.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface Fault {
  readonly code: FindingCode
  readonly at: Position
  readonly text: string
  readonly hint: string
}

type Server = RaftServer

type Refusal = (block: Block, key: string, text: string, hint: string) => Fault

const faultOf =
  (code: FindingCode): Refusal =>
  (block, key, text, hint) => ({
    code,
    at: positionOfKey(block, key),
    text: `${key} ${text}`,
    hint,
  })
export const broken: Refusal = faultOf('cluster-config-broken')
const unsafe = faultOf('cluster-config-unsafe')

export function faultsOfNode(root: Block, server: Server): Fault[] {
  return [storage, addresses, listeners, lifetimes, unsafeSettings, server === 'vault' ? ofVault : ofOpenBao].flatMap(
    (rule) => [...rule(root)],
  )
}

function* storage(root: Block): Generator<Fault> {
  const [raft] = blocks(root, 'storage', 'raft')
  if (raft === undefined) {
    yield broken(root, 'storage', 'is not raft', 'use storage "raft", which cluster membership and snapshots require')
    return
  }
  if (textOf(raft, 'path') === '') yield broken(raft, 'path', 'is missing', 'set it to the data folder')
  if (textOf(raft, 'node_id') === '')
    yield broken(
      raft,
      'node_id',
      'is missing or misspelled, so the node gets a random name',
      "set it to the node's name",
    )
  for (const block of [root, raft].filter((one) => flagOf(one, 'disable_clustering') === true))
    yield broken(block, 'disable_clustering', 'prevents a raft node from starting', 'remove this setting')
}

function* addresses(root: Block): Generator<Fault> {
  for (const key of ['api_addr', 'cluster_addr']) {
    const hint = 'set it to the address (https://HOST:PORT) that the other nodes use to reach this node'
    if (textOf(root, key) === '') yield broken(root, key, 'is missing, so the node will not start', hint)
    else if (!textOf(root, key).startsWith('https://')) yield broken(root, key, 'is not an https:// address', hint)
  }
}

function* listeners(root: Block): Generator<Fault> {
  const all = blocks(root, 'listener', 'tcp')
  const certificate = 'set tls_cert_file and tls_key_file in the listener'
  if (all.length === 0) yield broken(root, 'listener', 'of type tcp is missing', 'add a listener "tcp" block')
  const plain = all.filter((one) => flagOf(one, 'tls_disable') === true)
  for (const one of plain) {
    if (plain.length === all.length)
      yield broken(one, 'tls_disable', 'is set on every listener, so redirects to https will fail', certificate)
    else if (!isLoopbackHost(textOf(one, 'address').replace(/:\d+$/, '')))
      yield unsafe(one, 'tls_disable', 'sends secrets over the network in plaintext', certificate)
  }
  for (const one of all.filter((each) => !plain.includes(each))) {
    const key = ['tls_cert_file', 'tls_key_file'].find((each) => textOf(one, each) === '')
    if (key !== undefined)
      yield broken(
        one,
        key,
        'is missing, so OpenBao would request a certificate from a public CA and Vault would not start',
        certificate,
      )
  }
  const forward = 'consistency_missing_header_forward'
  if (all[0] !== undefined && all.every((one) => flagOf(one, forward) === true))
    yield broken(
      all[0],
      forward,
      'is set on every listener, so the node cannot be unsealed',
      'set it only on a second listener',
    )
}

function* lifetimes(root: Block): Generator<Fault> {
  const secondsOf = (key: string) => parseDurationSeconds(textOf(root, key)) ?? 0
  const defaultTtl = secondsOf('default_lease_ttl')
  const maxTtl = secondsOf('max_lease_ttl') || 768 * 3600
  if (defaultTtl === 0 && maxTtl < 768 * 3600)
    yield broken(
      root,
      'default_lease_ttl',
      'is missing, and the node needs it to start with the configured max_lease_ttl',
      'set it to "1h"',
    )
  else if (defaultTtl === 0)
    yield unsafe(
      root,
      'default_lease_ttl',
      'is missing or not a valid duration, so tokens last 32 days',
      'set it to "1h"',
    )
  else if (defaultTtl > maxTtl) yield broken(root, 'default_lease_ttl', 'exceeds max_lease_ttl', 'set it to "1h"')
  if (maxTtl < MAX_HOURS * 3600)
    yield broken(
      root,
      'max_lease_ttl',
      'is missing or too short, so secret IDs expire early',
      `set it to "${MAX_HOURS}h"`,
    )
}

const LISTENER = ['listener', '*']
/** Unsafe settings, each as: block path, key, rejected value, and its effect. */
const UNSAFE_SETTINGS: readonly (readonly [readonly string[], string, boolean, string])[] = [
  [[], 'ui', true, "exposes the server's built-in web UI to everyone"],
  [[], 'raw_storage_endpoint', true, "allows raw storage access that bypasses the mounts' policies"],
  [[], 'unsafe_allow_api_audit_creation', true, 'lets an administrator write to any file on the machine'],
  [[...LISTENER, 'telemetry'], 'unauthenticated_metrics_access', true, 'exposes metrics without a token'],
  [[...LISTENER, 'profiling'], 'unauthenticated_pprof_access', true, 'exposes profiling data without a token'],
  [
    [...LISTENER, 'inflight_requests_logging'],
    'unauthenticated_in_flight_requests_access',
    true,
    'exposes in-flight requests without a token',
  ],
  [
    ['seal', 'transit'],
    'tls_skip_verify',
    true,
    "sends the root key to the transit server without verifying the server's identity",
  ],
]

/**
 * The settings that allow rekey and generate-root without a token. Vault ignores OpenBao's settings, and vice versa.
 */
const VAULT_UNAUTHENTICATED_SETTING = 'enable_unauthenticated_access'
const OPENBAO_UNAUTHENTICATED_SETTINGS = {
  disable_unauthed_rekey_endpoints: 'is false, so anyone can start or cancel a rekey',
  disable_unauthed_generate_root_endpoints:
    'is false, so a root token can be generated from key shares without logging in',
}

function* unsafeSettings(root: Block): Generator<Fault> {
  for (const [path, key, refused, text] of UNSAFE_SETTINGS)
    for (const block of blocks(root, ...path))
      if (flagOf(block, key) === refused) yield unsafe(block, key, text, 'remove this setting')
}

function* ofOpenBao(root: Block): Generator<Fault> {
  for (const block of blocks(root, ...LISTENER))
    for (const [key, text] of Object.entries(OPENBAO_UNAUTHENTICATED_SETTINGS))
      if (flagOf(block, key) === false) yield unsafe(block, key, text, 'remove this setting')
  if (textOf(root, VAULT_UNAUTHENTICATED_SETTING) !== '')
    yield broken(
      root,
      VAULT_UNAUTHENTICATED_SETTING,
      'is a setting of HashiCorp Vault, which OpenBao ignores',
      `remove this setting; OpenBao uses ${Object.keys(OPENBAO_UNAUTHENTICATED_SETTINGS).join(' and ')} in the listener`,
    )
  if (flagOf(root, 'disable_mlock') !== undefined)
    yield unsafe(
      root,
      'disable_mlock',
      'has no effect, because OpenBao does not lock memory',
      'remove this setting and disable swap; if the file is for HashiCorp Vault, pass --server vault',
    )
  if (blocks(root, 'audit').length === 0)
    yield unsafe(root, 'audit', 'is missing, so no requests are logged', 'add two audit devices')
  if (blocks(root, 'initialize').length > 0 && blocks(root, 'seal').length === 0)
    yield broken(
      root,
      'initialize',
      'requires a seal that supports auto-unseal',
      `remove this block, and run ${plenum('cluster init')}`,
    )
}

function* ofVault(root: Block): Generator<Fault> {
  if (textOf(root, VAULT_UNAUTHENTICATED_SETTING) !== '')
    yield unsafe(
      root,
      VAULT_UNAUTHENTICATED_SETTING,
      'allows access to endpoints without a token',
      'remove this setting',
    )
  for (const block of blocks(root, ...LISTENER))
    for (const key of Object.keys(OPENBAO_UNAUTHENTICATED_SETTINGS).filter((one) => textOf(block, one) !== ''))
      yield broken(
        block,
        key,
        'is a setting of OpenBao, which HashiCorp Vault ignores',
        `remove this setting; in Vault 2, the top-level ${VAULT_UNAUTHENTICATED_SETTING} setting controls whether this endpoint requires a token`,
      )
  if (flagOf(root, 'disable_mlock') === undefined)
    yield broken(
      root,
      'disable_mlock',
      'is missing, but Vault requires it with raft storage',
      'set it to true, and disable swap',
    )
  const foreign = [
    [[], 'audit'],
    [[], 'initialize'],
    [['seal'], 'static'],
    [LISTENER, 'tls_auto_reload'],
  ] as const
  for (const [path, key] of foreign)
    for (const block of blocks(root, ...path))
      if (textOf(block, key) !== '') yield broken(block, key, 'is supported only by OpenBao', 'remove this setting')
}
