/**
 * The form in which every source returns what it holds: connections, variables and secrets as Vault will hold them, and
 * environment variables that Airflow does not know.
 *
 * Invariants: a value is wrapped (`Sensitive`) when it is read. Notes and findings never hold a piece of a value.
 * Whatever cannot be read becomes a finding that names the object, and everything else is still read.
 */
import type { JsonObject } from '../../airflow/index.ts'
import type { Finding, FindingCode } from '../../base/findings/index.ts'
import type { CustomMetadata } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export type { Finding }

/** A finding without its place and its object. */
export type Problem = Pick<Finding, 'severity' | 'code' | 'text' | 'hint'>

/** The sources as `plenum import` names them, in the order of its help. */
export const SOURCE_KINDS = [
  'airflow-db',
  'airflow-export',
  'env-file',
  'compose',
  'airflow-settings',
  'helm',
  'vault',
] as const
export type SourceKind = (typeof SOURCE_KINDS)[number]

/** Where a value is, so that `--finish` finds it again. */
export type ValueLocation =
  | { readonly kind: 'row'; readonly table: 'connection' | 'variable'; readonly rowId: number }
  /** Lines `line` to `lastLine` (from 1, both included) of a file (absolute path) set this name. */
  | {
      readonly kind: 'lines'
      readonly file: string
      readonly line: number
      readonly lastLine: number
      readonly name: string
      /** In chart values: all entries that have to be removed with it, itself included. */
      readonly parts?: readonly Part[]
    }
  /** One entry of a file that is not edited line by line: an export, a settings file, a manifest. */
  | {
      readonly kind: 'file'
      readonly file: string
      /** The environment variable, if it is one. */
      readonly name?: string
      /** What to do about it, if that is not the same for the whole source. */
      readonly instruction?: string
    }
  | { readonly kind: 'vault'; readonly path: string; readonly version: number }

/** An entry of chart values: an item of an `env` or `secret` list, or a key of a Secret or ConfigMap. */
export interface Part {
  readonly file: string
  readonly line: number
  readonly lastLine: number
  readonly name: string
  /** For a key, the name of its Secret or ConfigMap. */
  readonly holder?: string | undefined
}

export interface Origin {
  readonly source: SourceKind
  /** For people: `.env:12`, `docker-compose.yml:14:7`, `connection row 17`. Paths as the caller gave them. */
  readonly where: string
  readonly place: ValueLocation
}

/**
 * Something to know about an object that was read.
 *
 *   lossy        the format lost something before Plenum saw it
 *   normalised   Airflow reads something else than is written; the text names both
 *   dialect      other readers of this file see something else
 *   kept-aside   something goes to custom_metadata or nowhere, because Vault's data has no place for it
 */
export interface Note {
  readonly kind: 'lossy' | 'normalised' | 'dialect' | 'kept-aside'
  readonly text: string
}

interface FoundAs<Kind extends string> {
  readonly kind: Kind
  /**
   * connection  conn_id; the stored form: Airflow's eight keys, empty ones left out, `extra` an object, or its own text
   *             where its numbers would change
   * variable    key; `{"value": "<text>"}`
   * secret      `<project>/<name>` or `<name>`; the data as it is
   * name        an environment variable that is no Airflow object; `{"value": "<text>"}`
   */
  readonly id: string
  /**
   * The environment variable in which the connection or variable stood. `id` is then in lower case, however DAGs spell
   * it.
   */
  readonly environmentName?: string | undefined
  /**
   * Variables in the value whose text no file supplies: they came from the calling shell, or were replaced by their
   * default. Includes those reached through `.env`, and a bare `NAME` that is passed through. Absent if there are none.
   */
  readonly fromShell?: readonly string[]
  readonly data: Sensitive<JsonObject>
  readonly description: string | undefined
  readonly team: string | undefined
  /** The custom metadata that others than Plenum gave it in another Vault. */
  readonly customMetadata?: CustomMetadata | undefined
  readonly origin: Origin
  readonly notes: readonly Note[]
}

export type FoundEntry = FoundAs<'connection'> | FoundAs<'variable'> | FoundAs<'secret'> | FoundAs<'name'>

/** One setting of the keyword arguments of Airflow's secrets backend. */
export interface BackendArguments {
  readonly from: 'value' | 'command' | 'secret'
  /** The JSON, the command that prints it, or the name of the Kubernetes Secret that has it. */
  readonly text: Sensitive<string>
}

export interface Reading {
  readonly source: SourceKind
  /** For people, without credentials: `PostgreSQL at db.example.com:5432/airflow`, `.env`. */
  readonly label: string
  /** Lines for the report: `Airflow 3.3 by its columns`, `2 Fernet keys`. */
  readonly facts: readonly string[]
  /** Versions of the Airflow that the source belongs to, where it tells them. */
  readonly versions?: readonly DetectedVersion[] | undefined
  /** Only chart values have it: the variables that tasks get, with the options of `config` under the names of their variables. */
  readonly environment?: ReadonlyMap<string, Sensitive<string>>
  /** Only chart values have it: the backend's arguments in every component. */
  readonly backendArguments?: readonly BackendArguments[]
  readonly found: readonly FoundEntry[]
  readonly findings: readonly Finding[]
}

/**
 * Ends an import that cannot be carried out at all: a wrong DSN, a missing file, an invalid Fernet key or map file. Its
 * codes begin with `import-`, except `address-untrusted`.
 */
export class ImportError extends CodedError<FindingCode> {
  override readonly name = 'ImportError'
}

export interface DetectedVersion {
  readonly of: 'airflow' | 'provider'
  /**
   * The possible versions, the oldest first: `['2.9.3']`, `['2.10', '2.11']`. Empty: the source belongs to an Airflow,
   * but does not show which.
   */
  readonly versions: readonly string[]
  /** For people: `docker-compose.yml:3:12`, `the database`. */
  readonly where: string
}
