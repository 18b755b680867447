/** Determines which requests include the namespace header. */

/**
 * The `sys/` paths that work only in the root namespace, according to the Vault Enterprise docs. Subpaths are included.
 * OpenBao restricts most of these paths in the same way.
 */
const ROOT_ONLY: readonly string[] = `
  audit audit-hash config/auditing config/cors config/group-policy-application config/reload config/state config/ui
  decode-token experiments generate-recovery-token generate-root health host-info in-flight-req init
  internal/counters/activity internal/counters/config internal/inspect/router key-status loggers managed-keys metrics
  mfa/method monitor pprof quotas/config quotas/lease-count quotas/rate-limit raw rekey rekey-recovery-key
  replication/merkle-check replication/recover replication/reindex replication/status rotate seal sealwrap/rewrap
  step-down storage unseal`
  .trim()
  .split(/\s+/)
  .map((path) => `sys/${path}/`)

/** Returns the namespace header for a request, if it needs one. `path` is relative to `/v1/`. */
export function namespaceHeader(namespace: string | undefined, path: string): Readonly<Record<string, string>> {
  if (namespace === undefined || ROOT_ONLY.some((root) => `${path}/`.startsWith(root))) return {}
  return { 'x-vault-namespace': namespace }
}
