/** Inspects a raft snapshot through its storage keys, which are plaintext although the values are encrypted. */
import type { Engine } from '../../../vault/index.ts'

const UUID = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`

const OMITTED_KEYS = [
  // Omit audit devices: they would write to the production logs, or block every request if they could not write.
  /^core\/(?:local-)?audit(?:\/|$)/,
  // Omit the leader's address and lock. Otherwise the temporary server could connect to the leader of the cluster that
  // was backed up.
  /^core\/(?:leader\/|lock$)/,
  // Omit secret leases, or the temporary server would revoke real credentials in external systems. Token leases are
  // kept so that the tokens stay valid.
  /^sys\/expire\/id\/(?!auth\/)/,
  // Omit the configuration of auth methods, which may point to an external provider. Keep their roles and users.
  /^auth\/[^/]+\/(?!(?:role|role_id|secret_id|secret_id_local|accessor|accessor_local|user)\/|salt$)/,
]

/** Storage keys that identify a harmless engine: KV version 2, the identity store or a cubbyhole. */
const PASSIVE_KEY = new RegExp(
  `^(?:${UUID}/(?:upgrading|policy/metadata)$|packer/|oidc_provider/|oidc_tokens/|[A-Za-z\\d]{24,}(?:\\.\\w+)?/)`,
)
const PASSIVE_TYPES: ReadonlySet<string> = new Set(['kv', 'generic', 'cubbyhole', 'identity', 'transit', 'totp'])

/**
 * Returns true if a storage key must be removed from the snapshot before a temporary server restores it. The hub's
 * mount stays readable without these keys.
 */
export function isLeftOut(key: string): boolean {
  const inNamespace = withoutNamespace(key)
  return OMITTED_KEYS.some((pattern) => pattern.test(inNamespace))
}

/** Detects which server took the snapshot. OpenBao renames `core/master` and stores each mount under a separate key. */
export function serverOfSnapshot(keys: readonly string[]): 'vault' | 'openbao' {
  return keys.some((key) => key === 'core/root-key' || key.startsWith('core/mounts/')) ? 'openbao' : 'vault'
}

/**
 * Describes each part of a snapshot that may change other systems. An engine is skipped only if its type or its storage
 * keys show that it is harmless.
 *
 * `engines` lists the running Vault's engines by UUID. A mount never changes its type, so the same UUID has the same
 * type in the snapshot.
 */
export function activeParts(keys: readonly string[], engines: ReadonlyMap<string, Engine>): string[] {
  const isPassive = new Map<string, boolean>()
  let hasPlugins = false
  for (const key of keys.map(withoutNamespace)) {
    hasPlugins ||= key.startsWith('core/plugin-catalog/')
    const [, uuid, rest = ''] = /^logical\/([^/]+)\/(.*)/s.exec(key) ?? []
    if (uuid !== undefined && isPassive.get(uuid) !== true) isPassive.set(uuid, PASSIVE_KEY.test(rest))
  }
  const named: string[] = []
  let unknown = 0
  for (const [uuid, byKeys] of isPassive) {
    const engine = engines.get(uuid)
    if (engine === undefined) unknown += byKeys ? 0 : 1
    else if (!PASSIVE_TYPES.has(engine.type)) named.push(`the ${engine.type} engine at ${engine.path}`)
  }
  return [
    ...named.sort(),
    ...(unknown === 0 ? [] : [`${unknown} secrets ${unknown === 1 ? 'engine' : 'engines'} of unknown type`]),
    ...(hasPlugins ? ['external plugins'] : []),
  ]
}

/**
 * Returns the paths that issued the snapshot's secret leases. They reveal where an engine is mounted even when no Vault
 * is running.
 */
export function leasedPaths(keys: readonly string[]): string[] {
  const paths = keys.flatMap(
    (key) => /^sys\/expire\/id\/(?!auth\/|sys\/)(.+)\/[^/]+$/s.exec(withoutNamespace(key))?.[1] ?? [],
  )
  return [...new Set(paths)].sort()
}

function withoutNamespace(key: string): string {
  return key.replace(/^(?:namespaces\/[^/]+\/)+/, '')
}
