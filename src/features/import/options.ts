/** The options of `plenum import`, named as on the command line. */
import type { BackendChoice } from '../../airflow/settings.ts'
import type { ValuesSource } from '../../sources/read/helm/releases/declaration.ts'
import type { DetectedVersion, SourceKind, SpellingRules } from '../../sources/read/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'

/** The kind of source to import from. `folder` means all the sources found in a folder. */
export type ImportSource = 'folder' | SourceKind

export interface ImportOptions extends HubOptions {
  readonly only?: readonly string[]
  readonly except?: readonly string[]
  readonly project?: readonly string[]
  readonly projectMap?: string
  readonly dags?: string
  /** The project for entries that no rule assigns. Default: the hub's default project. */
  readonly holding?: string | undefined
  readonly withDefaults?: boolean
  readonly openTeams?: boolean
  readonly names: 'secrets' | 'env' | 'variables' | 'none'
  readonly class?: readonly string[]
  /** With `names: 'env'`: patterns of the names that are secrets or settings, whatever they look like. */
  readonly secret?: readonly string[]
  readonly setting?: readonly string[]
  readonly spelling: SpellingRules['otherwise']
  readonly prefer?: string

  readonly dryRun?: boolean | undefined
  readonly yes?: boolean
  readonly overwrite?: boolean
  readonly check?: boolean
  readonly kubectl?: boolean | undefined
  readonly kubeContext?: string | undefined
  readonly finish?: 'blank' | 'remove'
  readonly moved?: readonly string[]
  readonly restored?: boolean
  readonly report?: string
  readonly out?: string
  readonly name?: string
  readonly airflowVersion?: string
  /** The Airflow version detected in other project files. Used if no source specifies one. */
  readonly seenVersion?: string | undefined
  /**
   * The versions of the software installed on this machine. They take precedence over versions detected in the sources.
   */
  readonly installedVersions?: readonly DetectedVersion[]
  /** Transforms the contents of plenum.yaml before it is parsed. The change is saved along with the declarations. */
  readonly amend?: (text: string, isNew: boolean) => string
  readonly provider?: string
  /** Sets `airflow.backend` in plenum.yaml. */
  readonly backend?: BackendChoice
  readonly port?: number
  readonly all?: boolean

  /** The contents of standard input, used for the path `-`. */
  readonly input?: Sensitive<Buffer>
  /**
   * Whether to use `sops` to decrypt the files that the user named. Files found by scanning a folder are never
   * decrypted.
   */
  readonly decrypt?: boolean

  // Options for the `airflow-db` source.
  readonly airflowHome?: string
  /** The folder of a compose project. The database is reached through its containers. */
  readonly compose?: string
  readonly dsn?: string
  readonly fernetKeyFile?: string
  readonly schema?: string
  readonly writeDsn?: string
  /**
   * Decides whether the command in a `_cmd` setting may run. Receives the setting's name. If omitted, the `consent`
   * option decides.
   */
  readonly mayRun?: (setting: string) => Promise<boolean>
  // Options for the `folder` source.
  /** If true, a folder without any sources yields no entries instead of an error. */
  readonly mayBeEmpty?: boolean
  /** Compose files, relative to the folder. Defaults to the files that docker compose would use there. */
  readonly composeFiles?: readonly string[] | undefined
  /** Selects one release's values in the Helm files. */
  readonly valuesLayers?: readonly ValuesSource[] | undefined
  /** Export files to read in addition to those in the folder. */
  readonly exports?: readonly string[]
  /** Skip Airflow's database, because the caller reads it separately. */
  readonly withoutDatabase?: boolean
  // Options for the `airflow-export` and `folder` sources.
  readonly what?: 'connections' | 'variables'
  // Options for the `backend` source, besides `airflowHome`, `compose` and `kubectl`.
  /** Airflow's Python interpreter. */
  readonly airflow?: string
  readonly release?: string | undefined
  readonly namespace?: string | undefined
  // Options for the `vault` source.
  readonly fromAddress?: string
  readonly fromTokenFile?: string
  readonly fromCaCert?: string
  readonly fromNamespace?: string
  readonly mount?: string
  readonly kvVersion?: '1' | '2'
  readonly prefix?: string
  readonly connectionsPath?: string
  readonly variablesPath?: string
  readonly projectsPath?: string
  readonly withVersions?: boolean
}

/** The options that locate the hub and the source. An undo needs only these, because it selects no entries. */
export type SourceOptions = Omit<ImportOptions, 'names' | 'spelling'>
