/** The second thread of `read-python.ts`. */
import { parentPort, workerData } from 'node:worker_threads'
import { readShare, type Share } from './read-python.ts'

parentPort?.postMessage(await readShare(workerData as Share), [])
