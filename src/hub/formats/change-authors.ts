/**
 * Identifies and describes the author of a change. Pure.
 *
 * Invariant: an author recorded by Vault always takes precedence over the author that the client reported in the
 * entry's metadata.
 */
import type { Author, ChangeRecord } from './change-records.ts'

export interface Attribution {
  /** `role NAME`, a person, or the display name of a token. */
  readonly by: string | null
  /**
   * Where the name in `by` comes from. `server` means that Vault recorded it. `reported` means that the client wrote it
   * to the entry's metadata, so it is unverified.
   */
  readonly source: 'server' | 'reported' | null
}

/**
 * Determines the author of a change. `recorded` is the name that Vault recorded: a token's display name or `role NAME`.
 */
export function attribute(recorded: string | undefined, { role, person, token }: Author = {}): Attribution {
  // Vault does not always record which role made a change. All AppRole roles share one display name, and `plenum up`
  // acts for the operator with the root token. In these cases, use the role that the client reported.
  const mayBeRole = recorded === undefined || recorded === 'root' || /^(?:\S+-)?approle$/.test(recorded)
  if (role !== undefined && mayBeRole) return { by: `role ${role}`, source: 'reported' }
  if (recorded !== undefined) return { by: recorded, source: 'server' }
  const by = person ?? token
  return by === undefined ? { by: null, source: null } : { by, source: 'reported' }
}

/**
 * Formats an author, for example `role operator (ada@laptop)`, `role ci (ada, run 42)` or `grace`. The hub's name
 * prefix, `prefix`, is stripped.
 */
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

/** Describes how a change was made, for example `set`, `web UI` or `apply in GitLab CI`. */
export function describeVia({ via = 'unknown', pipeline }: Author): string {
  if (via === 'ui') return 'web UI'
  return pipeline === undefined ? via : `${via} in ${pipeline}`
}

/** Lists the changed fields, up to `maxNames` of them. Returns an empty string if they are unknown. */
export function describeFields(
  { fields, moreFields = 0 }: ChangeRecord,
  maxNames: number = Number.POSITIVE_INFINITY,
): string {
  if (fields === undefined) return ''
  const named = fields.slice(0, maxNames)
  const more = moreFields + fields.length - named.length
  return [...named, ...(more > 0 ? [`+${more} more`] : [])].join(', ') || 'none'
}
