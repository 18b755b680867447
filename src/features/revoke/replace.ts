/** Rotates the entries that were within reach, without grace. One that fails does not stop the others. */
import type { Entry } from '../../core/entries/entry.ts'
import { type EntryOptions, nameOf } from '../../core/entries/find.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { sourcesToUpdate } from './values.ts'

export interface Replacement {
  /** `connection:broker` */
  readonly entry: string
  /** `has-rule` is what a drill says in place of rotating. */
  readonly state: 'rotated' | 'failed' | 'by-hand' | 'has-rule'
  readonly text: string
  /** Where the old value stays after Vault has a new one. */
  readonly sources: readonly string[]
}

interface ReplaceOptions extends EntryOptions {
  readonly isDrill: boolean
  readonly revokedProject: string | undefined
}

export function rotatesAlone({ declared }: Entry): boolean {
  return declared?.rotate !== undefined && declared.rotate.by !== 'hand'
}

/** One after the other, because one entry may be the administrator that rotates the next. */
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
  if (rule === undefined) return { state: 'by-hand', text: 'no rotate rule: if it is secret, REPLACE IT YOURSELF' }
  const call = `\`plenum rotate ${nameOf(hub, entry)} --after 0s\``
  if (!rotatesAlone(entry)) return { state: 'by-hand', text: `REPLACE IT YOURSELF: ${call}` }
  if (isDrill) return { state: 'has-rule', text: `its ${rule.field} would be rotated by ${rule.by}` }
  const failed = (why: readonly string[]) =>
    ({
      state: 'failed',
      text: `NOT ROTATED: ${why.join('; ')}; the old value may still work: fix that and run ${call}, or change it at its provider now and store it with \`plenum set ${nameOf(hub, entry)}\``,
    }) as const
  const { rotateEntry } = await import('../rotate/index.ts')
  try {
    const { status, notes } = await rotateEntry(hub, `${entry.kind}:${entry.id}`, {
      observer,
      signal,
      afterMs: 0,
      begin: 'anew',
      revokedProject,
    })
    return status === 'rotated'
      ? { state: 'rotated', text: [`its ${rule.field} is rotated`, ...notes].join('; ') }
      : failed([status, ...notes])
  } catch (error) {
    if (signal.aborted) throw error
    return failed(describeFailure(error).problems.map(({ message }) => message))
  }
}
