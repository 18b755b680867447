/**
 * `server.json` says which process runs the embedded server of an environment, and at which address. The file is
 * ignored if that process has ended, or if the file was copied here with its folder: then it describes the server of
 * the original folder. It is also ignored if its address is not on this machine, as in a file that a repository brings.
 */
import { existsSync, realpathSync, rmSync } from 'node:fs'
import type { ContainerEndpoint } from './container-listener.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { isLoopbackHost } from '../../base/text/index.ts'
import type { RunFolder } from './run-folder.ts'
import { parseRecord } from '../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

export interface RunningServer {
  readonly pid: number
  /** `http://127.0.0.1:8200` */
  readonly address: string
  /** The id of its store, which also names the folder with the operator's credentials. */
  readonly storeId: string
  /** Where containers reach it, if it listens for them. */
  readonly containers?: ContainerEndpoint | undefined
}

/** As it is in the file. */
interface WrittenServer extends RunningServer {
  /** The server's folder: `.plenum`, or the one of its environment in `.plenum/environments`. */
  readonly folder: string
}

export function writeServerFile(folder: RunFolder, server: RunningServer): void {
  const written: WrittenServer = { ...server, folder: realpathSync(folder.home) }
  writePrivateFile(folder.serverFile, `${JSON.stringify(written, undefined, 2)}\n`)
}

export function removeServerFile(folder: RunFolder): void {
  rmSync(folder.serverFile, { force: true })
}

/** `undefined` if nothing runs, also if a crash left the file behind. */
export function readServerFile(folder: RunFolder): RunningServer | undefined {
  const written = readWritten(folder)
  if (written === undefined) return undefined
  const { folder: home, ...server } = written
  return home === realpathSync(folder.home) && isAlive(server.pid) ? server : undefined
}

/** The server that was started before its folder was moved here. A copied folder differs: its original still exists. */
export function readMovedServer(folder: RunFolder): RunningServer | undefined {
  const written = readWritten(folder)
  return written !== undefined && !existsSync(written.folder) && isAlive(written.pid) ? written : undefined
}

function readWritten({ serverFile }: RunFolder): WrittenServer | undefined {
  return existsSync(serverFile) ? parse(readStoredFile(serverFile, MAX_RECORD_SIZE).toString()) : undefined
}

function parse(text: string): WrittenServer | undefined {
  const { pid, address, storeId, folder, containers } = parseRecord(text) ?? {}
  return typeof pid === 'number' &&
    typeof address === 'string' &&
    URL.canParse(address) &&
    isLoopbackHost(new URL(address).hostname) &&
    typeof storeId === 'string' &&
    typeof folder === 'string'
    ? { pid, address, storeId, folder, ...(isContainerEndpoint(containers) ? { containers } : {}) }
    : undefined
}

function isContainerEndpoint(value: unknown): value is ContainerEndpoint {
  if (typeof value !== 'object' || value === null) return false
  const { address, authority } = value as Partial<Record<keyof ContainerEndpoint, unknown>>
  return typeof address === 'string' && typeof authority === 'string'
}

/** Signal 0 only asks whether a process exists. EPERM means that it does, and belongs to another user. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !isZombie(pid)
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM'
  }
}

/**
 * A zombie still answers to signals: a process that has ended, but that its parent has not collected. In a container
 * whose first process collects none it stays for good. Without /proc there is no way to know, and the process counts as
 * running.
 */
function isZombie(pid: number): boolean {
  const file = `/proc/${pid}/stat`
  if (!existsSync(file)) return false
  const stat = readStoredFile(file, MAX_RECORD_SIZE).toString()
  // The command's name is in parentheses and may hold any character; the state comes after it.
  return stat.slice(stat.lastIndexOf(')') + 2).startsWith('Z')
}
