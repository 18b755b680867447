/** Hints about an entry in Vault that its reader does not get. */
import { EXTERNAL_HINT } from '../../hub/index.ts'

/** For a 404. When a reference leads nowhere or a question was not answered, `plenum apply` says so itself. */
export function missingHint(external: boolean): string {
  return external
    ? EXTERNAL_HINT
    : 'it is declared and not in Vault: `plenum apply` writes it, or says what is in the way'
}

/**
 * For a 403: the policy lost a rule, or the role lost its policy. What has no mark of Plenum is overwritten only with
 * `--overwrite`.
 */
export function deniedHint(role: string): string {
  return `policy or role ${role} is not as declared: \`plenum apply\` corrects it, with --overwrite also what somebody else changed; a revocation stays until it is lifted`
}
