/**
 * Recognises a policy that contains a revocation. Kept separate from `denials.ts` because the web UI cannot bundle zod.
 */
export const REVOCATION_HEAD = '# revoked by plenum: '

export function hasDenial(policy: string | undefined): boolean {
  return policy?.includes(`\n${REVOCATION_HEAD}`) === true
}
