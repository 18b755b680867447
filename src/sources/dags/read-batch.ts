/** Parses a batch of Python files on the current thread, and retains only the results of `pythonFacts`. */
import { LRUCache } from 'lru-cache'
import type { FilePosition } from '../../base/findings/index.ts'
import { alertsIn } from './alerts.ts'
import type { AlertUse } from './facts.ts'
import { Follower } from './follow.ts'
import { pythonParser } from './parser.ts'
import { placesIn } from './positions.ts'
import { type PythonFacts, pythonFacts } from './python-facts.ts'
import { type Module, moduleOf } from './scopes.ts'
import type { FindModule } from './survey.ts'
import { firstError, syntaxOf } from './syntax.ts'

/** Imported modules are kept after parsing. This is the size limit for them, in characters of source code. */
const MAX_KEPT_CHARACTERS = 16_000_000

export interface Batch {
  readonly wanted: readonly string[]
  /** The files that other files import. */
  readonly imported: ReadonlySet<string>
  readonly find: FindModule
  /** If this returns undefined, the batch ends early, without the file that needed the text. */
  readonly textOf: (path: string) => string | undefined
  readonly onRead: () => void
}

export interface ReadFile extends PythonFacts {
  readonly top: string
  readonly alerts: readonly AlertUse[]
  readonly error: FilePosition | undefined
}

/** For each importing file, the modules that the analysis looked for and the files that it found. */
export type Lookups = Map<string, Map<string, string | undefined>>

export interface BatchResult {
  readonly read: Map<string, ReadFile>
  readonly lookups: Lookups
}

interface Parsed extends Module {
  readonly text: string
  readonly errorAt: number | undefined
}

export async function readBatch({ wanted, imported, find, textOf, onRead }: Batch): Promise<BatchResult> {
  const result: BatchResult = { read: new Map(), lookups: new Map() }
  if (wanted.length === 0) return result
  const parse = await pythonParser()
  let lacksText = false
  const parsed = (path: string): Parsed => {
    const given = textOf(path)
    lacksText ||= given === undefined
    const text = given ?? ''
    return parse(text, (root) => ({ ...moduleOf(path, text, syntaxOf(root, text)), text, errorAt: firstError(root) }))
  }
  const kept = new LRUCache<string, Parsed>({
    maxSize: MAX_KEPT_CHARACTERS,
    sizeCalculation: ({ text }) => text.length + 1,
    memoMethod: parsed,
  })
  const code = new Follower((module, from) => {
    const known = result.lookups.get(from) ?? new Map<string, string | undefined>()
    if (!known.has(module)) result.lookups.set(from, known.set(structuredClone(module), find(module, from)))
    const path = known.get(module)
    return path === undefined ? undefined : kept.memo(path).top
  })
  for (const path of wanted) {
    const module = imported.has(path) ? kept.memo(path) : parsed(path)
    const placeOf = placesIn(path, module.text)
    const error = module.errorAt === undefined ? undefined : placeOf(module.errorAt)
    const facts = pythonFacts(code, module, placeOf)
    const alerts = alertsIn(code, module).map(({ at, ...one }) => ({ ...one, ...placeOf(at) }))
    if (lacksText) break
    // Clone the result, because its strings are slices that would keep the whole file's text in memory.
    result.read.set(path, structuredClone({ top: module.top.key, error, alerts, ...facts }))
    onRead()
  }
  return result
}
