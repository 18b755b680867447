/** The options of `plenum import`, named as on the command line. */
import type { DetectedVersion, SourceKind, SpellingRules } from '../../sources/read/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'

/** `folder` means every source that a folder has. */
export type ImportSource = 'folder' | SourceKind

export interface ImportOptions extends HubOptions {
  readonly only?: readonly string[]
  readonly except?: readonly string[]
  readonly project?: readonly string[]
  readonly projectMap?: string
  readonly dags?: string
  readonly holding: string
  readonly withDefaults?: boolean
  readonly openTeams?: boolean
  readonly names: 'secrets' | 'variables' | 'none'
  readonly class?: readonly string[]
  readonly spelling: SpellingRules['otherwise']
  readonly prefer?: string

  readonly dryRun?: boolean
  readonly yes?: boolean
  readonly overwrite?: boolean
  readonly check?: boolean
  readonly kubectl?: boolean | undefined
  readonly kubeContext?: string | undefined
  readonly finish?: 'blank' | 'remove'
  readonly moved?: readonly string[]
  readonly undo?: string
  readonly list?: boolean
  readonly forget?: string
  readonly restored?: boolean
  readonly report?: string
  readonly out?: string
  readonly name?: string
  readonly airflowVersion?: string
  /** The version of Airflow that other files of the project show. It counts where no source shows one. */
  readonly seenVersion?: string | undefined
  /** The versions that are installed on this machine. They count before those of the sources. */
  readonly installedVersions?: readonly DetectedVersion[]
  /** Changes the text of plenum.yaml before it is read. The change is written with the declarations. */
  readonly amend?: (text: string, isNew: boolean) => string
  readonly provider?: string
  readonly port?: number
  readonly all?: boolean

  /** The content of the file `-`. */
  readonly input?: Sensitive<Buffer>
  /** Whether files that are named in the call are decrypted with `sops`. Those found in a folder never are. */
  readonly decrypt?: boolean

  // airflow-db
  readonly airflowHome?: string
  readonly dsn?: string
  readonly fernetKeyFile?: string
  readonly schema?: string
  readonly writeDsn?: string
  /** Is asked with the name of a `_cmd` setting before its command runs. Default: `consent` decides. */
  readonly mayRun?: (setting: string) => Promise<boolean>
  // folder
  /** A folder without any source gives no entries. Default: it is an error. */
  readonly mayBeEmpty?: boolean
  /** Relative to the folder. Default: those that docker compose takes in the folder. */
  readonly composeFiles?: readonly string[] | undefined
  /** Exports to read besides those in the folder. */
  readonly exports?: readonly string[]
  /** The caller reads Airflow's database itself. */
  readonly withoutDatabase?: boolean
  // airflow-export, folder
  readonly what?: 'connections' | 'variables'
  // vault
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
