/**
 * Types of the selection: which objects are imported, and which are left out and why. `select.ts` decides.
 *
 * Invariant: every `FoundEntry` is either left out, exactly once, or an origin of one entry, or of several where its id is
 * needed in several spellings. Only `data` holds values.
 */
import type { JsonObject } from '../../airflow/index.ts'
import type { FingerprintKey, Sensitive } from '../../base/sensitive/index.ts'
import type { ProjectRules } from './assign.ts'
import type { Finding, FoundEntry, Note, Origin, SourceKind } from './found.ts'
import type { AskedSpellings } from './dag-spellings.ts'

/** Classes of environment variables that are no Airflow objects. */
export const CLASSES = ['secret', 'configuration', 'unknown'] as const
export type NameClass = (typeof CLASSES)[number]

/** The name of the secret that holds the environment variables of a project. */
export const ENV_SECRET = 'env'

export interface Declared {
  /**
   * Whether others write its value; then an import may do so. Otherwise plenum.yaml says where the value comes from.
   */
  readonly external: boolean
  readonly project: string
  /** Teams are apart and the project's own file declares it, which does not overrule the user's rules. Default: no. */
  readonly isByTeam?: boolean
}

export interface SelectOptions {
  /** Patterns for the ids to import. Empty: everything. */
  readonly only: readonly string[]
  readonly except: readonly string[]
  readonly withDefaults: boolean
  /** Accepts that in Vault every task can read what belongs to one team in Airflow. Default: a warning says so. */
  readonly openTeams?: boolean
  /** Whether only the tasks of an object's project can read it in Vault. */
  readonly areTeamsApart?: boolean
  readonly rules: ProjectRules
  /** What environment variables become: fields of the secret `<project>/env`, or variables. */
  readonly names: 'secrets' | 'variables' | 'none'
  /** Which of the environment variables are brought in. */
  readonly classes: readonly NameClass[]
  /** Which source is right where two differ. */
  readonly prefer: SourceKind | undefined
  readonly key: FingerprintKey
  /** Whether to look for one value under several names, which takes a digest of every field. Default true. */
  readonly findDuplicates?: boolean
  /** What plenum.yaml declares, by `kind:id`. */
  readonly declared: ReadonlyMap<string, Declared>
  /**
   * How to spell ids whose case the source does not keep. Default: lower case, unless a declaration or another source
   * tells.
   */
  readonly spelling?: SpellingRules
}

export type EntryKind = 'connection' | 'variable' | 'secret'

/** `source`: the source itself names the project. `declared`: plenum.yaml does. */
export type Because = 'declared' | 'source' | 'rule' | 'map' | 'name' | 'dags' | 'holding'

export interface ImportedEntry {
  readonly kind: EntryKind
  /** conn_id, variable key, or `<project>/<name>`. */
  readonly id: string
  readonly project: string
  readonly because: Because
  /** Why the entry goes to this project, for people: `rule trading_*`. */
  readonly reason: string
  readonly data: Sensitive<JsonObject>
  /** What goes into custom_metadata: description, team and what others had put there, as Vault takes it. */
  readonly metadata: Readonly<Record<string, string>>
  readonly origins: readonly Origin[]
  readonly notes: readonly Note[]
}

/** `by-service`: an environment variable that has different values in several compose services. */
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
  /** How to import it after all, where that is possible. */
  readonly hint: string | undefined
}

/**
 * value  one id with several values
 * case   ids that differ in case alone, each with a value of its own: one environment variable, and one row in MySQL
 * path   an id below another one in Vault (`a/b` and `a`), where Airflow would take it for an object of a team
 */
export interface Collision {
  readonly kind: 'value' | 'case' | 'path'
  readonly object: EntryKind
  readonly ids: readonly string[]
  readonly where: readonly string[]
  /** The source that `prefer` names, whose value is imported. Undefined: no value is imported. */
  readonly decided: SourceKind | undefined
}

/** The same value under several names. */
export interface Duplicate {
  /** `connection x: password`, `variable y`, `secret p/env: API_KEY`. */
  readonly names: readonly string[]
}

export interface Selection {
  /** Connections, variables, secrets; within each in the order of the sources. */
  readonly entries: readonly ImportedEntry[]
  readonly leftOut: readonly LeftOut[]
  readonly duplicates: readonly Duplicate[]
  readonly collisions: readonly Collision[]
  /** Findings of the sources and of the selection. */
  readonly findings: readonly Finding[]
  /** Findings of the sources about objects that were not asked for. */
  readonly otherFindings: readonly Finding[]
}

export interface SpellingRules {
  /** The spellings that the DAGs use. */
  readonly asked: AskedSpellings
  /** The case of an id for which no spelling is known. */
  readonly otherwise: 'lower' | 'upper'
}
