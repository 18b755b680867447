/**
 * Copies a SQLite database while others write to it, so that the copy shows one committed state.
 *
 * Invariant: the source is only read, no byte beside it is written, and no lock is taken: Airflow never waits for us.
 *
 * Why the copy is one state, without a lock:
 *
 *   WAL       The database is copied before its log is read. What a checkpoint writes into the database meanwhile is
 *             also in the log, unless the log was begun again. Its header shows that, and then the copy is made again.
 *   journal   The copy counts only if nothing was written meanwhile, which sizes and times of the files show. A
 *             transaction under way is rolled back in the copy. Times are only as fine as the kernel's clock, so a file
 *             that was written a moment ago is not copied yet.
 */
import { existsSync, promises, readSync, realpathSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { AirflowDatabaseError } from './errors.ts'
import { applyJournal, applyWal, clearWalMark, withFile } from './sqlite-wal.ts'

/** Equal when nothing was written between two looks. */
export type SourceState = string & { readonly __sourceState: never }

interface Look {
  readonly isWal: boolean
  /** The log's header; empty when there is no log. */
  readonly walHeader: string
  readonly state: SourceState
  /** When database or journal was last written. Unix ms. */
  readonly writtenAt: number
}

const SETTLE_MS = 25

/**
 * Tries again for `patienceMs` while others write to the database.
 * @throws {AirflowDatabaseError} 'import-database-file', 'import-database-permission', 'import-database-busy'
 */
export async function copyDatabase(
  path: string,
  copy: string,
  label: string,
  patienceMs: number,
): Promise<SourceState> {
  const source = realPath(path, label)
  const giveUpAt = Date.now() + patienceMs
  for (;;) {
    const before = look(source, label)
    const isSettled = before.isWal || Date.now() - before.writtenAt > SETTLE_MS
    if (isSettled && (await isCopied(source, copy, before, label))) return before.state
    if (Date.now() > giveUpAt) {
      throw new AirflowDatabaseError('import-database-busy', `${label}: it is written to all the time`, {
        hint: 'try again in a moment, or stop the scheduler for it',
      })
    }
    await sleep(SETTLE_MS)
  }
}

/** @throws {AirflowDatabaseError} 'import-database-file' or 'import-database-permission' */
export function sourceState(path: string, label: string): SourceState {
  return look(realPath(path, label), label).state
}

async function isCopied(source: string, copy: string, before: Look, label: string): Promise<boolean> {
  await promises.copyFile(source, copy)
  // The source may be write-protected, and the copy is not to be.
  await promises.chmod(copy, 0o600)
  const log = `${source}${before.isWal ? '-wal' : '-journal'}`
  try {
    if (existsSync(log)) (before.isWal ? applyWal : applyJournal)(log, copy)
    else if (before.isWal) clearWalMark(copy)
  } catch (error) {
    // The log was deleted meanwhile, because its transaction has ended.
    if (isSystemError(error, 'ENOENT')) return false
    throw error
  }
  const after = look(source, label)
  if (after.isWal !== before.isWal) return false
  return before.isWal && before.walHeader !== '' ? after.walHeader === before.walHeader : after.state === before.state
}

const MAGIC = 'SQLite format 3\0'
const HEADER_BYTES = 100

function look(source: string, label: string): Look {
  try {
    const header = headOf(source, HEADER_BYTES)
    if (header.toString('latin1', 0, MAGIC.length) !== MAGIC) throw notDatabase(label)
    const isWal = header[19] === 2
    const log = `${source}${isWal ? '-wal' : '-journal'}`
    const files = [source, log].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }))
    const walHeader = isWal && files[1] !== undefined ? headOf(log, 32).toString('hex') : ''
    const facts = files.map((stat) => (stat === undefined ? '-' : `${stat.ino}:${stat.size}:${stat.mtimeNs}`))
    return {
      isWal,
      walHeader,
      state: [...facts, walHeader, header.toString('hex')].join('|') as SourceState,
      writtenAt: Math.max(...files.map((stat) => Number(stat?.mtimeMs ?? 0n))),
    }
  } catch (error) {
    throw error instanceof AirflowDatabaseError ? error : unreadable(error, label)
  }
}

function headOf(path: string, bytes: number): Buffer {
  const buffer = Buffer.alloc(bytes)
  const length = withFile(path, 'r', (file) => readSync(file, buffer, 0, bytes, 0))
  return buffer.subarray(0, length)
}

function realPath(path: string, label: string): string {
  try {
    return realpathSync(path)
  } catch (error) {
    throw unreadable(error, label)
  }
}

function notDatabase(label: string): AirflowDatabaseError {
  return new AirflowDatabaseError('import-database-file', `${label}: this is no SQLite database`, {
    hint: 'is the path right?',
  })
}

function unreadable(cause: unknown, label: string): AirflowDatabaseError {
  if (isSystemError(cause, 'EACCES') || isSystemError(cause, 'EPERM')) {
    return new AirflowDatabaseError('import-database-permission', `${label}: you may not read it`, {
      hint: 'run this as the user of Airflow, or give this user the right to read the file',
      cause,
    })
  }
  return new AirflowDatabaseError('import-database-file', `${label}: it cannot be read`, {
    hint: 'is there such a file? Airflow makes it with `airflow db migrate`',
    cause,
  })
}

function isSystemError(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code
}
