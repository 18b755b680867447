/**
 * Recognises a policy to which Plenum added rules that revoke access. Kept separate from `denials.ts`, which imports
 * zod, because the web UI cannot bundle zod.
 */
export const REVOCATION_HEAD = '# revoked by plenum: '

export function hasDenial(policy: string | undefined): boolean {
  return policy?.includes(`\n${REVOCATION_HEAD}`) === true
}
