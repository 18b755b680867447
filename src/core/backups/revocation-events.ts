/**
 * The events in the revocation log, which record what was revoked, removed or retired. They contain names and
 * accessors, never secret values.
 *
 * Invariant: no event grants access or cancels another event. At worst, someone who edits a log can hide an event, or
 * cause more access to be revoked after a restore. Timestamps are only for display. Pure.
 */
import { visible } from '../../base/sensitive/index.ts'

export type Revocation =
  /**
   * `name` is an argument of `plenum revoke`, such as `project:trading`, `role:ci`, `person:analyst` or
   * `connection:broker`.
   */
  | { readonly kind: 'revoked'; readonly name: string }
  | { readonly kind: 'removed-person'; readonly name: string }
  | { readonly kind: 'removed-group'; readonly name: string; readonly mount: string }
  /** `name` has the form `kind:id`. */
  | { readonly kind: 'removed-entry'; readonly name: string }
  /** The entry was renamed from `name` to `to`, so older backups contain it under `name`. */
  | { readonly kind: 'renamed-entry'; readonly name: string; readonly to: string }
  /** `name` is the role's name in Vault. */
  | { readonly kind: 'retired-secret-id'; readonly name: string; readonly accessor: string }

/** A revocation with a unique ID and its time (`at`) in Unix ms. */
export type RevocationEvent = Revocation & { readonly id: string; readonly at: number }

const TEXT = /./s
const WORD = /^\w[\w.-]*$/
const ENTRY = /^(?:connection|variable|secret):./s
const MAX_LENGTH = 1024

const FIELDS: Readonly<Record<Revocation['kind'], Readonly<Record<string, RegExp>>>> = {
  revoked: { name: /^(?:connection|variable|secret|project|role|person):./s },
  'removed-person': { name: WORD },
  'removed-group': { name: TEXT, mount: TEXT },
  'removed-entry': { name: ENTRY },
  'renamed-entry': { name: ENTRY, to: ENTRY },
  'retired-secret-id': { name: WORD, accessor: WORD },
}

/**
 * Parses stored events and drops unknown keys. Returns undefined if any event is invalid. Does not use zod, because the
 * web UI cannot bundle it.
 */
export function parseEvents(stored: unknown): RevocationEvent[] | undefined {
  if (!Array.isArray(stored)) return undefined
  const events: RevocationEvent[] = []
  for (const one of stored) {
    const event = parseEvent(one)
    if (event === undefined) return undefined
    events.push(event)
  }
  return events
}

function parseEvent(stored: unknown): RevocationEvent | undefined {
  const { id, at, kind, ...rest }: Record<string, unknown> = typeof stored === 'object' ? { ...stored } : {}
  const patterns = Object.entries(FIELDS).find(([known]) => known === kind)?.[1]
  const fits = (text: unknown, pattern: RegExp): boolean =>
    typeof text === 'string' && text.length <= MAX_LENGTH && pattern.test(text)
  if (patterns === undefined || !fits(id, WORD) || typeof at !== 'number' || !(at >= 0 && at <= 8e15)) return undefined
  if (!Object.entries(patterns).every(([key, pattern]) => fits(rest[key], pattern))) return undefined
  return {
    id,
    at,
    kind,
    ...Object.fromEntries(Object.keys(patterns).map((key) => [key, rest[key]])),
  } as RevocationEvent
}

export function newEvent(revocation: Revocation, at: number, random: Uint8Array): RevocationEvent {
  return { ...revocation, id: random.toHex(), at }
}

/** Merges event lists and removes duplicates by ID. */
export function mergeEvents(...lists: readonly (readonly RevocationEvent[])[]): RevocationEvent[] {
  return [...new Map(lists.flat().map((event) => [event.id, event])).values()]
}

/**
 * Returns the events that have not been applied to a Vault. `inStore` is the revocation log inside that Vault, and
 * `all` is the complete log.
 */
export function eventsAfter(all: readonly RevocationEvent[], inStore: readonly RevocationEvent[]): RevocationEvent[] {
  const known = new Set(inStore.map(({ id }) => id))
  return all.filter(({ id }) => !known.has(id))
}

/**
 * Returns the distinct revocations and removals to reapply for these events. A renamed entry is also included under its
 * earlier names. Revocations come before removals, because a revocation needs its target to still exist.
 */
export function targetsOf(events: readonly Revocation[]): Revocation[] {
  const renames = events.filter((one) => one.kind === 'renamed-entry')
  const targets = events.flatMap((event): Revocation[] => {
    if (event.kind === 'renamed-entry') return []
    if (event.kind !== 'revoked' && event.kind !== 'removed-entry') return [event]
    const names = new Set([event.name])
    for (const name of names) for (const one of renames) if (one.to === name) names.add(one.name)
    return [...names].map((name) => ({ kind: event.kind, name }))
  })
  const unique = [...new Map(targets.map((one) => [describeRevocation(one), one])).values()]
  return unique.sort((a, b) => Number(b.kind === 'revoked') - Number(a.kind === 'revoked'))
}

export function describeRevocation(event: Revocation): string {
  const name = visible(event.name)
  switch (event.kind) {
    case 'revoked':
      return `${name} was revoked`
    case 'removed-person':
      return `person:${name} was removed`
    case 'removed-group':
      return `group ${name} in auth/${visible(event.mount)} was removed`
    case 'removed-entry':
      return `${name} was removed`
    case 'renamed-entry':
      return `${name} was renamed to ${visible(event.to)}`
    case 'retired-secret-id':
      return `a secret ID of ${name} (accessor ${event.accessor}) was retired`
  }
}
