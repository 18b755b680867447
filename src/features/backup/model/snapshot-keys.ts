/** What the storage keys of a raft snapshot tell. The values are encrypted, but the keys are plaintext. */
import type { Engine } from '../../../vault/index.ts'

const UUID = String.raw`[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}`

const LEFT_OUT = [
  // Audit devices would write to the logs of production, or refuse every request because they cannot.
  /^core\/(?:local-)?audit(?:\/|$)/,
  // A standby would connect to the leader of the snapshot's time.
  /^core\/(?:leader\/|lock$)/,
  // Leases of secrets would be revoked at their providers. Those of tokens keep the tokens valid.
  /^sys\/expire\/id\/(?!auth\/)/,
  // Auth methods keep their roles and users, and lose the configuration that names a provider.
  /^auth\/[^/]+\/(?!(?:role|role_id|secret_id|secret_id_local|accessor|accessor_local|user)\/|salt$)/,
]

/** Keys that only KV version 2, the identity store or a cubbyhole writes. */
const PASSIVE_KEY = new RegExp(
  `^(?:${UUID}/(?:upgrading|policy/metadata)$|packer/|oidc_provider/|oidc_tokens/|[A-Za-z\\d]{24,}(?:\\.\\w+)?/)`,
)
const PASSIVE_TYPES: ReadonlySet<string> = new Set(['kv', 'generic', 'cubbyhole', 'identity', 'transit', 'totp'])

/** Whether a scratch server must not get this key. No read of the hub's mount depends on it. */
export function isLeftOut(key: string): boolean {
  const inNamespace = withoutNamespace(key)
  return LEFT_OUT.some((pattern) => pattern.test(inNamespace))
}

/** OpenBao renames `core/master`, and stores each mount under a key of its own. */
export function serverOfSnapshot(keys: readonly string[]): 'vault' | 'openbao' {
  return keys.some((key) => key === 'core/root-key' || key.startsWith('core/mounts/')) ? 'openbao' : 'vault'
}

/**
 * Describes each part of a snapshot that may act on other systems. `engines` are those of the running Vault, by UUID: a
 * mount never changes its type. An engine counts unless its type or its keys show it to be passive.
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

/** The paths that have issued the snapshot's leases of secrets. They show an engine's mount without a running Vault. */
export function leasedPaths(keys: readonly string[]): string[] {
  const paths = keys.flatMap(
    (key) => /^sys\/expire\/id\/(?!auth\/|sys\/)(.+)\/[^/]+$/s.exec(withoutNamespace(key))?.[1] ?? [],
  )
  return [...new Set(paths)].sort()
}

function withoutNamespace(key: string): string {
  return key.replace(/^(?:namespaces\/[^/]+\/)+/, '')
}
