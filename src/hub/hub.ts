/**
 * The types of a hub as returned by `loadHub`, with defaults applied and absolute paths. `WrittenHub` (`written.ts`)
 * describes the hub as users write it in plenum.yaml, and is not used after loading.
 */
import type { BackendChoice } from '../airflow/settings.ts'
import type { AgentRule } from './schema/agent-schema.ts'
import type { MaintenanceSettings } from './schema/maintenance-schema.ts'
import type { AirflowLocation } from './schema/location-schema.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import type { FileForm } from './file-text.ts'

/** The source of a value. Literals are never secret, because validation rejects a literal in a secret field. */
export type Reference =
  | { readonly kind: 'literal'; readonly value: Json }
  /** An environment variable, looked up in the process environment and then in the hub's `env_files` in order. */
  | { readonly kind: 'env'; readonly name: string }
  /** A file, with its absolute path and decoding options. */
  | ({ readonly kind: 'file'; readonly path: string } & FileForm)
  /**
   * A random value, generated once if Vault has no value for the field. `alphabet` contains no duplicate characters.
   */
  | { readonly kind: 'generate'; readonly length: number; readonly alphabet: string }
  /** A value that is prompted for once, if Vault has no value for the field. */
  | { readonly kind: 'prompt'; readonly question: string }
  /** A field of another KV v2 entry in the same Vault. `path` is relative to the mount. */
  | { readonly kind: 'vault'; readonly path: string; readonly field: string }

/** Where a declaration is written, for messages. Line and column start at 1. */
export interface Position {
  readonly file: string
  readonly line: number
  readonly column: number
}

/**
 * An entry's references by dotted field name (`password`, `extra.read_only`, `value`). A dot inside a key is escaped as
 * `\.`. A connection may have a `uri` field instead of the other fields.
 */
export type Fields = ReadonlyMap<string, Reference>

/** One KV v2 entry that the hub declares. */
export interface DeclaredEntry {
  readonly kind: 'connection' | 'variable' | 'secret'
  /** The conn_id, the variable key, or `<project>/<name>` for a service secret. */
  readonly id: string
  readonly project: string
  /** The path relative to the mount, without `data/`: `airflow/connections/project_trading_ibkr`. */
  readonly path: string
  /**
   * The paths of this entry's copies, such as those in the folders of teams that it is shared with. The copies serve
   * clients that cannot read `path`, and Plenum keeps them in sync. Default: none.
   */
  readonly copies?: readonly string[] | undefined
  /** The other projects whose tasks may read the entry under team isolation. Default: none. */
  readonly sharedWith?: SharedWith
  /**
   * True if the value is set outside plenum.yaml. The entry must exist, Plenum never modifies it, and `fields` is
   * empty.
   */
  readonly external: boolean
  /** What the declaration records about an `external` entry. Default: nothing. */
  readonly shape?: Shape
  /** True if the declaration has `CASE_COMMENT`. See `spellings.ts` for its effect. */
  readonly isCaseInsensitive?: true
  readonly fields: Fields
  /** How the entry's value is rotated. Default: no rotation. */
  readonly rotate?: RotationRule
  /** How a connection is tested. Default: with its provider's hook or the built-in test. */
  readonly test?: DeclaredTest
  /** True if `airflow.options` maps `core.fernet_key` to this entry. Airflow reads its `value` field. */
  readonly isFernetKey?: true
  /** The variables under the project's `env_vars` that take their value from this entry. Default: none. */
  readonly envVars?: readonly EnvVar[]
  /** The IDs that `renamed` leads to this entry from. No entry of its kind is declared with one. Default: none. */
  readonly formerIds?: readonly string[]
  readonly at: Position
  /** The current environment's override of this entry, if any. It is already applied to `fields`. */
  readonly override?: Override
}

/** Has at most one of `path` and `call`. */
export interface DeclaredTest {
  /** Appended to the base URL of an HTTP connection. */
  readonly path?: string | undefined
  /** `module:Class.method` or `module:function`. */
  readonly call?: string | undefined
  /** The signing secrets that may be sent, by dotted field name. */
  readonly send?: readonly string[] | undefined
}

export interface EnvVar {
  readonly name: string
  /** A dotted field name, as in `Fields`. */
  readonly field: string
  /** Whether the variable has the path of a file with the value. */
  readonly isFile: boolean
  /** The compose services that get it, where `airflow` stands for all of Airflow. Default: only Airflow. */
  readonly to?: readonly string[] | undefined
  /** The name under which the compose services get it. Default: `name`. */
  readonly alias?: string | undefined
  /** Set if the value is not secret, so that Airflow does not mask it. */
  readonly isSetting?: true | undefined
}

/** The connection type and the fields of an `external` entry, without their values. */
export interface Shape {
  /** Undefined for a service secret, or if the type is unknown. */
  readonly type: string | undefined
  readonly fields: readonly ShapeField[]
}

export interface ShapeField {
  /** A key of the entry, or `extra.` followed by one key of a connection's `extra`. Dots are not escaped. */
  readonly name: string
  readonly kind: 'text' | 'number' | 'boolean' | 'list' | 'object'
}

export interface Override {
  readonly environment: string
  readonly at: Position
  /**
   * The fields and `extra` keys that the override sets or removes. Each maps to true if the base declaration also has
   * it. The map is undefined if the override replaces the whole entry.
   */
  readonly parts?: ReadonlyMap<string, boolean> | undefined
  /**
   * True if the entry is declared only in this environment's `overrides`, with no base declaration under `projects`.
   */
  readonly isOnlyHere: boolean
}

/** A location in a YAML file: the file's absolute path and the key path to a value. */
export interface YamlLocation {
  readonly file: string
  readonly keys: readonly string[]
}

export type SharedWith = 'all' | readonly string[]

export interface Project {
  readonly name: string
  /** The compose services that its `env_vars` name. */
  readonly services?: readonly string[]
  readonly owner: string | undefined
  /** The absolute path of the project file. Absent if the project is declared in plenum.yaml. */
  readonly file?: string
  /**
   * The name used for the project's folders, roles and credentials. It stays the same when the project is renamed.
   * Default: `name`.
   */
  readonly vaultName?: string
  /** The result of `newIdsOf`, from the project's catalog. Set if the hub may lack other projects. */
  readonly newIds?: string | null
  /** The environment variables, files and Vault paths that the project may read values from. Default: no allow list. */
  readonly allow?: AllowList
}

/**
 * Patterns for the environment variables, files and Vault paths that a project may read. `*` matches any characters
 * within a name. A path also covers everything under it.
 */
export interface AllowList {
  readonly env: readonly string[]
  /** File patterns as written in plenum.yaml: absolute, or relative to the hub's folder. */
  readonly files: readonly string[]
  readonly vault: readonly string[]
}

/** A reference, such as `{ env: NAME }`, that the project may not use or that resolves to no usable value. */
export interface BrokenReference {
  readonly entry: DeclaredEntry
  readonly field: string
  readonly message: HubMessage
}

/** How to reach the Vault of one environment, and how to log in there. */
export type VaultTarget =
  | {
      readonly kind: 'embedded'
      readonly airflowLocation?: AirflowLocation | undefined
      readonly airflowWrites?: boolean | undefined
      readonly airflowWritesVariables?: boolean | undefined
      readonly chartValues?: string | undefined
      readonly keepsOldValues?: boolean | undefined
      readonly agent?: AgentRule | undefined
      readonly maintenance?: MaintenanceSettings | undefined
      /** True only in a plenum.yaml that needs `plenum upgrade`. */
      readonly containers?: boolean | undefined
    }
  | {
      /** OpenBao as a service of the project's compose file. */
      readonly kind: 'service'
      readonly airflowLocation?: AirflowLocation | undefined
      readonly airflowWrites?: boolean | undefined
      readonly airflowWritesVariables?: boolean | undefined
      readonly chartValues?: string | undefined
      readonly keepsOldValues?: boolean | undefined
      readonly agent?: AgentRule | undefined
      readonly maintenance?: MaintenanceSettings | undefined
      readonly containers: true
    }
  | {
      readonly kind: 'remote'
      readonly airflowLocation?: AirflowLocation | undefined
      readonly airflowWrites?: boolean | undefined
      readonly airflowWritesVariables?: boolean | undefined
      readonly agent?: AgentRule | undefined
      readonly maintenance?: MaintenanceSettings | undefined
      /** True if Airflow runs in containers, which mount a credential folder. */
      readonly containers?: boolean | undefined
      readonly address: string
      /** The addresses of the cluster's other nodes. */
      readonly otherAddresses: readonly string[]
      /** The address that Airflow uses instead of `address`. */
      readonly airflowAddress: string | undefined
      /**
       * The folder on Airflow's machines that holds the AppRole credentials, with one subfolder per role. By default,
       * Airflow reads the credentials from the path that Plenum writes them to.
       */
      readonly airflowCredentialsDir?: string | undefined
      readonly namespace: string | undefined
      /** Gives the environment its own paths and names in a Vault that it shares with other environments. */
      readonly prefix?: string | undefined
      readonly caCert: string | undefined
      readonly clientCert: string | undefined
      readonly clientKey: string | undefined
      readonly auth: VaultAuth
      /** Set if the pods get Plenum's Python package: the file with the generated values, relative to plenum.yaml. */
      readonly chartValues?: string | undefined
      /** True between the two steps of a Helm release's adoption. */
      readonly keepsOldValues?: boolean | undefined
      /** True if only the Vault administrator may write mounts, policies and roles. */
      readonly confined?: boolean | undefined
      /** How Airflow logs in to this Vault. Default: AppRole, with a secret ID that Plenum issues. */
      readonly airflowAuth?: PlatformLogin | ExternalLogin | undefined
      /** How each project's workers log in under team isolation. Projects that are not listed use AppRole. */
      readonly teamAuth?: ReadonlyMap<string, PlatformLogin> | undefined
      /**
       * The CI pipelines that log in to Vault with a token from their CI system. Each pipeline manages either the whole
       * hub or one team's project.
       */
      readonly pipelines?: readonly DeclaredPipeline[] | undefined
    }

/** The repository and branch whose CI jobs may make changes in Vault. */
export interface Pipeline {
  readonly system: 'github' | 'gitlab'
  readonly repository: string
  readonly branch: string
  /** The mount path of the JWT auth method, under `auth/`. Default: the value of `system`. */
  readonly mount?: string | undefined
  readonly claims?: Readonly<Record<string, string>> | undefined
}

/**
 * The environment and project for which a CI pipeline runs `plenum apply`. If no project is set, the pipeline applies
 * the whole hub.
 */
export interface PipelineScope {
  readonly environment: string
  readonly project?: string | undefined
}

export type DeclaredPipeline = Pipeline & PipelineScope

export type VaultAuth =
  /** Uses VAULT_TOKEN, falling back to `~/.vault-token`, like the Vault CLI. */
  | { readonly kind: 'ambient' }
  | { readonly kind: 'token'; readonly token: Reference }
  | { readonly kind: 'approle'; readonly mount: string; readonly roleId: Reference; readonly secretId: Reference }

/**
 * A login that somebody else manages, with any auth method. Plenum writes only the policy, and cannot log in with it or
 * see which other policies it has.
 */
export interface ExternalLogin {
  readonly kind: 'external'
}

/**
 * Settings for a client that logs in with an identity from its platform, such as a Kubernetes service account. Plenum
 * then has no credential to issue or store. `mount` is the path of the auth method under `auth/`. `tokenFile` is the
 * file on the client's machine in which the platform keeps a fresh token.
 */
export type PlatformLogin =
  | {
      readonly kind: 'kubernetes'
      readonly mount: string
      readonly tokenFile: string
      readonly serviceAccounts: readonly string[]
      readonly namespaces: readonly string[]
      readonly audience: string | undefined
    }
  | {
      readonly kind: 'jwt'
      readonly mount: string
      readonly tokenFile: string
      readonly audience: string
      /** The allowed values of each token claim. The subject is the `sub` claim. */
      readonly claims: ReadonlyMap<string, readonly string[]>
    }

export interface Hub {
  /** The hub's name in the current environment's Vault: `orchard`, or `orchard.staging` with the prefix `staging`. */
  readonly name: string
  /** The current environment's `vault.prefix`. It is already part of `name`, `vault` and every path (see `prefix.ts`). */
  readonly prefix?: string | undefined
  /** Absolute path of plenum.yaml and of its folder. */
  readonly file: string
  readonly folder: string
  readonly airflow: {
    /** The Airflow version, such as `3.4`. */
    readonly version: string
    /** Version of apache-airflow-providers-hashicorp: `4.8` */
    readonly provider: string
    /** Version of apache-airflow-providers-snowflake, if declared. */
    readonly snowflakeProvider?: string
    /**
     * The Airflow configuration options that are read from Vault. Maps an option name (`core.fernet_key`) to the id of
     * a service secret. Airflow reads the option from that secret's `value` field.
     */
    readonly options: ReadonlyMap<string, string>
    /** Undefined if plenum.yaml does not choose, which means `provider`. */
    readonly backend?: BackendChoice | undefined
    /** The entries that Airflow keeps in memory for alerts, as `ID` or `variable:ID`. An environment need not have them all. */
    readonly alerts?: readonly string[] | undefined
    /** Whether the compose file refers to `.plenum/compose`. Default: false. */
    readonly compose?: boolean | undefined
    /** The URL of Plenum's web UI, which the Airflow plugin links to. */
    readonly uiUrl?: string | undefined
  }
  readonly vault: {
    readonly mount: string
    readonly connections: string
    readonly variables: string
    readonly projects: string
  }
  /**
   * The team isolation mode, which gives each team its own folders and role (see `layout.ts`). By default, all teams
   * share the same folders and role.
   */
  readonly teams?: 'moving' | 'apart' | undefined
  /**
   * The name of the embedded server's data store, inside the user's data folder. If no name is set, the store is in
   * `.plenum`.
   */
  readonly store?: string | undefined
  /** The patterns of every `adopt --except` so far. */
  readonly adoptExcept?: readonly string[] | undefined
  /** The absolute paths of the env files. */
  readonly envFiles: readonly string[]
  /** The `env_files` that other environments read but the current environment does not. Default: none. */
  readonly otherEnvFiles?: readonly string[]
  readonly environments: ReadonlyMap<string, VaultTarget>
  /**
   * Where each environment's overrides are declared. Includes only environments that set `overrides` or `env_files`.
   * Default: none.
   */
  readonly overrides?: ReadonlyMap<string, YamlLocation>
  readonly projects: readonly Project[]
  readonly entries: readonly DeclaredEntry[]
  /** The entries that the current environment's overrides exclude, as `kind:id`. Default: none. */
  readonly leftOut?: ReadonlySet<string>
  /**
   * The project's name, if only one project was loaded (`alone` mode). This object then lacks the entries of the other
   * projects. Undefined if all projects were loaded.
   */
  readonly onlyFor?: string | undefined
  /** The keys of earlier releases that were ignored. Default: none. */
  readonly removedKeys?: readonly RemovedKey[] | undefined
  /**
   * The references that are forbidden or cannot be resolved. Set only if the hub was loaded in `by-project` mode. A
   * plan skips every project that has such a reference. Default: none.
   */
  readonly broken?: readonly BrokenReference[]
}

/** An error or warning about plenum.yaml. An error prevents the hub from loading, while a warning is only displayed. */
export interface HubMessage {
  readonly severity: 'error' | 'warning'
  /** A stable code, documented in docs/reference/errors.md, such as `hub-unknown-key` or `hub-clear-secret`. */
  readonly code: string
  readonly at: Position
  /**
   * The dotted path within the hub, such as `projects.trading.connections.x.password`. It is the same whether or not
   * the project has its own file.
   */
  readonly path: string
  /** Describes the problem. `hint` says how to fix it. */
  readonly text: string
  readonly hint: string | undefined
}

export type HubResult =
  | { readonly kind: 'hub'; readonly hub: Hub; readonly warnings: readonly HubMessage[] }
  | { readonly kind: 'errors'; readonly errors: readonly HubMessage[]; readonly warnings: readonly HubMessage[] }

/**
 * A field after its reference is resolved.
 * - `value`: the resolved value.
 * - `keep`: keep the value in Vault, or create one as `make` specifies if there is none.
 * - `vault`: copy the value from a field of another entry.
 */
export type ResolvedField =
  | { readonly kind: 'value'; readonly value: Sensitive<Json> }
  | { readonly kind: 'keep'; readonly make: Extract<Reference, { kind: 'generate' | 'prompt' }> }
  | { readonly kind: 'vault'; readonly path: string; readonly field: string }

export interface RotationRule {
  readonly by: 'postgres' | 'mysql' | 'snowflake' | 'generate' | 'command' | 'hand'
  /** The rotation interval. If undefined, the entry is rotated only on request. */
  readonly everyMs: number | undefined
  /** The minimum time for which the old value stays valid after the new one is stored in Vault. */
  readonly graceMs: number
  readonly field: string
  /** Set if the rule lists its fields. `field` is then the first one. */
  readonly fields?: readonly string[]
  /**
   * The id of the entry used to change the passwords of `users`. If undefined, the database user changes its own
   * password.
   */
  readonly admin: string | undefined
  readonly users: readonly string[]
  readonly command: readonly string[]
}

/** A key of plenum.yaml that only earlier releases accepted. */
export interface RemovedKey {
  readonly keys: readonly string[]
  /** What stays at the key, if only an item of its list was removed. */
  readonly rest?: Json | undefined
}
