/** Rotates the exposed entries with no grace period. A failed rotation does not stop the others. */
import { abridged } from '../../base/text/plural.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { type EntryOptions, nameOf } from '../../core/entries/find.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { sourcesToUpdate } from './values.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Replacement {
  /** The entry as `kind:id`, such as `connection:broker`. */
  readonly entry: string
  /** The outcome. With `--drill`, an entry that would have been rotated is reported as `has-rule`. */
  readonly state: 'rotated' | 'failed' | 'by-hand' | 'has-rule'
  readonly text: string
  /** The environment variables and files that the user must update, because they still contain the old value. */
  readonly sources: readonly string[]
}

interface ReplaceOptions extends EntryOptions {
  readonly isDrill: boolean
  readonly revokedProject: string | undefined
}

function rotatesAutomatically({ declared }: Entry): boolean {
  return declared?.rotate !== undefined && declared.rotate.by !== 'hand'
}

export function rotationStep(entries: readonly Entry[]): string[] {
  const names = entries.filter(rotatesAutomatically).map(titleOf)
  return names.length === 0 ? [] : [`rotate ${abridged(names, 8)}: anything that still uses an old value will fail`]
}

/**
 * Rotates the entries one at a time. A rotation may log in with an admin password that is itself one of the entries to
 * rotate.
 */
export async function replaceValues(
  hub: OpenHub,
  entries: readonly Entry[],
  options: ReplaceOptions,
): Promise<Replacement[]> {
  const replaced = []
  for (const entry of entries)
    replaced.push({
      entry: `${entry.kind}:${entry.id}`,
      ...(await replace(hub, entry, options)),
      sources: sourcesToUpdate(hub, entry),
    })
  return replaced
}

async function replace(
  hub: OpenHub,
  entry: Entry,
  { isDrill, revokedProject, observer, signal }: ReplaceOptions,
): Promise<Omit<Replacement, 'entry' | 'sources'>> {
  const rule = entry.declared?.rotate
  if (rule === undefined)
    return { state: 'by-hand', text: 'no rotation rule: if the value is secret, REPLACE IT YOURSELF' }
  const call = plenum(`rotate ${nameOf(hub, entry)} --after 0s`)
  if (!rotatesAutomatically(entry)) return { state: 'by-hand', text: `REPLACE IT YOURSELF: ${call}` }
  if (isDrill) return { state: 'has-rule', text: `${rule.field} would be rotated (by: ${rule.by})` }
  const failed = (why: readonly string[]) =>
    ({
      state: 'failed',
      text: `NOT ROTATED: ${why.join('; ')}. The old value may still work. Fix the error and run ${call}. Alternatively, change the value in the database or service now, then store it with ${plenum(`set ${nameOf(hub, entry)}`)}`,
    }) as const
  const { rotateEntry } = await import('../rotate/index.ts')
  try {
    const { status, stage, notes } = await rotateEntry(hub, `${entry.kind}:${entry.id}`, {
      observer,
      signal,
      afterMs: 0,
      begin: 'anew',
      revokedProject,
    })
    if (status === 'needs-person' && stage === 'retire')
      return { state: 'failed', text: `ACCESS HAS NOT ENDED: ${notes.join('; ')}` }
    return status === 'rotated'
      ? { state: 'rotated', text: [`${rule.field} was rotated`, ...notes].join('; ') }
      : failed([status, ...notes])
  } catch (error) {
    if (signal.aborted) throw error
    return failed(describeFailure(error).problems.map(({ message }) => message))
  }
}
