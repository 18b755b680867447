/** The default and maximum token TTLs, in seconds. Pure. */
export interface LeaseTtl {
  readonly default: number
  readonly max: number
}

/** Vault's own defaults: 768 h each. */
export const SYSTEM_LEASE_TTL: LeaseTtl = { default: 2_764_800, max: 2_764_800 }

/**
 * Returns a mount's effective default TTL and maximum TTL. A value of 0 inherits the server-wide setting. The default
 * TTL never exceeds the maximum TTL.
 */
export function effectiveLeaseTtl(tuned: LeaseTtl, system: LeaseTtl = SYSTEM_LEASE_TTL): LeaseTtl {
  const max = tuned.max === 0 ? system.max : tuned.max
  return { default: Math.min(tuned.default === 0 ? system.default : tuned.default, max), max }
}

/**
 * Returns the server-wide TTLs, filling in those that the configuration omits. The default TTL never exceeds the
 * maximum TTL.
 */
export function systemLeaseTtl(configured: {
  readonly default?: number | undefined
  readonly max?: number | undefined
}): LeaseTtl {
  const max = configured.max ?? Math.max(SYSTEM_LEASE_TTL.max, configured.default ?? 0)
  return { max, default: Math.min(configured.default ?? SYSTEM_LEASE_TTL.default, max) }
}
