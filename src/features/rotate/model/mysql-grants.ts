/**
 * Compares the output of SHOW GRANTS for two accounts. Pure. The result never includes any part of an `IDENTIFIED`
 * clause.
 */

interface Grant {
  readonly what: string
  /** The grant's target: `*.*`, `` `db`.* `` or a single object. Empty for a role. */
  readonly on: string
}

export function missingGrants(current: readonly string[], next: readonly string[]): string[] {
  const [needed, held] = [current.flatMap(grantsIn), next.flatMap(grantsIn)]
  const [ownRevokes, revokes] = [current.flatMap(revokesIn), next.flatMap(revokesIn)]
  const isHeld = (grant: Grant): boolean =>
    held.some((one) => covers(one, grant) && !(one.on === '*.*' && revokes.some((revoke) => covers(revoke, grant))))
  const revoked = revokes.filter(
    (revoke) => needed.some((one) => covers(one, revoke)) && !ownRevokes.some((one) => covers(one, revoke)),
  )
  const missing = [...needed, ...revoked].filter((grant) => !isHeld(grant))
  return [...new Set(missing.map(({ what, on }) => (on === '' ? what : `${what} on ${on}`)))]
}

/** Parses a REVOKE line. With `partial_revokes`, MySQL can revoke a global privilege for a single database. */
function revokesIn(line: string): Grant[] {
  const [, list, on = ''] = /^REVOKE (.+?) ON (.+?) FROM [`']/.exec(line) ?? []
  return list?.split(/, ?/).map((what) => ({ what, on })) ?? []
}

function grantsIn(line: string): Grant[] {
  const [, defaultRole] = /^SET DEFAULT ROLE (.+?) FOR [`']/.exec(line) ?? []
  if (defaultRole !== undefined) return [{ what: `the default role ${defaultRole}`, on: '' }]
  const [, list = '', on = ''] = /^GRANT (.+?)(?: ON (.+?))? TO [`']/.exec(line) ?? []
  // Do not split on commas inside parentheses, which separate column names.
  const names = list.split(/, ?(?![^(]*\))/).filter((name) => name !== '' && name !== 'USAGE')
  return names.map((name) => ({ what: on === '' ? `the role ${name}` : name, on }))
}

function covers(held: Grant, needed: Grant): boolean {
  if (needed.on === '' || held.on === '') return held.on === needed.on && held.what === needed.what
  const object = needed.on.replace(/^(?:FUNCTION|PROCEDURE) /, '')
  const isWithin =
    held.on === needed.on || held.on === '*.*' || (held.on.endsWith('.*') && object.startsWith(held.on.slice(0, -1)))
  return isWithin && ['ALL PRIVILEGES', needed.what, needed.what.replace(/ \(.*/, '')].includes(held.what)
}
