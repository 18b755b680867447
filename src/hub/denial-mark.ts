/**
 * Detects whether `plenum revoke` has added deny rules to a policy. This code is separate from `denials.ts` so that the
 * web UI can use it: `denials.ts` imports zod, which the web UI cannot bundle.
 */
export const REVOCATION_HEAD = '# revoked by plenum: '

export function hasDenial(policy: string | undefined): boolean {
  return policy?.includes(`\n${REVOCATION_HEAD}`) === true
}
