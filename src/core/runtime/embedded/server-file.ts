/**
 * Reads and writes `server.json`, which records the process and address of an environment's embedded server. The file
 * is ignored in three cases:
 * - The process has exited.
 * - The file was copied from another folder, so it describes that folder's server.
 * - The address is not on this machine, which could happen if the file was committed to a repository.
 */
import { existsSync, realpathSync, rmSync } from 'node:fs'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { isAlive } from '../../../base/system/proc.ts'
import { isLoopbackHost } from '../../../base/text/index.ts'
import type { RunFolder } from '../run-folder.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../../base/text/index.ts'

export interface RunningServer {
  readonly pid: number
  /** For example `http://127.0.0.1:8200`. */
  readonly address: string
  /** The ID of the server's store. The credentials of the `operator` role are kept in a folder named after this ID. */
  readonly storeId: string
}

/** The contents of `server.json`. */
interface WrittenServer extends RunningServer {
  /** The server's folder: that of the hub's stores, or its environment's folder in `environments`. */
  readonly folder: string
}

export function writeServerFile(folder: RunFolder, server: RunningServer): void {
  const written: WrittenServer = { ...server, folder: realpathSync(folder.home) }
  writePrivateFile(folder.serverFile, `${JSON.stringify(written, undefined, 2)}\n`)
}

export function removeServerFile(folder: RunFolder): void {
  rmSync(folder.serverFile, { force: true })
}

/** Returns the server recorded in `server.json`, or undefined if there is none or its process has exited. */
export function readServerFile(folder: RunFolder): RunningServer | undefined {
  const written = readWritten(folder)
  if (written === undefined) return undefined
  const { folder: home, ...server } = written
  return home === realpathSync(folder.home) && isAlive(server.pid) ? server : undefined
}

function readWritten({ serverFile }: RunFolder): WrittenServer | undefined {
  return existsSync(serverFile) ? parse(readStoredFile(serverFile, MAX_RECORD_SIZE).toString()) : undefined
}

function parse(text: string): WrittenServer | undefined {
  const { pid, address, storeId, folder } = parseRecord(text) ?? {}
  return typeof pid === 'number' &&
    typeof address === 'string' &&
    URL.canParse(address) &&
    isLoopbackHost(new URL(address).hostname) &&
    typeof storeId === 'string' &&
    typeof folder === 'string'
    ? { pid, address, storeId, folder }
    : undefined
}
