/**
 * Decrypts a row of Airflow's database and converts it to a connection or variable in the form that is stored in Vault.
 *
 * Invariant: rows are read independently. An unreadable row becomes a finding that identifies the row but includes none
 * of its values. Whether a value is encrypted is determined by the row's flags, not by how the value looks.
 */
import { storedFields } from '../../../airflow/stored.ts'
import { isEmptied, type RawRow } from '../../../airflow/db/index.ts'
import { Fernet, FernetError } from '../../../airflow/index.ts'
import { type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { MAX_NESTING_DEPTH } from '../../../base/text/index.ts'
import { type Finding, type FoundEntry, ImportError, type Note, type Origin, type Problem } from '../found.ts'
import { keptTypeNotes } from '../kept-type.ts'
import { type ExtraReading, readExtra } from '../extra-text.ts'
import { plural } from '../../../base/text/plural.ts'

export type RowReading =
  | { readonly kind: 'found'; readonly found: FoundEntry }
  | { readonly kind: 'finding'; readonly finding: Finding }
  /** The row was emptied by `import finish`. */
  | { readonly kind: 'blanked' }

export interface RowReader {
  /** A description of the keys for the import report, such as `2 Fernet keys`. */
  readonly fact: string
  read(row: RawRow): RowReading
}

/**
 * @param keys The value of `[core] fernet_key`. Empty if Airflow does not use encryption, and undefined if unknown.
 * @throws {ImportError} 'import-fernet-key' if a key is invalid. The message says which one.
 */
export function createRowReader(keys: Sensitive<string> | undefined): RowReader {
  const cipher = cipherOf(keys)
  return {
    fact: cipher.fact,
    read(row) {
      if (isEmptied(row)) return { kind: 'blanked' }
      const refuse = (problem: Problem): RowReading => ({ kind: 'finding', finding: findingOf(row, problem) })
      if (row.unreadable !== undefined) return refuse(unreadableBytes(row.unreadable))
      if (row.key === '') return refuse(NO_ID)
      try {
        return { kind: 'found', found: row.table === 'connection' ? connection(row, cipher) : variable(row, cipher) }
      } catch (error) {
        if (error instanceof RowProblem) return refuse(error.problem)
        throw error
      }
    },
  }
}

/** Converts what Airflow returned for a lookup. Its objects have the fields of its database rows. */
export function readLookedUp(
  table: RawRow['table'],
  key: string,
  fields: Readonly<Record<string, string>>,
): RowReading {
  const { value: val = null, port = '', ...rest } = fields
  const columns = { ...rest, val, port: /^\d+$/.test(port) ? Number(port) : port }
  return createRowReader(undefined).read({ table, rowId: 0, key, columns })
}

/** Aborts reading the current row. Always caught within this file. */
class RowProblem extends Error {
  override readonly name = 'RowProblem'
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.text)
    this.problem = problem
  }
}

function rowOrigin({ table, rowId }: Pick<RawRow, 'table' | 'rowId'>): Origin {
  return { source: 'airflow-db', where: `${table} row ${rowId}`, place: { kind: 'row', table, rowId } }
}

function findingOf(row: RawRow, { severity, code, text, hint }: Problem): Finding {
  return { severity, code, where: rowOrigin(row).where, id: row.key === '' ? undefined : row.key, text, hint }
}

function connection(row: RawRow, cipher: Cipher): FoundEntry {
  const { columns } = row
  const type = textIn(row, 'conn_type') ?? ''
  const notes: Note[] = typeNotes(type)
  const password = decrypted(row, 'password', 'is_encrypted', cipher)
  const extra = extraOf(decrypted(row, 'extra', 'is_extra_encrypted', cipher))
  const fields: Readonly<Record<string, Json | undefined>> = {
    conn_type: type,
    description: textIn(row, 'description'),
    host: textIn(row, 'host'),
    login: textIn(row, 'login'),
    password,
    schema: textIn(row, 'schema'),
    port: portOf(columns['port'] ?? null, notes),
    extra,
  }
  return {
    kind: 'connection',
    id: row.key,
    data: sensitive(storedFields(fields)),
    description: textIn(row, 'description'),
    team: teamOf(row),
    origin: rowOrigin(row),
    notes,
  }
}

function variable(row: RawRow, cipher: Cipher): FoundEntry {
  const value = decrypted(row, 'val', 'is_encrypted', cipher)
  if (value === undefined) throw new RowProblem(NO_VALUE)
  return {
    kind: 'variable',
    id: row.key,
    data: sensitive({ value }),
    description: textIn(row, 'description'),
    team: teamOf(row),
    origin: rowOrigin(row),
    notes: [],
  }
}

function textIn({ columns }: RawRow, name: string): string | undefined {
  const value = columns[name]
  return value === undefined || value === null ? undefined : String(value)
}

/**
 * Returns the name of the team that owns the row. Falls back to the team's id, so that the row never appears unowned.
 */
function teamOf(row: RawRow): string | undefined {
  return row.team ?? textIn(row, 'team_name') ?? textIn(row, 'team_id')
}

function typeNotes(type: string): Note[] {
  if (type === '')
    return [{ kind: 'dialect', text: 'the connection has no type: Airflow can read it, but cannot find a hook for it' }]
  const notes = [...keptTypeNotes(type)]
  if (!/^[\w.-]{1,500}$/.test(type)) {
    notes.push({
      kind: 'dialect',
      text: 'the connection type has characters that are not used in any known type; it is imported unchanged',
    })
  }
  return notes
}

const MAX_PORT = 65_535

function portOf(port: RawRow['columns'][string], notes: Note[]): number | undefined {
  if (port === null || port === '') return undefined
  const number = typeof port === 'string' && /^\s*[+-]?\d{1,15}\s*$/.test(port) ? Number(port) : port
  if (typeof number !== 'number' || !Number.isSafeInteger(number)) throw new RowProblem(BAD_PORT)
  if (typeof port === 'string')
    notes.push({ kind: 'normalised', text: 'the port is a string in the database and is imported as a number' })
  if (number < 0 || number > MAX_PORT) {
    notes.push({
      kind: 'dialect',
      text: `port ${number} is outside the range 0 to ${MAX_PORT} (imported unchanged)`,
    })
  }
  return number
}

function extraOf(text: string | undefined): Json | undefined {
  const extra = readExtra(text ?? '')
  if (extra.kind === 'refused') throw new RowProblem(badExtra(extra.why))
  return extra.kind === 'none' ? undefined : extra.value
}

/**
 * Returns a column's plaintext, or undefined if the column is null. Empty strings are handled as in Airflow. In a
 * connection, they are returned unchanged. In a variable that is flagged as encrypted, they cause a decryption error.
 */
function decrypted(row: RawRow, column: string, flag: string, cipher: Cipher): string | undefined {
  const value = textIn(row, column)
  const isEncrypted = row.columns[flag] === true
  if (value === undefined || (value === '' && row.table === 'connection')) return value
  return isEncrypted ? cipher.decrypt(value, column) : value
}

type BadExtra = Extract<ExtraReading, { kind: 'refused' }>

interface Cipher {
  readonly fact: string
  /** @throws {RowProblem} */
  decrypt(token: string, column: string): string
}

function cipherOf(keys: Sensitive<string> | undefined): Cipher {
  const count = keys === undefined || keys.reveal().trim() === '' ? 0 : keys.reveal().split(',').length
  if (keys === undefined || count === 0) {
    const fact = keys === undefined ? 'no Fernet key specified' : 'Airflow has no Fernet key'
    return {
      fact,
      decrypt(_, column) {
        throw new RowProblem(noKey(column))
      },
    }
  }
  const fernet = fernetOf(keys)
  return {
    fact: plural(count, 'Fernet key'),
    decrypt(token, column) {
      try {
        return fernet.decrypt(token).reveal()
      } catch (error) {
        if (error instanceof FernetError) throw new RowProblem(lostKey(column, count))
        throw error
      }
    },
  }
}

function fernetOf(keys: Sensitive<string>): Fernet {
  try {
    return new Fernet(keys)
  } catch (cause) {
    if (!(cause instanceof FernetError)) throw cause
    throw new ImportError('import-fernet-key', cause.message, {
      hint: 'pass the exact value of [core] fernet_key, with all keys separated by commas',
      cause,
    })
  }
}

function noKey(column: string): Problem {
  return {
    severity: 'error',
    code: 'import-row-encrypted',
    text: `the ${column} column is encrypted, but no Fernet key is available`,
    hint: 'save the value of [core] fernet_key in a file, and pass that file with --fernet-key-file',
  }
}

function lostKey(column: string, count: number): Problem {
  const keys = count === 1 ? 'the Fernet key cannot decrypt' : `none of the ${count} Fernet keys can decrypt`
  return {
    severity: 'error',
    code: 'import-row-key-lost',
    text: `${keys} the ${column} column: the value was encrypted with a different key, or has been altered`,
    hint: 'add the old key to the list of Fernet keys, or enter the value again in Airflow (which cannot decrypt it either)',
  }
}

function unreadableBytes(columns: readonly string[]): Problem {
  return {
    severity: 'error',
    code: 'import-row-bytes',
    text: `the row contains binary data in the ${columns.join(', ')} ${columns.length === 1 ? 'column' : 'columns'}`,
    hint: 'enter the value again in Airflow',
  }
}

const BAD_EXTRA: Readonly<Record<BadExtra['why'], string>> = {
  text: 'not valid JSON, so Airflow 3 cannot use the connection',
  json: 'valid JSON but not an object, so Airflow 3 cannot use the connection',
  deep: `nested more than ${MAX_NESTING_DEPTH} levels deep`,
}

function badExtra(why: BadExtra['why']): Problem {
  return {
    severity: 'error',
    code: 'import-row-extra',
    text: `the extra field is ${BAD_EXTRA[why]}`,
    hint:
      why === 'deep'
        ? 'reduce the nesting in the extra field'
        : 'change the extra field to a JSON object in Airflow (NaN and Infinity are not valid JSON)',
  }
}

const BAD_PORT: Problem = {
  severity: 'error',
  code: 'import-row-port',
  text: 'the port is not an integer',
  hint: 'correct the port in Airflow',
}

const NO_ID: Problem = {
  severity: 'error',
  code: 'import-row-id',
  text: 'the row has an empty conn_id or key, so Airflow cannot look it up',
  hint: 'set the conn_id (for a connection) or key (for a variable), or delete the row',
}

const NO_VALUE: Problem = {
  severity: 'warning',
  code: 'import-row-empty',
  text: 'the variable has no value, so Airflow treats it as missing',
  hint: 'set a value in Airflow, or delete the variable',
}
