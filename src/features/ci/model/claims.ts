/**
 * Explains why Vault rejected a job's token. Vault's own error mentions only one claim, without the expected or actual
 * value. Pure.
 */
import { parseRecord } from '../../../base/json/record.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'

/**
 * Returns one line for each bound claim that the token does not match. The lines never reveal the token's other claims
 * or its signature.
 */
export function claimMismatches(
  token: Sensitive<string>,
  bound: ReadonlyMap<string, readonly string[]>,
  refusal: string,
): string[] {
  const claims = parseRecord(Buffer.from(token.reveal().split('.')[1] ?? '', 'base64url').toString())
  if (claims === undefined) return []
  const refused = /claim "([^"]+)"/.exec(refusal)?.[1]
  return [...new Set([...bound.keys(), ...(refused === undefined ? [] : [refused])])].flatMap((claim) => {
    const found = valueOf(claims, claim)
    const has = `the token's ${claim} claim is ${found === undefined ? 'missing' : JSON.stringify(found)}`
    const wanted = bound.get(claim)
    const values = [found].flat().flatMap((one) => (typeof one === 'string' ? one : (JSON.stringify(one) ?? [])))
    if (wanted === undefined || values.some((one) => wanted.includes(one)))
      return claim === refused ? `${has}: plenum.yaml allows this, but the role in Vault does not` : []
    const isCase = values.some((one) => wanted.some((other) => other.toLowerCase() === one.toLowerCase()))
    const expected = wanted.map((one) => JSON.stringify(one)).join(' or ')
    return `${has}, expected ${expected}${isCase ? ' (only the letter case differs)' : ''}`
  })
}

/** Looks up a claim. Like Vault, it treats a name that starts with `/` as a JSON pointer. */
function valueOf(claims: object, claim: string): unknown {
  const keys = claim.startsWith('/')
    ? claim
        .split('/')
        .slice(1)
        .map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
    : [claim]
  return keys.reduce<unknown>((node, key) => new Map(Object.entries(node ?? {})).get(key), claims)
}
