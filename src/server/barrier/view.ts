/**
 * A `Storage` view of one prefix behind the barrier, so that an engine can access only its own entries.
 *
 * Every read decrypts. Callers that read often cache the entries that they have parsed.
 */
import { checkKey, checkPrefix, sortKeys, type Storage, type Write } from '../storage/index.ts'
import { sealed, type Unsealed } from './unsealed.ts'

/** `unsealed` returns the barrier's keys and caches, and throws while the barrier is sealed. */
export function createView(prefix: string, lower: Storage, unsealed: () => Unsealed): Storage {
  checkPrefix(prefix)

  async function commit(writes: readonly Write[]): Promise<void> {
    const state = unsealed()
    for (const { key } of writes) checkKey(key)
    const puts = writes.filter(({ kind }) => kind === 'put').length
    // The caller may change its buffers during the wait below.
    const batch = state.has(puts) ? writes : writes.map(copyWrite)
    while (!state.has(puts)) await state.reserve(puts)
    // If the barrier was sealed during the wait, the keys in `state` have been wiped.
    if (unsealed() !== state) throw sealed()
    await lower.commit(batch.map((write) => encrypt(state, prefix + write.key, write)))
  }

  return {
    get(key) {
      const state = unsealed()
      checkKey(key)
      const path = prefix + key
      const bytes = lower.get(state.names.storedKey(path))
      return bytes === undefined ? undefined : state.open(path, bytes)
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

function copyWrite(write: Write): Write {
  return write.kind === 'put' ? { ...write, value: Uint8Array.from(write.value) } : write
}

function encrypt(state: Unsealed, path: string, write: Write): Write {
  const key = state.names.storedKey(path)
  return write.kind === 'put' ? { kind: 'put', key, value: state.encrypt(path, write.value) } : { kind: 'delete', key }
}
