/** The entry point of the worker thread that `read-python.ts` starts. */
import { parentPort, workerData } from 'node:worker_threads'
import { readBatch, type FileBatch } from './read-python.ts'

parentPort?.postMessage(await readBatch(workerData as FileBatch), [])
