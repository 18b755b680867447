/** Tracks the declared fields that copy their value from another entry, and the fingerprints of the source values. */
import type { ActualSource, Address, DesiredEntry, EntryKind } from '../plan/index.ts'
import { type Fingerprint, type FingerprintKey, fingerprint } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'
import type { EntryFolder } from './locate.ts'
import { sourceField, storedField } from './source.ts'
import { append } from '../../base/collections/groups.ts'

interface Use {
  readonly kind: EntryKind
  readonly address: Address
  readonly name: string
  /** The name of the field in the source entry. */
  readonly field: string
}

export class SourceTracker {
  readonly #uses = new Map<string, Use[]>()
  readonly #found = new Map<Address, Map<string, Fingerprint>>()
  readonly #places: readonly EntryFolder[]
  readonly #key: FingerprintKey

  constructor(entries: readonly DesiredEntry[], places: readonly EntryFolder[], key: FingerprintKey) {
    this.#places = places
    this.#key = key
    for (const { kind, address, fields } of entries) {
      for (const [name, field] of fields) {
        if (field.kind === 'same') append(this.#uses, field.path, { kind, address, name, field: field.field })
      }
    }
  }

  get paths(): Iterable<string> {
    return this.#uses.keys()
  }

  has(path: string): boolean {
    return this.#uses.has(path)
  }

  note(path: string, data: SecretData): void {
    for (const { kind, address, name, field } of this.#uses.get(path) ?? []) {
      const value = sourceField(this.#places, path, data, field)
      const stored = value === undefined ? undefined : storedField(kind, name, value)
      if (stored === undefined) continue
      const fields = this.#found.get(address) ?? new Map<string, Fingerprint>()
      this.#found.set(address, fields.set(name, fingerprint(stored, this.#key)))
    }
  }

  found(): ActualSource[] {
    return [...this.#found].map(([address, fields]) => ({ kind: 'source', address, fields }))
  }
}
