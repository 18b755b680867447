/**
 * Compares all declared entries with Vault.
 *
 * Entry A may copy a field from entry B, and the same plan may change B. B is therefore compared first, so that one
 * apply gives both entries the new value.
 */
import type { Fingerprint } from '../../base/sensitive/index.ts'
import { type Expected, entryVerdict } from './entry.ts'
import { heldBack } from './held-back.ts'
import type {
  ActualEntry,
  ActualSource,
  Address,
  DesiredEntry,
  DesiredField,
  Hold,
  ResourceVerdict,
  Verdict,
} from './plan.ts'

export interface EntryChanges {
  /** The entries in Vault, by path. */
  readonly entries: ReadonlyMap<string, ActualEntry>
  readonly sources: ReadonlyMap<Address, ActualSource>
  readonly holds?: ReadonlyMap<Address, Hold> | undefined
}

/**
 * A field's expected value, or the reason why it is unknown. `circle` means that the references form a cycle. `nothing`
 * means that the referenced field does not exist and this plan will not create it.
 */
type Resolved = Expected | { readonly kind: 'lost'; readonly because: 'circle' | 'nothing' }

/** Compares every entry with Vault. The verdicts are in the order of `desired`. */
export function planEntryVerdicts(
  desired: readonly DesiredEntry[],
  found: EntryChanges,
  overwrite: boolean,
): ResourceVerdict[] {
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
    return heldBack(
      entryVerdict(entry, actual, expected, overwrite),
      actual,
      found.holds?.get(entry.address),
      overwrite,
    )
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

  /** Returns the value that a field of `source` will have after this plan is applied. */
  function afterChange(source: DesiredEntry, name: string): Resolved {
    const field = source.fields.get(name)
    if (field?.kind === 'keep') {
      const kept = found.entries.get(source.path)?.fields.get(name)
      return kept === undefined ? { kind: 'new' } : present(kept)
    }
    if (field !== undefined) return resolve(source, name, field)
    // `name` may refer to a group of nested fields, such as a connection's `extra`.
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
      ? `circular reference: ${name} is copied from ${target}, which in turn depends on this value`
      : `${name} is copied from ${target}, which does not exist in Vault`
  const hint =
    because === 'circle'
      ? 'break the cycle by giving one of the fields a direct source: env, file, generate or prompt'
      : 'write the source field to Vault first, or correct the `vault` reference in plenum.yaml'
  return { kind: 'blocked', blocked: { kind, address, text, hint } }
}
