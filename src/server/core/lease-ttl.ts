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
export function effectiveLeaseTtl(tuned: LeaseTtl): LeaseTtl {
  const max = tuned.max === 0 ? SYSTEM_LEASE_TTL.max : tuned.max
  return { default: Math.min(tuned.default === 0 ? SYSTEM_LEASE_TTL.default : tuned.default, max), max }
}
