/**
 * Compares all declared entries with what Vault has. A field may be declared as a copy of another entry's field, and
 * the same plan may change that entry. So each entry is judged after those that it copies from, and one apply is
 * enough.
 */
import type { Fingerprint } from '../../base/sensitive/index.ts'
import { type Expected, judgeEntry } from './entry.ts'
import { heldBack } from './held-back.ts'
import type { ActualEntry, ActualSource, Address, DesiredEntry, DesiredField, Hold, Judged, Verdict } from './plan.ts'

export interface EntryChanges {
  /** What Vault has, by path. */
  readonly entries: ReadonlyMap<string, ActualEntry>
  readonly sources: ReadonlyMap<Address, ActualSource>
  readonly holds?: ReadonlyMap<Address, Hold> | undefined
}

/**
 * What a field has to be, or why that is unknown. `circle`: it is copied from itself in the end. `nothing`: the field
 * that it copies does not exist, and will not be made.
 */
type Resolved = Expected | { readonly kind: 'lost'; readonly because: 'circle' | 'nothing' }

/** Judges every entry. The verdicts have the order of `desired`. */
export function judgeEntries(desired: readonly DesiredEntry[], found: EntryChanges, overwrite: boolean): Judged[] {
  const declared = new Map(desired.map((entry) => [entry.path, entry]))
  const verdicts = new Map<DesiredEntry, Verdict>()
  const underWay = new Set<DesiredEntry>()

  function verdictOf(entry: DesiredEntry): Verdict {
    const known = verdicts.get(entry)
    if (known !== undefined) return known
    underWay.add(entry)
    const verdict = judge(entry)
    underWay.delete(entry)
    verdicts.set(entry, verdict)
    return verdict
  }

  function judge(entry: DesiredEntry): Verdict {
    const expected = new Map<string, Expected>()
    for (const [name, field] of entry.fields) {
      const resolved = resolve(entry, name, field)
      if (resolved.kind === 'lost') return lost(entry, name, field, resolved.because)
      expected.set(name, resolved)
    }
    const actual = found.entries.get(entry.path)
    return heldBack(judgeEntry(entry, actual, expected, overwrite), actual, found.holds?.get(entry.address), overwrite)
  }

  function resolve(entry: DesiredEntry, name: string, wanted: DesiredField): Resolved {
    if (wanted.kind !== 'same') return wanted
    const { path, field } = wanted
    const there = found.sources.get(entry.address)?.fields.get(name)
    const source = declared.get(path)
    if (source === undefined || source.external) return present(there)
    if (underWay.has(source)) return { kind: 'lost', because: 'circle' }
    const verdict = verdictOf(source)
    if (verdict.kind !== 'change' || verdict.change.action === 'mark') return present(there)
    return afterChange(source, field)
  }

  /** What a field of `source` will be after `source` was changed as this plan says. */
  function afterChange(source: DesiredEntry, name: string): Resolved {
    const field = source.fields.get(name)
    if (field?.kind === 'keep') {
      const kept = found.entries.get(source.path)?.fields.get(name)
      return kept === undefined ? { kind: 'new' } : present(kept)
    }
    if (field !== undefined) return resolve(source, name, field)
    // `name` may stand for all fields below it, as `extra` of a connection does.
    return [...source.fields.keys()].some((one) => one.startsWith(`${name}.`)) ? { kind: 'new' } : present(undefined)
  }

  return desired.map((one) => ({ one, verdict: verdictOf(one) }))
}

function present(fingerprint: Fingerprint | undefined): Resolved {
  return fingerprint === undefined ? { kind: 'lost', because: 'nothing' } : { kind: 'exact', fingerprint }
}

function lost(entry: DesiredEntry, name: string, field: DesiredField, because: 'circle' | 'nothing'): Verdict {
  const { kind, address } = entry
  const target = field.kind === 'same' ? `field ${field.field} of ${field.path}` : name
  const text =
    because === 'circle'
      ? `${name} is copied from ${target}, which in turn depends on this value`
      : `${name} is copied from ${target}, but Vault has no such field`
  const hint =
    because === 'circle'
      ? 'let one of them say where the value really comes from: env, file, generate or prompt'
      : 'write it there first, or correct the `vault` reference in plenum.yaml'
  return { kind: 'blocked', blocked: { kind, address, text, hint } }
}
