/** Hints about an entry in Vault that its reader does not get. */
import { EXTERNAL_HINT } from '../../hub/index.ts'

/** For a 404. When a reference leads nowhere or a question was not answered, `plenum apply` says so itself. */
export function missingHint(external: boolean): string {
  return external
    ? EXTERNAL_HINT
    : 'the entry is declared but missing from Vault: run `plenum apply` to write it, or to see why it cannot be written'
}

/**
 * For a 403: the policy lost a rule, or the role lost its policy. What has no mark of Plenum is overwritten only with
 * `--overwrite`.
 */
export function deniedHint(role: string): string {
  return `policy or role ${role} does not match plenum.yaml: run \`plenum apply\` to fix it (add --overwrite to undo changes made outside Plenum); a revocation stays in effect until it is lifted`
}
