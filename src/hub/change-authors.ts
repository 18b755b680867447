/**
 * Names who made a change, for commands and the web UI alike. Pure.
 *
 * Invariant: a change record never overrides a name that Vault itself has recorded.
 */
import type { Author, ChangeRecord } from './change-records.ts'

export interface Attribution {
  /** `role NAME`, a person, or the display name of a token. */
  readonly by: string | null
  /** `server`: Vault recorded `by`. `reported`: it comes from the change record, which Vault does not check. */
  readonly source: 'server' | 'reported' | null
}

/** `recorded` is the name that Vault has: a token's display name, or `role NAME`. */
export function attribute(recorded: string | undefined, { role, person, token }: Author = {}): Attribution {
  // Every AppRole role has the same display name, and `plenum up` acts for the operator with the root token.
  const mayBeRole = recorded === undefined || recorded === 'root' || /^(?:\S+-)?approle$/.test(recorded)
  if (role !== undefined && mayBeRole) return { by: `role ${role}`, source: 'reported' }
  if (recorded !== undefined) return { by: recorded, source: 'server' }
  const by = person ?? token
  return by === undefined ? { by: null, source: null } : { by, source: 'reported' }
}

/** `role operator (ada@laptop)`, `role ci (ada, run 42)`, `grace`. `prefix` is what the hub's names begin with. */
export function describeAuthor(prefix: string, by: string | null, record: Author | null | undefined): string {
  const { role, actor, run, user, machine } = record ?? {}
  const short = (name: string): string => (name.startsWith(prefix) ? name.slice(prefix.length) : name)
  const isRole = by?.startsWith('role ') === true
  const name = by === 'root' ? 'root token' : isRole ? `role ${short(by.slice('role '.length))}` : short(by ?? '')
  const details = [
    role !== undefined && !isRole && `role ${short(role)}`,
    actor,
    run !== undefined && `run ${run}`,
    [user, machine].filter(Boolean).join('@'),
  ].filter(Boolean)
  return details.length === 0 ? name : `${name || 'unknown'} (${details.join(', ')})`
}

/** `set`, `web UI`, `apply in GitLab CI`. */
export function describeVia({ via = 'unknown', pipeline }: Author): string {
  if (via === 'ui') return 'web UI'
  return pipeline === undefined ? via : `${via} in ${pipeline}`
}

/** Empty if the names are not known. `most` limits how many are spelled out. */
export function describeFields(
  { fields, moreFields = 0 }: ChangeRecord,
  most: number = Number.POSITIVE_INFINITY,
): string {
  if (fields === undefined) return ''
  const named = fields.slice(0, most)
  const more = moreFields + fields.length - named.length
  return [...named, ...(more > 0 ? [`+${more} more`] : [])].join(', ') || 'none'
}
