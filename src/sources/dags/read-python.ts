/**
 * Parses Python files and retains only the results of `pythonFacts`. In a large project, a second thread parses half of
 * the files.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { LRUCache } from 'lru-cache'
import type { CodeFile } from './facts.ts'
import { Follower } from './follow.ts'
import { pythonParser } from './parser.ts'
import { placesIn } from './positions.ts'
import { type PythonFacts, pythonFacts } from './python-facts.ts'
import { type Module, moduleOf } from './scopes.ts'
import { moduleFinder, type Survey } from './survey.ts'
import { firstError, syntaxOf } from './syntax.ts'
import type { FilePosition } from '../../base/findings/index.ts'

/**
 * Projects with at most this many files are parsed in full, so that every syntax error is reported. They are parsed on
 * one thread, because starting a second thread would cost more time than it saves.
 */
const MAX_SMALL_PROJECT_FILES = 500
/** Imported modules are cached after parsing. This is the size limit of that cache, in characters of source code. */
const MAX_CACHED_CHARACTERS = 16_000_000

export interface FileBatch {
  readonly files: readonly CodeFile[]
  readonly wanted: readonly string[]
  readonly imported: ReadonlySet<string>
  readonly airflowModules: readonly string[]
}

export async function readPython(
  files: readonly CodeFile[],
  { code, scripts, telling, importers, airflowModules }: Survey,
): Promise<Map<string, ReadFile>> {
  const wanted = [...scripts, ...code].filter((path) => code.size <= MAX_SMALL_PROJECT_FILES || telling.has(path))
  const imported = new Set(importers.keys())
  // A worker thread can only load the built JavaScript, not the TypeScript sources.
  if (wanted.length <= MAX_SMALL_PROJECT_FILES || availableParallelism() < 2 || import.meta.url.endsWith('.ts'))
    return readBatch({ files, wanted, imported, airflowModules })
  const half = new Set(wanted.splice(Math.ceil(wanted.length / 2)))
  const texts = files
    .filter(({ path }) => half.has(path) || imported.has(path))
    .map(({ path, text }) => ({ path, text }))
  const workerData: FileBatch = { files: texts, wanted: [...half], imported, airflowModules }
  const thread = new Worker(new URL('./read-thread.js', import.meta.url), { workerData, execArgv: [] })
  try {
    const [[second], first] = await Promise.all([
      once(thread, 'message'),
      readBatch({ files, wanted, imported, airflowModules }),
    ])
    return new Map([...first, ...(second as typeof first)])
  } finally {
    await thread.terminate()
  }
}

interface Parsed extends Module {
  readonly text: string
  readonly errorAt: number | undefined
}

export interface ReadFile extends PythonFacts {
  readonly top: string
  readonly error: FilePosition | undefined
}

export async function readBatch({
  files,
  wanted,
  imported,
  airflowModules,
}: FileBatch): Promise<Map<string, ReadFile>> {
  const read = new Map<string, ReadFile>()
  if (wanted.length === 0) return read
  const parse = await pythonParser()
  const byPath = new Map(files.map((file) => [file.path, file]))
  const find = moduleFinder(
    byPath.keys(),
    airflowModules.filter((path) => byPath.has(path)),
  )
  const parsed = (path: string): Parsed => {
    const text = byPath.get(path)?.text ?? ''
    return parse(text, (root) => ({ ...moduleOf(path, text, syntaxOf(root, text)), text, errorAt: firstError(root) }))
  }
  const kept = new LRUCache<string, Parsed>({
    maxSize: MAX_CACHED_CHARACTERS,
    sizeCalculation: ({ text }) => text.length + 1,
    memoMethod: parsed,
  })
  const code = new Follower((module, from) => {
    const path = find(module, from)
    return path === undefined ? undefined : kept.memo(path).top
  })
  for (const path of wanted) {
    const module = imported.has(path) ? kept.memo(path) : parsed(path)
    const placeOf = placesIn(path, module.text)
    const error = module.errorAt === undefined ? undefined : placeOf(module.errorAt)
    // Clone the result, because its strings are slices that would keep the whole file's text in memory.
    read.set(path, structuredClone({ ...pythonFacts(code, module, placeOf), top: module.top.key, error }))
  }
  return read
}
