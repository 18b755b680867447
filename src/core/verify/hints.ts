/** Hints for an entry that its client cannot read from Vault. */
import { EXTERNAL_HINT } from '../../hub/index.ts'

/** Returns the hint for a 404. `plenum apply` itself reports broken references and unanswered prompts. */
export function missingHint(external: boolean): string {
  return external
    ? EXTERNAL_HINT
    : 'the entry is declared but missing from Vault: run `plenum apply` to write it, or to see why it cannot be written'
}

/**
 * Returns the hint for a 403, which means that the policy lost a rule or the role lost its policy. If Plenum no longer
 * recognises the policy or role as one that it wrote, `plenum apply` needs `--overwrite` to replace it.
 */
export function deniedHint(role: string): string {
  return `role ${role} or its policy does not match plenum.yaml: run \`plenum apply\` to fix it (add --overwrite to undo changes made outside Plenum); this does not restore access that was revoked`
}
