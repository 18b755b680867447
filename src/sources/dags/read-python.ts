/**
 * Surveys a project's Python files and parses those that matter, unless the cache has their results. In a large project,
 * a second thread parses half of the files.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { CodeFile, ReadCodeOptions } from './facts.ts'
import { PythonCache } from './python-cache.ts'
import { type BatchResult, readBatch, type ReadFile } from './read-batch.ts'
import type { ThreadInput } from './read-thread.ts'
import { type Survey, survey } from './survey.ts'

/**
 * Projects with at most this many files are parsed in full, so that every syntax error is reported. This many files are
 * parsed on one thread, because starting a second thread would cost more time than it saves.
 */
const MAX_SMALL_PROJECT_FILES = 500

export async function readPython(
  files: readonly CodeFile[],
  options: ReadCodeOptions,
): Promise<{ project: Survey; read: Map<string, ReadFile> }> {
  const { cache, mounts = [] } = options
  const known = new PythonCache(files, mounts, cache)
  const project = survey(known.outlines, mounts)
  const { code, scripts, telling } = project
  const wanted = [...scripts, ...code].filter((path) => code.size <= MAX_SMALL_PROJECT_FILES || telling.has(path))
  const cached = known.results(wanted, project.find)
  const missing = wanted.filter((path) => !cached.has(path))
  const batches = await parseAll(missing, project, known, options)
  known.store(batches)
  const all = new Map([...cached, ...batches.flatMap(({ read }) => [...read])])
  const read = new Map<string, ReadFile>()
  for (const path of wanted) {
    const file = all.get(path)
    if (file === undefined) throw new Error(`${path} was not parsed`)
    read.set(path, file)
  }
  return { project, read }
}

async function parseAll(
  paths: readonly string[],
  { find, importers, airflowModules }: Survey,
  { textOf, outlines }: PythonCache,
  { mounts = [], onProgress }: ReadCodeOptions,
): Promise<BatchResult[]> {
  const imported = new Set(importers.keys())
  const done = new Int32Array(new SharedArrayBuffer(4))
  const onRead = (): void => {
    const count = Atomics.add(done, 0, 1) + 1
    onProgress?.(count, paths.length)
  }
  const readHere = (wanted: readonly string[]) => readBatch({ wanted, imported, find, textOf, onRead })
  // A worker thread can only load the built JavaScript, not the TypeScript sources.
  if (paths.length <= MAX_SMALL_PROJECT_FILES || availableParallelism() < 2 || import.meta.url.endsWith('.ts'))
    return [await readHere(paths)]
  const middle = Math.ceil(paths.length / 2)
  const wanted = paths.slice(middle)
  const texts = new Map([...new Set([...wanted, ...imported])].map((path) => [path, textOf(path)]))
  const workerData: ThreadInput = { wanted, imported, paths: [...outlines.keys()], airflowModules, mounts, texts, done }
  const thread = new Worker(new URL('./read-thread.js', import.meta.url), { workerData, execArgv: [] })
  try {
    const [[message], first] = await Promise.all([once(thread, 'message'), readHere(paths.slice(0, middle))])
    const second: BatchResult = message
    // The thread stops if it needs a module that the survey did not see imported.
    return [first, second, await readHere(wanted.slice(second.read.size))]
  } finally {
    await thread.terminate()
  }
}
