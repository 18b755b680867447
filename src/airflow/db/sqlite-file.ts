/**
 * Opens Airflow's SQLite file without leaving files next to it.
 *
 * In WAL mode, SQLite creates `-wal` and `-shm` files on opening, and a read-only connection never removes them. They
 * belong to whoever created them, so they can stop Airflow from writing to its own database.
 */
import { accessSync, constants, readSync, realpathSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { AirflowDatabaseError } from './errors.ts'
import { type Attempt, failed } from './failures.ts'
import { errorCode } from '../../base/findings/coded-error.ts'
import { withFile } from '../../base/text/file.ts'

/**
 * Runs `read` on one committed state of the database.
 * @throws {AirflowDatabaseError} with the failure 'busy' if the file changed meanwhile. The caller can try again.
 */
export function readSqliteFile<T>(path: string, attempt: Attempt, read: (database: DatabaseSync) => T): T {
  const { file, modified, isWal, hasLog } = inspect(path, attempt, constants.R_OK)
  // Without a log, the file is the whole database. `immutable` reads it without creating one, and takes no lock.
  const isUnlocked = isWal && !hasLog
  const url = urlOf(file, isUnlocked ? 'immutable=1' : 'readonly_shm=1')
  const requireUnchanged = (): void => {
    if (isUnlocked && statSync(file, { bigint: true }).mtimeNs !== modified) throw failed('busy', attempt)
  }
  const database = new DatabaseSync(url, { readOnly: true })
  try {
    database.exec('PRAGMA temp_store = MEMORY; BEGIN')
    return read(database)
  } finally {
    database.close()
    // This also replaces the error of a read that a concurrent write made look corrupt.
    requireUnchanged()
  }
}

/** The last writable connection to close removes the `-wal` and `-shm` files. */
export function openSqliteForWriting(path: string, attempt: Attempt): DatabaseSync {
  // Without the check for write access, SQLite would open the file read-only.
  const { file } = inspect(path, attempt, constants.R_OK | constants.W_OK)
  return new DatabaseSync(urlOf(file, 'mode=rw'), { enableForeignKeyConstraints: false })
}

const urlOf = (file: string, parameters: string): URL => new URL(`?${parameters}`, pathToFileURL(file))

interface SqliteFile {
  readonly file: string
  readonly modified: bigint
  readonly isWal: boolean
  readonly hasLog: boolean
}

const MAGIC = 'SQLite format 3\0'
const READ_VERSION_AT = 19
const WAL_VERSION = 2

function inspect(path: string, { label }: Attempt, access: number): SqliteFile {
  try {
    const file = realpathSync(path)
    accessSync(file, access)
    const header = Buffer.alloc(READ_VERSION_AT + 1)
    withFile(file, 'r', (descriptor) => readSync(descriptor, header))
    if (header.toString('latin1', 0, MAGIC.length) !== MAGIC) throw notDatabase(label)
    const { mtimeNs, uid } = statSync(file, { bigint: true })
    const hasLog = (statSync(`${file}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0
    // Airflow can remove its log at any moment, and SQLite would then create another.
    if (hasLog && createsForeignFiles(dirname(file), Number(uid))) throw otherOwner(label)
    return { file, modified: mtimeNs, isWal: header[READ_VERSION_AT] === WAL_VERSION, hasLog }
  } catch (error) {
    throw error instanceof AirflowDatabaseError ? error : inaccessible(error, label)
  }
}

/** Under root, SQLite gives the files that it creates to the database's owner. */
function createsForeignFiles(folder: string, owner: number): boolean {
  const user = process.geteuid?.() ?? owner
  if (user === owner || user === 0) return false
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

function notDatabase(label: string): AirflowDatabaseError {
  return new AirflowDatabaseError('import-database-file', `${label}: not a SQLite database`, { hint: 'check the path' })
}

function otherOwner(label: string): AirflowDatabaseError {
  return new AirflowDatabaseError('import-database-permission', `${label}: another user has the database open`, {
    hint: "stop Airflow, or run the command as Airflow's user",
  })
}

function inaccessible(cause: unknown, label: string): AirflowDatabaseError {
  if (['EACCES', 'EPERM', 'EROFS'].includes(errorCode(cause) ?? '')) {
    return new AirflowDatabaseError('import-database-permission', `${label}: permission denied`, {
      hint: "run the command as Airflow's user, or give the current user access to the file",
      cause,
    })
  }
  return new AirflowDatabaseError('import-database-file', `${label}: cannot read the file`, {
    hint: 'check that the file exists; `airflow db migrate` creates it',
    cause,
  })
}
