/**
 * The types that every import source returns. Connections, variables and secrets are already in the format for Vault.
 * Ordinary environment variables, which Airflow does not read, are returned as entries of kind `name`.
 *
 * Invariants: a value is wrapped in `Sensitive` as soon as it is read. Notes and findings never contain any part of a
 * value. An entry that cannot be read becomes a finding, and the other entries are still read.
 */
import { EXPANSION_HINT, EXPANSION_TOO_LARGE } from '../../base/text/expansion-budget.ts'
import type { JsonObject } from '../../airflow/index.ts'
import type { Finding, FindingCode } from '../../base/findings/index.ts'
import type { CustomMetadata } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export type { Finding }

/** A finding without its location and entry id. */
export type Problem = Pick<Finding, 'severity' | 'code' | 'text' | 'hint'>

/** The source names that `plenum import` accepts, in the order in which its help lists them. */
export const SOURCE_KINDS = [
  'airflow-db',
  'airflow-export',
  'env-file',
  'compose',
  'airflow-settings',
  'helm',
  'vault',
  'backend',
] as const
export type SourceKind = (typeof SOURCE_KINDS)[number]

/** The location of a value in its source, so that `import finish` can find it again. */
export type ValueLocation =
  | { readonly kind: 'row'; readonly table: 'connection' | 'variable'; readonly rowId: number }
  /** The lines that set `name`. `file` is an absolute path, and the line numbers are 1-based and inclusive. */
  | {
      readonly kind: 'lines'
      readonly file: string
      readonly line: number
      readonly lastLine: number
      readonly name: string
      /**
       * For Helm values files: every YAML item to delete when this entry is removed, including the item at this
       * location.
       */
      readonly parts?: readonly Part[]
    }
  /** An entry in a file that Plenum does not edit line by line, such as an export, a settings file or a manifest. */
  | {
      readonly kind: 'file'
      readonly file: string
      /** The name of the environment variable, if the entry came from one. */
      readonly name?: string
      /**
       * Tells the user how to remove this entry from its file. Overrides the default instructions for this kind of
       * source.
       */
      readonly instruction?: string
    }
  | { readonly kind: 'vault'; readonly path: string; readonly version: number }
  /** `option` is the Airflow option that gets this value, such as `core.fernet_key`. */
  | { readonly kind: 'backend'; readonly option: string | undefined }

/** One item in chart values: an element of an `env` or `secret` list, or a key of a Secret or ConfigMap. */
export interface Part {
  readonly file: string
  readonly line: number
  readonly lastLine: number
  readonly name: string
  /** The name of the Kubernetes Secret or ConfigMap that contains the item. Undefined for an element of a list. */
  readonly holder?: string | undefined
}

export interface Origin {
  readonly source: SourceKind
  /**
   * The location to show to the user: `.env:12`, `docker-compose.yml:14:7`, `connection row 17`. Paths are as the
   * caller passed them.
   */
  readonly where: string
  readonly place: ValueLocation
}

/**
 * A remark for the user about an entry that was read. The kinds are:
 *
 *   lossy        the source format lost information before Plenum read it
 *   normalised   Airflow interprets the entry differently from how it is written, and the note gives both forms
 *   dialect      other programs that read the same file get a different value
 *   kept-aside   a field does not fit in the secret's data, so it is moved to custom_metadata or dropped
 */
export interface Note {
  readonly kind: 'lossy' | 'normalised' | 'dialect' | 'kept-aside'
  readonly text: string
}

interface FoundAs<Kind extends string> {
  readonly kind: Kind
  /**
   * The entry's id. Its meaning and the form of `data` depend on `kind`:
   *
   * - connection: the conn_id. `data` has the connection's stored fields. `extra` is an object, or the
   *   original JSON string if parsing would change its numbers.
   * - variable: the key. `data` is `{"value": "<text>"}`.
   * - secret: `<project>/<name>` or `<name>`. `data` is unchanged.
   * - name: an environment variable that is not a connection or variable. `data` is `{"value": "<text>"}`.
   */
  readonly id: string
  /**
   * The name of the environment variable that the connection or variable came from. If this field is set, `id` is in
   * lower case, regardless of how DAGs spell the id.
   */
  readonly environmentName?: string | undefined
  /** The value of that environment variable, before it was parsed. */
  readonly text?: Sensitive<string>
  /**
   * The variables that the value depends on and that no file defines. Their values came from the user's shell or from a
   * default, as in `${NAME:-default}`. Absent if there are no such variables.
   *
   * The list includes indirect references through `.env`. It also includes a `NAME` that is listed without a value,
   * because the shell supplies that value.
   */
  readonly fromShell?: readonly string[]
  readonly data: Sensitive<JsonObject>
  readonly description: string | undefined
  readonly team: string | undefined
  /** The entry's custom metadata in the source Vault, without Plenum's own keys. */
  readonly customMetadata?: CustomMetadata | undefined
  readonly origin: Origin
  readonly notes: readonly Note[]
}

export type FoundEntry = FoundAs<'connection'> | FoundAs<'variable'> | FoundAs<'secret'> | FoundAs<'name'>

/** One definition of the keyword arguments for Airflow's secrets backend. */
export interface BackendArguments {
  readonly from: 'value' | 'command' | 'secret'
  /**
   * The backend kwargs as JSON, a command that prints them, or the name of the Kubernetes Secret that contains them.
   */
  readonly text: Sensitive<string>
}

export interface Reading {
  readonly source: SourceKind
  /** The source's display name, without credentials: `PostgreSQL at db.example.com:5432/airflow`, `.env`. */
  readonly label: string
  /** Facts about the source to show in the report, such as `2 Fernet keys`. */
  readonly facts: readonly string[]
  /** The Airflow and provider versions that were detected in the source, if any. */
  readonly versions?: readonly DetectedVersion[] | undefined
  /**
   * For chart values only: the environment variables that tasks get. Options from `config` appear under their
   * `AIRFLOW__…` names.
   */
  readonly environment?: ReadonlyMap<string, Sensitive<string>>
  /** For chart values only: the list items of each variable whose Secret the files do not have. */
  readonly references?: ReadonlyMap<string, readonly Part[]>
  /** For Helm values only: the secrets backend kwargs of each Airflow component, such as the scheduler and workers. */
  readonly backendArguments?: readonly BackendArguments[]
  readonly found: readonly FoundEntry[]
  readonly findings: readonly Finding[]
}

/**
 * Aborts an import that cannot run at all, for example because of a wrong DSN, a missing file, or an invalid Fernet key
 * or map file. All codes start with `import-`, except `address-untrusted`.
 */
export class ImportError extends CodedError<FindingCode> {
  override readonly name = 'ImportError'
}

/** Returns the error for a source whose variable references exceed their limit at `where`. */
export function expansionError(where: string): ImportError {
  return new ImportError('import-too-large', `${where}: ${EXPANSION_TOO_LARGE}`, { hint: EXPANSION_HINT })
}

export interface DetectedVersion {
  readonly of: 'airflow' | 'provider'
  /**
   * The possible versions, oldest first: `['2.9.3']`, `['2.10', '2.11']`. Empty if the source shows that Airflow is
   * used but does not show which version.
   */
  readonly versions: readonly string[]
  /** The location to show to the user: `docker-compose.yml:3:12`, `the database`. */
  readonly where: string
}
