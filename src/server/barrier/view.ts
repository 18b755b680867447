/** A `Storage` view of one prefix behind the barrier, so that an engine can access only its own entries. */
import { checkKey, checkPrefix, sortKeys, type Storage, type Write } from '../storage/index.ts'
import type { Changed } from './entries.ts'
import { sealed, type Unsealed } from './unsealed.ts'

/** `unsealed` returns the barrier's keys and caches, and throws while the barrier is sealed. */
export function createView(prefix: string, lower: Storage, unsealed: () => Unsealed): Storage {
  checkPrefix(prefix)

  async function commit(writes: readonly Write[]): Promise<void> {
    const state = unsealed()
    const batch = writes.map((write) => copyWrite(prefix, write))
    const puts = batch.filter(({ plain }) => plain !== undefined).length
    while (!state.has(puts)) await state.reserve(puts)
    // If the barrier was sealed during the wait, the keys in `state` have been wiped.
    if (unsealed() !== state) throw sealed()
    const encrypted = batch.map(({ path, plain }) => encrypt(state, path, plain))
    state.entries.begin(batch)
    let written = false
    try {
      await lower.commit(encrypted)
      written = true
    } finally {
      state.entries.end(batch, written)
    }
  }

  return {
    get(key) {
      const state = unsealed()
      const path = prefix + key
      // A cached path has already passed the checks below.
      const known = state.entries.get(path)
      if (known !== undefined) return copyOf(known)
      checkKey(key)
      const bytes = lower.get(state.names.storedKey(path))
      if (bytes === undefined) return undefined
      const plain = state.open(path, bytes)
      state.entries.read(path, plain)
      return copyOf(plain)
    },
    list(below) {
      const { names } = unsealed()
      checkPrefix(below)
      const folder = prefix + below
      const stored = names.storedPrefix(folder)
      return sortKeys(names.clearNames(folder, stored, lower.list(stored), 0))
    },
    count(below) {
      const { names } = unsealed()
      checkPrefix(below)
      return lower.count(names.storedPrefix(prefix + below))
    },
    *pieces(below, most) {
      const { names } = unsealed()
      checkPrefix(below)
      const folder = prefix + below
      const stored = names.storedPrefix(folder)
      let given = 0
      for (const piece of lower.pieces(stored, most)) {
        // If the barrier was sealed between two pages of the listing, the key in `names` has been wiped.
        if (unsealed().names !== names) throw sealed()
        yield names.clearNames(folder, stored, piece, given)
        given += piece.length
      }
    },
    commit,
    close: () => Promise.resolve(),
  }
}

function copyWrite(prefix: string, write: Write): Changed {
  checkKey(write.key)
  return { path: prefix + write.key, plain: write.kind === 'put' ? Uint8Array.from(write.value) : undefined }
}

function encrypt(state: Unsealed, path: string, plain: Uint8Array | undefined): Write {
  const key = state.names.storedKey(path)
  return plain === undefined ? { kind: 'delete', key } : { kind: 'put', key, value: state.encrypt(path, plain) }
}

/** Returns a copy, so that callers cannot modify the cached value. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return Uint8Array.from(bytes)
}
