/** The entry point of the worker thread that `read-python.ts` starts. */
import { parentPort, workerData } from 'node:worker_threads'
import { readShare, type Share } from './read-python.ts'

parentPort?.postMessage(await readShare(workerData as Share), [])
