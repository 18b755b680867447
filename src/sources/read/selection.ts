/**
 * Types that describe which items are imported, and why the others are skipped. `select.ts` makes the selection.
 *
 * Invariant: every `FoundEntry` is accounted for. It appears either once among the skipped items, or as an origin of an
 * imported entry. An id with several spellings (`my_db`, `MY_DB`) produces one entry per spelling, each with the same
 * origin. Values appear only in the `data` fields.
 */
import type { JsonObject } from '../../airflow/index.ts'
import type { FingerprintKey, Sensitive } from '../../base/sensitive/index.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import type { ProjectRules } from './assign.ts'
import type { Finding, FoundEntry, Note, Origin, SourceKind } from './found.ts'
import type { DagSpellings } from './dag-spellings.ts'

/**
 * The categories of plain environment variables, meaning those that do not define an Airflow connection or variable.
 */
export const CLASSES = ['secret', 'configuration', 'unknown'] as const
export type NameClass = (typeof CLASSES)[number]

/** The name of the secret that stores a project's environment variables. */
export const ENV_SECRET = 'env'

export interface Declared {
  /**
   * Whether the entry is declared as `external`, which allows an import to write its value. If false, plenum.yaml says
   * where the value comes from.
   */
  readonly external: boolean
  readonly project: string
  /**
   * Whether a team declared the entry in its own project file, with `teams: apart`. The import rejects such an entry if
   * a rule such as `--project` assigns it to another project. Default false.
   */
  readonly isByTeam?: boolean
}

export interface SelectOptions {
  /** Patterns for the ids to import. If empty, all ids are imported. */
  readonly only: readonly string[]
  readonly except: readonly string[]
  readonly withDefaults: boolean
  /**
   * Set by `--open-teams`. Suppresses the warning that the import exposes one team's entries to the tasks of other
   * teams.
   */
  readonly openTeams?: boolean
  /** Whether teams are isolated, so that only the tasks of an entry's project can read the entry in Vault. */
  readonly areTeamsApart?: boolean
  readonly rules: ProjectRules
  /**
   * How to import plain environment variables: as fields of the secret `<project>/env`, listed under `env_vars`, as
   * variables, or not at all.
   */
  readonly names: 'secrets' | 'env' | 'variables' | 'none'
  /** The hub's entries. A name that one of them lists under `env_vars` goes to that entry. */
  readonly listing?: readonly DeclaredEntry[] | undefined
  /** The classes of environment variables to import. */
  readonly classes: readonly NameClass[]
  /** The source that wins if two sources have different values. */
  readonly prefer: SourceKind | undefined
  readonly key: FingerprintKey
  /** The entries that plenum.yaml declares, keyed by `kind:id`. */
  readonly declared: ReadonlyMap<string, Declared>
  /**
   * How to capitalize an id that comes from an environment variable name. The default is lower case, unless plenum.yaml
   * or another import source has the exact id.
   */
  readonly spelling?: SpellingRules
}

export type EntryKind = 'connection' | 'variable' | 'secret'

/**
 * What determined an entry's project. For example, `source` means the import source, and `declared` means plenum.yaml.
 */
export type Because = 'declared' | 'source' | 'rule' | 'map' | 'name' | 'dags' | 'holding'

export interface ImportedEntry {
  readonly kind: EntryKind
  /** The conn_id, the variable key, or `<project>/<name>` for a secret. */
  readonly id: string
  readonly project: string
  readonly because: Because
  /** The reason for the project assignment as shown to the user, such as `rule trading_*`. */
  readonly reason: string
  readonly data: Sensitive<JsonObject>
  /**
   * The entry's custom_metadata, within Vault's limits: the description, the team and any metadata from a source Vault.
   */
  readonly metadata: Readonly<Record<string, string>>
  readonly origins: readonly Origin[]
  readonly notes: readonly Note[]
  /** Set for a secret whose fields are new, so that earlier changes to its other fields are no conflict. */
  readonly addsFields?: boolean
  /** Set if a source is `AIRFLOW_CONN_*` or `AIRFLOW_VAR_*`, which Airflow finds under any spelling of the id. */
  readonly isCaseInsensitive?: boolean
  /** Set if the entry was read from the very path that it would be written to. */
  readonly isOwnSource?: boolean
  /** The name of the new environment variable that the entry is. */
  readonly envVar?: string
}

/**
 * The reasons for skipping an item. `by-service` is an environment variable that has different values in different
 * compose services.
 */
export const LEFT_OUT_REASONS = [
  'not-asked',
  'default',
  'name-class',
  'declared',
  'not-preferred',
  'by-service',
  'collision',
  'refused',
] as const
export type LeftOutReason = (typeof LEFT_OUT_REASONS)[number]

export interface LeftOut {
  readonly kind: FoundEntry['kind']
  readonly id: string
  readonly where: string
  readonly reason: LeftOutReason
  readonly text: string
  /** How to import the item anyway, if that is possible. */
  readonly hint: string | undefined
}

/**
 * A conflict between entries. The kinds are:
 *
 * - value: one id has several values.
 * - case: ids differ only in case and have different values. They would share one environment variable, and one row in
 *   MySQL.
 * - path: one id is nested under another in Vault (`a/b` and `a`), so Airflow would mistake `a` for a team name.
 */
export interface Collision {
  readonly kind: 'value' | 'case' | 'path'
  readonly object: EntryKind
  readonly ids: readonly string[]
  readonly where: readonly string[]
  /** The source that `--prefer` chose to resolve the conflict. If undefined, none of the values is imported. */
  readonly decided: SourceKind | undefined
}

/** A value that is stored under several names. */
export interface Duplicate {
  /** The names that share the value, such as `connection x: password`, `variable y` or `secret p/env: API_KEY`. */
  readonly names: readonly string[]
}

export interface Selection {
  /** The entries to import: connections, then variables, then secrets, each in source order. */
  readonly entries: readonly ImportedEntry[]
  readonly leftOut: readonly LeftOut[]
  readonly duplicates: readonly Duplicate[]
  readonly collisions: readonly Collision[]
  /** The findings from reading the sources and from the selection itself. */
  readonly findings: readonly Finding[]
  /** The findings about entries that were not selected. */
  readonly otherFindings: readonly Finding[]
}

export interface SpellingRules {
  /** How the DAGs spell each id, such as `tide_table` or `Tide_Table`. */
  readonly asked: DagSpellings
  /** Whether to use lower or upper case when an id's capitalization is unknown. */
  readonly otherwise: 'lower' | 'upper'
}
