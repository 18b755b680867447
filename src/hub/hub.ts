/**
 * The types of a hub as the program uses it after `loadHub`: defaults are filled in, paths are absolute. The form in
 * which people write it is `WrittenHub` (`written.ts`); nothing after `loadHub` looks at that again.
 */
import type { AgentRule } from './agent-schema.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import type { FileForm } from './file-text.ts'

/** Where a value comes from. A literal is not secret: rules refuse literals where a secret belongs. */
export type Reference =
  | { readonly kind: 'literal'; readonly value: Json }
  /** Process environment first, then the hub's `env_files` in order. */
  | { readonly kind: 'env'; readonly name: string }
  /** Absolute path, and how its bytes become text. */
  | ({ readonly kind: 'file'; readonly path: string } & FileForm)
  /**
   * A random value, made when Vault has none for the field, and kept ever after. `alphabet` has each character once.
   */
  | { readonly kind: 'generate'; readonly length: number; readonly alphabet: string }
  /** Asked on the terminal when the field is absent in Vault; kept ever after. */
  | { readonly kind: 'prompt'; readonly question: string }
  /** Another KV v2 entry of the same Vault: mount-relative path and field. */
  | { readonly kind: 'vault'; readonly path: string; readonly field: string }

/** Where a declaration is written, for messages. Line and column start at 1. */
export interface Position {
  readonly file: string
  readonly line: number
  readonly column: number
}

/**
 * The fields of an entry: from the dotted path (`password`, `extra.read_only`, `value`) to the reference. A dot inside
 * of a key is written `\.`. A connection may have a field `uri` in place of the others.
 */
export type Fields = ReadonlyMap<string, Reference>

/** One KV v2 entry that the hub declares. */
export interface DeclaredEntry {
  readonly kind: 'connection' | 'variable' | 'secret'
  /** conn_id, variable key, or `<project>/<name>` for a project secret. */
  readonly id: string
  readonly project: string
  /** Below the mount, without `data/`: `airflow/connections/project_trading_ibkr`. */
  readonly path: string
  /** Further paths that Plenum keeps equal to `path`, for readers that cannot reach it. Default: none. */
  readonly copies?: readonly string[] | undefined
  /** The other projects whose tasks may read it where teams are apart. Default: none. */
  readonly sharedWith?: SharedWith
  /** `external`: someone else writes it. It must exist; Plenum never touches it and `fields` is empty. */
  readonly external: boolean
  readonly fields: Fields
  /** How its value is replaced. Default: it is not. */
  readonly rotate?: RotationRule
  /** Whether `airflow.options` names it as `core.fernet_key`. Airflow reads its field `value`. */
  readonly isFernetKey?: true
  readonly at: Position
  /** What the overrides of the hub's environment say about it. `fields` has the result. Default: nothing. */
  readonly override?: Override
}

export interface Override {
  readonly environment: string
  readonly at: Position
  /**
   * The fields and keys of `extra` that it sets or takes away, each with whether the project declares it too. Undefined:
   * it is the whole entry.
   */
  readonly parts?: ReadonlyMap<string, boolean> | undefined
  /** The project does not declare the entry. */
  readonly isOnlyHere: boolean
}

/** The absolute path of a file, and the keys from its top to a value. */
export interface WrittenPlace {
  readonly file: string
  readonly keys: readonly string[]
}

export type SharedWith = 'all' | readonly string[]

export interface Project {
  readonly name: string
  readonly owner: string | undefined
  /** The absolute path of the project's own file. Not there when it stands in plenum.yaml. */
  readonly file?: string
  /** The name of its folders, roles and credentials, which a renamed project keeps. Default: `name`. */
  readonly vaultName?: string
  /** All that its references may name. Default: no list. */
  readonly allow?: AllowList
}

/** Patterns in which `*` matches any characters of a name. A path also covers everything below it. */
export interface AllowList {
  readonly env: readonly string[]
  /** As written: absolute, or relative to the hub's folder. */
  readonly files: readonly string[]
  readonly vault: readonly string[]
}

/** A reference that is refused, or has no usable value. */
export interface BrokenReference {
  readonly entry: DeclaredEntry
  readonly field: string
  readonly message: HubMessage
}

/** How to reach the Vault of one environment, and how to log in there. */
export type VaultTarget =
  | {
      readonly kind: 'embedded'
      readonly agent?: AgentRule | undefined
      /** Airflow runs in containers, which mount a folder of credentials. */
      readonly containers?: boolean | undefined
      /** A second address, beside loopback, at which containers reach the server: `172.17.0.1:8200`. */
      readonly listen?: string | undefined
    }
  | {
      readonly kind: 'remote'
      readonly agent?: AgentRule | undefined
      readonly containers?: boolean | undefined
      readonly address: string
      /** Addresses of further nodes of its cluster. */
      readonly otherAddresses: readonly string[]
      /** What Airflow is given in place of `address`. */
      readonly airflowAddress: string | undefined
      /** The parent of the roles' folders on Airflow's machines. Undefined: Airflow reads them where Plenum writes them. */
      readonly airflowCredentialsDir?: string | undefined
      readonly namespace: string | undefined
      readonly caCert: string | undefined
      readonly clientCert: string | undefined
      readonly clientKey: string | undefined
      readonly auth: VaultAuth
      /** Only Vault's administrator writes mounts, policies and roles. */
      readonly confined?: boolean | undefined
      /** How Airflow logs in there. Undefined: with AppRole, and a secret_id that Plenum issues. */
      readonly airflowAuth?: PlatformLogin | undefined
      /** How the workers of each project log in where teams are apart. Those not named use AppRole. */
      readonly teamAuth?: ReadonlyMap<string, PlatformLogin> | undefined
      /** The pipelines that sign in with their own token: that of the whole hub, and those of teams. */
      readonly pipelines?: readonly DeclaredPipeline[] | undefined
    }

/** The repository and the branch that may change a Vault through CI. */
export interface Pipeline {
  readonly system: 'github' | 'gitlab'
  readonly repository: string
  readonly branch: string
  /** The JWT method, below `auth/`. Default: `system`. */
  readonly mount?: string | undefined
  readonly claims?: Readonly<Record<string, string>> | undefined
}

/** What one pipeline applies. Without a project it is the whole hub. */
export interface PipelineScope {
  readonly environment: string
  readonly project?: string | undefined
}

export type DeclaredPipeline = Pipeline & PipelineScope

export type VaultAuth =
  /** VAULT_TOKEN, else `~/.vault-token`, as the Vault CLI does. */
  | { readonly kind: 'ambient' }
  | { readonly kind: 'token'; readonly token: Reference }
  | { readonly kind: 'approle'; readonly mount: string; readonly roleId: Reference; readonly secretId: Reference }

/**
 * How a reader of secrets logs in with the identity that its platform gives it, so that no credential is issued or
 * stored for it. `mount` is the path of the auth method below `auth/`. The platform keeps a fresh token in `tokenFile`,
 * a path on the reader's machine.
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
      /** The values that each claim of the token may have. The subject is the claim `sub`. */
      readonly claims: ReadonlyMap<string, readonly string[]>
    }

export interface Hub {
  readonly name: string
  /** Absolute path of plenum.yaml and of its folder. */
  readonly file: string
  readonly folder: string
  readonly airflow: {
    /** `3.3` */
    readonly version: string
    /** Version of apache-airflow-providers-hashicorp: `4.8` */
    readonly provider: string
    /**
     * The options of Airflow itself that it reads from Vault: from the option's name (`core.fernet_key`) to the id of
     * the secret that holds it in its field `value`.
     */
    readonly options: ReadonlyMap<string, string>
    /** Whether the hub has a role and settings for the page inside Airflow. Default false. */
    readonly page?: boolean | undefined
    /** The address of the web UI, for that page's links. */
    readonly uiUrl?: string | undefined
  }
  readonly vault: {
    readonly mount: string
    readonly connections: string
    readonly variables: string
    readonly projects: string
  }
  /** Whether each team has folders and a role of its own; `layout.ts` has the paths. Default: all share one. */
  readonly teams?: 'moving' | 'apart' | undefined
  /** The name of its embedded store in the user's data folder. Default: the store is in `.plenum`. */
  readonly store?: string | undefined
  /** Absolute paths. */
  readonly envFiles: readonly string[]
  /** The `env_files` that only other environments read. Default: none. */
  readonly otherEnvFiles?: readonly string[]
  readonly environments: ReadonlyMap<string, VaultTarget>
  /** Where the overrides stand, for each environment that has some or has its own `env_files`. Default: none has. */
  readonly overrides?: ReadonlyMap<string, WrittenPlace>
  readonly projects: readonly Project[]
  readonly entries: readonly DeclaredEntry[]
  /** The entries that the overrides of its environment take away, as `kind:id`. Default: none. */
  readonly leftOut?: ReadonlySet<string>
  /** The hub was loaded for this project `alone`, and lacks entries of others. Default: it has all. */
  readonly onlyFor?: string | undefined
  /** In a hub that was loaded `by-project`: the references for which a plan leaves their projects out. Default: none. */
  readonly broken?: readonly BrokenReference[]
}

/** An error or a warning about plenum.yaml. With an error there is no `Hub`; a warning is only shown. */
export interface HubMessage {
  readonly severity: 'error' | 'warning'
  /** Stable, documented in docs/errors.md: `hub-unknown-key`, `hub-clear-secret`, ... */
  readonly code: string
  readonly at: Position
  /**
   * Dotted path in the hub: `projects.trading.connections.x.password`. It is the same when the project has a file of
   * its own.
   */
  readonly path: string
  /** What is wrong; then, in `hint`, what to write instead. */
  readonly text: string
  readonly hint: string | undefined
}

export type HubResult =
  | { readonly kind: 'hub'; readonly hub: Hub; readonly warnings: readonly HubMessage[] }
  | { readonly kind: 'errors'; readonly errors: readonly HubMessage[]; readonly warnings: readonly HubMessage[] }

/**
 * A field whose reference was followed. `value`: the value itself. `keep`: the value that Vault has, or a new one, made
 * as `make` says, when Vault has none. `vault`: to be copied from this field of another entry.
 */
export type ResolvedField =
  | { readonly kind: 'value'; readonly value: Sensitive<Json> }
  | { readonly kind: 'keep'; readonly make: Extract<Reference, { kind: 'generate' | 'prompt' }> }
  | { readonly kind: 'vault'; readonly path: string; readonly field: string }

export interface RotationRule {
  readonly by: 'postgres' | 'mysql' | 'generate' | 'command' | 'hand'
  /** Undefined: only when somebody asks for it. */
  readonly everyMs: number | undefined
  /** The old value stays valid at least so long after Vault has the new one. */
  readonly graceMs: number
  readonly field: string
  /** The id of the connection that changes the passwords of `users`. Undefined: the user changes its own. */
  readonly admin: string | undefined
  readonly users: readonly string[]
  readonly command: readonly string[]
}
