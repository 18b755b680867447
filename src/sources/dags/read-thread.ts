/** The entry point of the worker thread that `read-python.ts` starts. */
import { parentPort, workerData } from 'node:worker_threads'
import type { CodeMount } from './facts.ts'
import { readBatch } from './read-batch.ts'
import { moduleFinder } from './survey.ts'

export interface ThreadInput {
  readonly wanted: readonly string[]
  readonly imported: ReadonlySet<string>
  readonly paths: readonly string[]
  readonly airflowModules: readonly string[]
  readonly mounts: readonly CodeMount[]
  /** The texts of the wanted and the imported files. */
  readonly texts: ReadonlyMap<string, string>
  /** Shared with the main thread. The only element counts the files that both threads have read. */
  readonly done: Int32Array
}

const { wanted, imported, paths, airflowModules, mounts, texts, done }: ThreadInput = workerData
const result = await readBatch({
  wanted,
  imported,
  find: moduleFinder(paths, airflowModules, mounts),
  textOf: (path) => texts.get(path),
  onRead: () => Atomics.add(done, 0, 1),
})
parentPort?.postMessage(result, [])
