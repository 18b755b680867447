/** Hints for when Airflow or a service cannot read an entry from Vault. */
import { defaultExternalHint } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** For a local Vault that lacks several values. */
export const fillHint = (): string =>
  `run ${plenum('up')}, adding --from PATH if an env file or another checkout has the values`

/**
 * Returns the hint for a 404. The hint does not list causes such as a broken reference or an unanswered prompt, because
 * `plenum apply` reports those.
 */
export function missingHint(external: boolean): string {
  return external
    ? defaultExternalHint()
    : `the entry is declared but missing from Vault: run ${plenum('apply')} to write it, or to see why it cannot be written`
}

/**
 * Returns the hint for a 403. Either a rule was removed from the policy, or the policy was removed from the role. If
 * that change was made outside Plenum, `plenum apply` needs `--overwrite` to undo it.
 */
export function deniedHint(role: string): string {
  return `role ${role} or its policy does not match plenum.yaml: run ${plenum('apply')} to fix it (add --overwrite to undo changes made outside Plenum). Access that was revoked stays revoked: ${plenum('revoke')} lists it`
}
