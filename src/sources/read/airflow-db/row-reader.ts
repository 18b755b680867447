/**
 * Turns a row of Airflow's database into a connection or variable in the form that Vault will hold, and decrypts it.
 *
 * Invariant: each row is read by itself. One that cannot be read is a finding that names it and shows no piece of it.
 * The row's flags decide whether a value is encrypted, not how the value looks.
 */
import { isEmptied, type RawRow } from '../../../airflow/db/index.ts'
import { Fernet, FernetError, type JsonObject } from '../../../airflow/index.ts'
import { type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { DEEPEST } from '../../../base/text/index.ts'
import { type Finding, type FoundEntry, ImportError, type Note, type Origin, type Problem } from '../found.ts'
import { keptTypeNotes } from '../kept-type.ts'
import { type ExtraReading, readExtra } from '../extra-text.ts'
import { plural } from '../../../base/text/plural.ts'

export type RowReading =
  | { readonly kind: 'found'; readonly found: FoundEntry }
  | { readonly kind: 'finding'; readonly finding: Finding }
  /** `--finish` has emptied this row. */
  | { readonly kind: 'blanked' }

export interface RowReader {
  /** A line for the report: `2 Fernet keys`. */
  readonly fact: string
  read(row: RawRow): RowReading
}

/**
 * @param keys The value of `[core] fernet_key`; `''`: Airflow encrypts nothing; undefined: not known.
 * @throws {ImportError} 'import-fernet-key', which says which of them is no key.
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

/** Ends the reading of one row. Never leaves this file. */
class RowProblem extends Error {
  override readonly name = 'RowProblem'
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.text)
    this.problem = problem
  }
}

function rowPlace({ table, rowId }: Pick<RawRow, 'table' | 'rowId'>): Origin {
  return { source: 'airflow-db', where: `${table} row ${rowId}`, place: { kind: 'row', table, rowId } }
}

function findingOf(row: RawRow, { severity, code, text, hint }: Problem): Finding {
  return { severity, code, where: rowPlace(row).where, id: row.key === '' ? undefined : row.key, text, hint }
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
  const filled = Object.entries(fields).filter(([, value]) => value !== undefined && value !== '')
  return {
    kind: 'connection',
    id: row.key,
    data: sensitive(Object.fromEntries(filled) as JsonObject),
    description: textIn(row, 'description'),
    team: teamOf(row),
    origin: rowPlace(row),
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
    origin: rowPlace(row),
    notes: [],
  }
}

function textIn({ columns }: RawRow, name: string): string | undefined {
  const value = columns[name]
  return value === undefined || value === null ? undefined : String(value)
}

/** The team's name, or else its id, which still says that the row belongs to a team. */
function teamOf(row: RawRow): string | undefined {
  return row.team ?? textIn(row, 'team_name') ?? textIn(row, 'team_id')
}

function typeNotes(type: string): Note[] {
  if (type === '') return [{ kind: 'dialect', text: 'it has no type: Airflow reads it, and finds no hook for it' }]
  const notes = [...keptTypeNotes(type)]
  if (!/^[\w.-]{1,500}$/.test(type)) {
    notes.push({ kind: 'dialect', text: 'its type has characters that no type of a hook has; it is stored as it is' })
  }
  return notes
}

const HIGHEST_PORT = 65_535

function portOf(port: RawRow['columns'][string], notes: Note[]): number | undefined {
  if (port === null || port === '') return undefined
  const number = typeof port === 'string' && /^\s*[+-]?\d{1,15}\s*$/.test(port) ? Number(port) : port
  if (typeof number !== 'number' || !Number.isSafeInteger(number)) throw new RowProblem(BAD_PORT)
  if (typeof port === 'string')
    notes.push({ kind: 'normalised', text: 'its port is text in the database, and is stored as a number' })
  if (number < 0 || number > HIGHEST_PORT) {
    notes.push({
      kind: 'dialect',
      text: `its port is ${number}, which is none (0 to ${HIGHEST_PORT}); it is stored as it is`,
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
 * The clear text of a column; undefined for null. Empty text in a connection is never decrypted. In a variable that is
 * marked as encrypted it is, and that fails, as it does in Airflow.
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
    const fact = keys === undefined ? 'no Fernet key given' : 'Airflow has no Fernet key'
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
      hint: 'give the value of [core] fernet_key as it is: all keys, separated by commas',
      cause,
    })
  }
}

function noKey(column: string): Problem {
  return {
    severity: 'error',
    code: 'import-row-encrypted',
    text: `its ${column} is encrypted, and there is no Fernet key`,
    hint: 'give the value of [core] fernet_key with --fernet-key-file',
  }
}

function lostKey(column: string, count: number): Problem {
  const keys = count === 1 ? 'the Fernet key does not open' : `none of the ${count} Fernet keys opens`
  return {
    severity: 'error',
    code: 'import-row-key-lost',
    text: `${keys} its ${column}: it was encrypted with another key, or altered`,
    hint: 'Airflow cannot read it either; add the old key to the list, or enter the value again in Airflow',
  }
}

function unreadableBytes(columns: readonly string[]): Problem {
  return {
    severity: 'error',
    code: 'import-row-bytes',
    text: `its ${columns.join(', ')} ${columns.length === 1 ? 'holds' : 'hold'} bytes that are no text`,
    hint: 'enter the value again in Airflow',
  }
}

const BAD_EXTRA: Readonly<Record<BadExtra['why'], string>> = {
  text: 'not JSON: Airflow 3 cannot use the connection',
  json: 'JSON, but no object: Airflow 3 cannot use the connection',
  deep: `nested deeper than ${DEEPEST} levels`,
}

function badExtra(why: BadExtra['why']): Problem {
  return {
    severity: 'error',
    code: 'import-row-extra',
    text: `its extra is ${BAD_EXTRA[why]}`,
    hint: why === 'deep' ? 'make it flatter' : 'make it a JSON object in Airflow; NaN and Infinity are not JSON',
  }
}

const BAD_PORT: Problem = {
  severity: 'error',
  code: 'import-row-port',
  text: 'its port is not a whole number',
  hint: 'correct it in Airflow',
}

const NO_ID: Problem = {
  severity: 'error',
  code: 'import-row-id',
  text: 'it has no id, and nobody can ask for it',
  hint: 'delete the row, or give it an id',
}

const NO_VALUE: Problem = {
  severity: 'warning',
  code: 'import-row-empty',
  text: 'it has no value, so that Airflow says it does not exist',
  hint: 'give it a value in Airflow, or delete it',
}
