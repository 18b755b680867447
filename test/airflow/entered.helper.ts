/**
 * Connections and variables as a person enters them into Airflow, and `Editor`, the interface of the ways to do that
 * (api-server.helper.ts, commands.helper.ts). Each way goes through Airflow's own code, so that the rows are those that a
 * real hub has.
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
  /** What Python reads from that text, in the form of found.py. */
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
 * A way to edit what is in Airflow's database. Each call resolves when Airflow has stored the change, and fails when
 * Airflow refuses it.
 */
export interface Editor {
  create(entered: Entered): Promise<void>
  /** Replaces all fields of an object that exists. */
  edit(entered: Entered): Promise<void>
  remove(entered: Pick<Entered, 'kind' | 'id'>): Promise<void>
  stop(): Promise<void>
}

const text = (value: string | null): Json => (value === null ? null : { str: value })

/** What a VaultBackend must return for the object, in the form of found.py. */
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
