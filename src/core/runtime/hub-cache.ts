/**
 * Caches a valid hub, so that unchanged files are not parsed and validated again.
 *
 * Only declarations are cached. The variables and files that entries refer to are checked on every load.
 */
import { createHash } from 'node:crypto'
import type { Cache } from '../../base/system/cache.ts'
import {
  type DeclaredEntry,
  type Hub,
  type HubMessage,
  type HubResult,
  isMisreadValue,
  type LoadOptions,
  loadHub,
} from '../../hub/index.ts'
import { hubOfPages, type PagedHub, pagesOf, withoutEntries } from '../../hub/pages.ts'
import { referencesAreClean } from '../../hub/rules/references.ts'
import { type Input, recordInputs, replayInputs } from './hub-inputs.ts'
import { commandLine } from '../../base/findings/command-line.ts'

interface Records {
  inputs: readonly Input[]
  head: { readonly hub: PagedHub; readonly warnings: readonly HubMessage[] }
  [page: number]: readonly DeclaredEntry[]
}

interface RecordStore {
  read<Part extends keyof Records>(part: Part, key: Buffer): Records[Part] | undefined
  write<Part extends keyof Records>(part: Part, key: Buffer, value: Records[Part]): void
}

/** Returns the same result as `loadHub`. */
export function loadCachedHub(options: LoadOptions, cache: Cache | undefined): HubResult {
  const { file, text, environment, references, projectTexts } = options
  if (cache === undefined || typeof text !== 'string' || typeof references === 'object' || projectTexts !== undefined)
    return loadHub(options)
  const name = JSON.stringify([file, environment])
  // The cached warnings suggest commands.
  const seed = createHash('sha256').update(name).update(commandLine('')).update(text).digest()
  const store: RecordStore = {
    read: (part, key) => cache.read(`${name} ${part}`, key) as Records[typeof part] | undefined,
    write: (part, key, value) => cache.write(`${name} ${part}`, key, value),
  }
  const unchecked = { ...options, references: 'unchecked' } as const
  const result = readHub(unchecked, store, seed) ?? loadAndStore(unchecked, store, seed)
  if (references === 'unchecked') return result
  if (result.kind === 'hub' && !result.warnings.some(isMisreadValue) && referencesAreClean(result.hub, options))
    return result
  // Messages about references need positions, which only the parser has.
  return loadHub(options)
}

function readHub(options: LoadOptions, store: RecordStore, seed: Buffer): HubResult | undefined {
  const inputs = store.read('inputs', seed)
  const recording = recordInputs(options, seed)
  if (inputs === undefined || !replayInputs(inputs, recording)) return undefined
  const key = recording.digest()
  const head = store.read('head', key)
  if (head === undefined) return undefined
  let reloaded: (readonly DeclaredEntry[])[] | undefined
  const reload = (): Hub => {
    const result = loadAndStore({ ...options, env: recording.env, files: recording.files }, store, seed)
    if (result.kind === 'errors') throw new Error('the same files gave a valid hub and an invalid one')
    return result.hub
  }
  const hub = hubOfPages(head.hub, (page) => store.read(page, key) ?? (reloaded ??= pagesOf(reload()))[page] ?? [])
  return { kind: 'hub', hub, warnings: head.warnings }
}

function loadAndStore(options: LoadOptions, store: RecordStore, seed: Buffer): HubResult {
  const recording = recordInputs(options, seed)
  const result = loadHub({ ...options, env: recording.env, files: recording.files })
  if (result.kind === 'errors' || result.warnings.some(({ code }) => code === 'hub-clear-secret')) return result
  const key = recording.digest()
  for (const [page, entries] of pagesOf(result.hub).entries()) store.write(page, key, entries)
  store.write('head', key, { hub: withoutEntries(result.hub), warnings: result.warnings })
  store.write('inputs', seed, recording.inputs)
  return result
}
