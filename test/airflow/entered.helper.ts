/**
 * Types for connections and variables as a user enters them in Airflow, and the `Editor` interface that
 * api-server.helper.ts and commands.helper.ts implement. Each editor uses Airflow's own code, so the database rows
 * match those of a real hub.
 */
import type { Json } from '../../src/base/sensitive/index.ts'

export interface EnteredConnection {
  readonly kind: 'connection'
  readonly id: string
  readonly connType: string
  readonly description: string | null
  readonly host: string | null
  readonly login: string | null
  readonly password: string | null
  readonly schema: string | null
  readonly port: number | null
  readonly extra: EnteredExtra | null
}

export interface EnteredExtra {
  /** The text as it is typed into the form. */
  readonly text: string
  /** The value that Python parses from `text`, in found.py's format. */
  readonly found: Json
}

export interface EnteredVariable {
  readonly kind: 'variable'
  readonly id: string
  readonly value: string
  readonly description: string | null
}

export type Entered = EnteredConnection | EnteredVariable

/**
 * Edits entries in Airflow's database. Each call resolves once Airflow has stored the change, and fails if Airflow
 * rejects it.
 */
export interface Editor {
  create(entered: Entered): Promise<void>
  /** Replaces all fields of an existing entry. */
  edit(entered: Entered): Promise<void>
  remove(entered: Pick<Entered, 'kind' | 'id'>): Promise<void>
  stop(): Promise<void>
}

const text = (value: string | null): Json => (value === null ? null : { str: value })

/** Returns the value that a VaultBackend must return for the entry, in found.py's format. */
export function asFound(entered: Entered): Json {
  if (entered.kind === 'variable') return { str: entered.value }
  const { connType, description, host, login, password, schema, port, extra } = entered
  return {
    conn_type: text(connType),
    description: text(description),
    host: text(host),
    login: text(login),
    password: text(password),
    schema: text(schema),
    port: port === null ? null : { int: String(port) },
    extra_dejson: extra?.found ?? { dict: {} },
  }
}
