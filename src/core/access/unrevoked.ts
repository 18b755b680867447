/** Computes what policies allow without the deny rules of revocations. Pure. */
import { withoutDenials } from '../../hub/index.ts'
import { compileAcl } from '../../server/policy/acl.ts'
import { parsePolicy } from '../../server/policy/parse.ts'
import { formatPattern } from '../../server/policy/pattern.ts'

export interface PolicyPermissions {
  /** The paths of all rules, except templated ones. */
  readonly patterns: readonly string[]
  may(capability: 'read' | 'update', path: string): boolean
}

/** Returns the permissions that a token with these policies would have if nothing were revoked. */
export function permissionsIn(texts: readonly string[]): PolicyPermissions {
  const policies = texts.map((text, index) => parsePolicy(`policy-${index}`, withoutDenials(text)))
  const acl = compileAcl(policies, undefined, 0)
  return {
    patterns: policies.flatMap(({ rules }) =>
      rules.flatMap(({ path }) => (path.kind === 'template' ? [] : formatPattern(path))),
    ),
    may: (capability, path) => acl.capabilitiesOn(path).has(capability),
  }
}
