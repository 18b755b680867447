/**
 * What is wrong with the configuration of one node. The server accepts most of it without a word.
 *
 * Invariant: a fault names keys and never their values, for a seal's key or token may stand in the file.
 */
import type { FindingCode } from '../../../base/findings/index.ts'
import type { Position } from '../../../server/hcl/index.ts'
import { isLoopbackHost } from '../../../base/text/index.ts'
import { type Block, blocks, flagOf, placeOf, textOf } from '../../../core/cluster/block.ts'
import type { ClusterDescription } from '../../../core/cluster/description.ts'
import { MAX_HOURS } from '../../../core/cluster/server-config.ts'
import { parseDurationSeconds } from '../../../base/text/duration.ts'

export interface Fault {
  readonly code: FindingCode
  readonly at: Position
  readonly text: string
  readonly hint: string
}

type Server = ClusterDescription['server']

type Refusal = (block: Block, key: string, text: string, hint: string) => Fault

const faultOf =
  (code: FindingCode): Refusal =>
  (block, key, text, hint) => ({
    code,
    at: placeOf(block, key),
    text: `${key} ${text}`,
    hint,
  })
export const broken: Refusal = faultOf('cluster-config-broken')
const unsafe = faultOf('cluster-config-unsafe')

export function faultsOfNode(root: Block, server: Server): Fault[] {
  return [storage, addresses, listeners, lifetimes, openings, server === 'vault' ? ofVault : ofOpenBao].flatMap(
    (rule) => [...rule(root)],
  )
}

function* storage(root: Block): Generator<Fault> {
  const [raft] = blocks(root, 'storage', 'raft')
  if (raft === undefined) {
    yield broken(root, 'storage', 'is not raft', 'write storage "raft": members and snapshots need it')
    return
  }
  if (textOf(raft, 'path') === '') yield broken(raft, 'path', 'is missing', 'name the folder of the data')
  if (textOf(raft, 'node_id') === '')
    yield broken(raft, 'node_id', 'is missing or misspelled: the node takes a random name', 'give it its name')
  for (const block of [root, raft].filter((one) => flagOf(one, 'disable_clustering') === true))
    yield broken(block, 'disable_clustering', 'keeps a raft node from starting', 'remove it')
}

function* addresses(root: Block): Generator<Fault> {
  for (const key of ['api_addr', 'cluster_addr']) {
    const hint = 'write https://HOST:PORT, as the other nodes reach this one'
    if (textOf(root, key) === '') yield broken(root, key, 'is missing: the node does not start', hint)
    else if (!textOf(root, key).startsWith('https://')) yield broken(root, key, 'is not https', hint)
  }
}

function* listeners(root: Block): Generator<Fault> {
  const all = blocks(root, 'listener', 'tcp')
  const certificate = 'give the listener tls_cert_file and tls_key_file'
  if (all.length === 0) yield broken(root, 'listener', 'of type tcp is missing', 'add one')
  const plain = all.filter((one) => flagOf(one, 'tls_disable') === true)
  for (const one of plain) {
    if (plain.length === all.length)
      yield broken(one, 'tls_disable', 'leaves nothing that answers a redirect to https', certificate)
    else if (!isLoopbackHost(textOf(one, 'address').replace(/:\d+$/, '')))
      yield unsafe(one, 'tls_disable', 'sends secrets over the network in clear', certificate)
  }
  for (const one of all.filter((each) => !plain.includes(each))) {
    const key = ['tls_cert_file', 'tls_key_file'].find((each) => textOf(one, each) === '')
    if (key !== undefined)
      yield broken(one, key, 'is missing: OpenBao would ask a public CA, and Vault does not start', certificate)
  }
  const forward = 'consistency_missing_header_forward'
  if (all[0] !== undefined && all.every((one) => flagOf(one, forward) === true))
    yield broken(all[0], forward, 'is on every listener: nobody can unseal the node', 'keep it to a second listener')
}

function* lifetimes(root: Block): Generator<Fault> {
  const secondsOf = (key: string) => parseDurationSeconds(textOf(root, key)) ?? 0
  const usual = secondsOf('default_lease_ttl')
  const longest = secondsOf('max_lease_ttl') || 768 * 3600
  if (usual === 0 && longest < 768 * 3600)
    yield broken(root, 'default_lease_ttl', 'is missing: the node does not start with this maximum', 'write "1h"')
  else if (usual === 0)
    yield unsafe(root, 'default_lease_ttl', 'is missing or no duration: tokens live 32 days', 'write "1h"')
  else if (usual > longest) yield broken(root, 'default_lease_ttl', 'is above the maximum', 'write "1h"')
  if (longest < MAX_HOURS * 3600)
    yield broken(root, 'max_lease_ttl', 'is missing or too short: secret_ids end early', `write "${MAX_HOURS}h"`)
}

const LISTENER = ['listener', '*']
/** The block, the key, the value that is refused, and what it does. */
const OPENINGS: readonly (readonly [readonly string[], string, boolean, string])[] = [
  [[], 'ui', true, "serves the server's own page to everybody"],
  [[], 'raw_storage_endpoint', true, 'opens the store past the policies of its mounts'],
  [[], 'unsafe_allow_api_audit_creation', true, 'lets an administrator write any file of the machine'],
  [[...LISTENER, 'telemetry'], 'unauthenticated_metrics_access', true, 'shows metrics without a token'],
  [[...LISTENER, 'profiling'], 'unauthenticated_pprof_access', true, 'shows profiles without a token'],
  [
    [...LISTENER, 'inflight_requests_logging'],
    'unauthenticated_in_flight_requests_access',
    true,
    'shows requests without a token',
  ],
  [['seal', 'transit'], 'tls_skip_verify', true, 'sends the root key to whoever answers'],
]

/** Each server has its own way to serve rekey and generate-root without a token, and ignores the other's. */
const VAULT_OPENING = 'enable_unauthenticated_access'
const OPENBAO_OPENINGS = {
  disable_unauthed_rekey_endpoints: 'is false: anybody can begin or cancel a rekey',
  disable_unauthed_generate_root_endpoints: 'is false: shares alone make a root token',
}

function* openings(root: Block): Generator<Fault> {
  for (const [path, key, refused, text] of OPENINGS)
    for (const block of blocks(root, ...path))
      if (flagOf(block, key) === refused) yield unsafe(block, key, text, 'remove it')
}

function* ofOpenBao(root: Block): Generator<Fault> {
  for (const block of blocks(root, ...LISTENER))
    for (const [key, text] of Object.entries(OPENBAO_OPENINGS))
      if (flagOf(block, key) === false) yield unsafe(block, key, text, 'remove it')
  if (textOf(root, VAULT_OPENING) !== '')
    yield broken(
      root,
      VAULT_OPENING,
      'is a setting of HashiCorp Vault, which OpenBao ignores',
      `remove it; OpenBao has ${Object.keys(OPENBAO_OPENINGS).join(' and ')} in the listener`,
    )
  if (flagOf(root, 'disable_mlock') !== undefined)
    yield unsafe(
      root,
      'disable_mlock',
      'does nothing: OpenBao locks no memory',
      'remove it and switch swap off; for HashiCorp Vault add --server vault',
    )
  if (blocks(root, 'audit').length === 0)
    yield unsafe(root, 'audit', 'is missing: nothing is recorded', 'add two devices')
  if (blocks(root, 'initialize').length > 0 && blocks(root, 'seal').length === 0)
    yield broken(root, 'initialize', 'needs a seal that opens by itself', 'remove it, and run `plenum cluster init`')
}

function* ofVault(root: Block): Generator<Fault> {
  if (textOf(root, VAULT_OPENING) !== '')
    yield unsafe(root, VAULT_OPENING, 'opens endpoints without a token', 'remove it')
  for (const block of blocks(root, ...LISTENER))
    for (const key of Object.keys(OPENBAO_OPENINGS).filter((one) => textOf(block, one) !== ''))
      yield broken(
        block,
        key,
        'is a setting of OpenBao, which HashiCorp Vault ignores',
        `remove it; Vault 2 requires a token unless ${VAULT_OPENING} at the top level lists the endpoint`,
      )
  if (flagOf(root, 'disable_mlock') === undefined)
    yield broken(root, 'disable_mlock', 'is missing: Vault needs it with raft', 'write true, and switch swap off')
  const foreign = [
    [[], 'audit'],
    [[], 'initialize'],
    [['seal'], 'static'],
    [LISTENER, 'tls_auto_reload'],
  ] as const
  for (const [path, key] of foreign)
    for (const block of blocks(root, ...path))
      if (textOf(block, key) !== '') yield broken(block, key, 'exists in OpenBao alone', 'remove it')
}
