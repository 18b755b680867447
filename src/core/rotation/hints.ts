/** Says how to fix a rotated entry. Pure. */
import type { RotationRule } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export function expiringFix(name: string): string {
  return `extend or remove the password expiry in the database, then run ${plenum(`rotate --check ${name}`)}`
}

/**
 * Returns the hint for an entry whose current value was rejected by its database or service. For a database, the hint
 * suggests rotating only if the rule has an `admin`. Without one, the rotation would have to log in with the rejected
 * password.
 */
export function staleFix(name: string, { by, admin }: Pick<RotationRule, 'by' | 'admin'>): string {
  const store = `store the working value with ${plenum(`set ${name}`)} or ${plenum(`restore ${name} VERSION`)}`
  const check = `run ${plenum(`rotate --check ${name}`)}`
  if (by === 'snowflake' && admin === undefined)
    return `${store}, or have an administrator register a key and store that. Then ${check}`
  if (by !== 'postgres' && by !== 'mysql') return `run ${plenum(`rotate ${name}`)}, or ${store}, then ${check}`
  const fix =
    admin === undefined
      ? `${store}. If no one knows the password, set a new one in the database and store it in Vault`
      : `run ${plenum(`rotate ${name}`)}, or ${store}`
  const block = by === 'postgres' ? 'extend VALID UNTIL if it has passed' : 'unlock the account if it is locked'
  return `${block}, then ${fix}. Finally, ${check}`
}

export function untestedFix(name: string, { by }: Pick<RotationRule, 'by'>): string {
  return by === 'hand'
    ? `check that the value works, then run ${plenum(`rotate --check ${name} --tested`)}`
    : `run ${plenum(`rotate --check ${name}`)}`
}

export function orphanFix(name: string): string {
  return `the rotation rule was removed: declare it again and run ${plenum(`rotate ${name}`)}, or revoke the old value yourself and run ${plenum(`rotate ${name} --abandon`)}`
}

export function retireFix(name: string): string {
  return `to retire the old value now, even if it is in use, run ${plenum(`rotate ${name} --after 0s`)}`
}
