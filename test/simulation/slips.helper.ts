/** A fixed sequence that fails without the environment check, the lease or the recovery of deleted values. */
export const SLIPS: readonly (readonly [kind: string, variant: number])[] = [
  ['stray VAULT_ADDR', 0], // `apply` from a fresh checkout, through `localhost`
  ['staging without prefix', 3], // `set`
  ['staging', 3], // `revoke`
  ['older branch', 1], // an older commit lacks the password
  ['older branch', 2], // a revert removes the entry
  ['run', 0], // an older commit lacks the password
  ['ci apply', 2], // an outdated job
  ['at once', 9], // `set` during a `set`
  ['at once', 55], // `set` during a `rename`
  ['at once', 4], // `set` while the entry moves to the other team
  ['share', 2], // stops sharing the entry
  ['at once', 4],
  ['at once', 11], // `revoke` during a `revoke`
]
