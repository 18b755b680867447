/**
 * The facts that doctor collects about a project. They are gathered once (`gather.ts`) and read by all rules. Facts
 * contain raw values from the files, including secrets, so they are never printed or stored.
 */
import type { ManagedService } from '../../../airflow/index.ts'
import type { DagFacts, ReadCodeOptions } from '../../../sources/dags/index.ts'
import type { FilePosition } from '../../../base/findings/index.ts'

/** The files of a project. Paths are relative to the project folder and use `/` as the separator. */
export interface ProjectFiles extends Pick<ReadCodeOptions, 'cache'> {
  readonly paths: readonly string[]
  /**
   * Reads the file. Returns undefined if the file is binary, too large or unreadable. The
   * implementation must report such files, because callers skip them silently.
   */
  read(path: string): string | undefined
  /**
   * Checks whether the file is committed or could be committed. Returns false only if the file is untracked and git
   * ignores it.
   */
  isShared(path: string): boolean
  /**
   * Checks whether a file or folder exists. The path may be absolute or outside the project. If this method is not
   * implemented, `paths` is searched instead.
   */
  exists?(path: string): boolean
  /** Checks whether git would ignore this file. The file does not need to exist. */
  isIgnored?(path: string): boolean
}

/**
 * A setting found in a file. An option from airflow.cfg or from Helm values is named after its environment variable,
 * such as `AIRFLOW__CORE__FERNET_KEY`.
 */
export interface Setting {
  readonly name: string
  /** The value with the file format's quoting removed. References such as `${X:-y}` are not expanded. */
  readonly value: string
  readonly at: FilePosition
  readonly source: 'compose' | 'env' | 'cfg' | 'dockerfile' | 'helm' | 'script' | 'yaml'
  /** The compose service or chart component that the setting is limited to, if any. */
  readonly service?: string | undefined
  /** Whether `$NAME` in the value is expanded, for example by compose, before Airflow sees it. */
  readonly isFilledIn?: boolean
  /** Describes a syntax mistake that corrupts the value, such as an unescaped `%` in airflow.cfg. */
  readonly fault?: string | undefined
}

export interface LocatedText {
  readonly text: string
  readonly at: FilePosition
}

export interface Password extends LocatedText {
  readonly id: string
  /** The host that the password is for, if the file specifies one. */
  readonly host?: string
  /**
   * Determines which fix doctor suggests:
   * - `vault`: a connection or variable in a Helm chart, which should move to Vault.
   * - `cluster`: any other secret in a chart, which stays in Kubernetes.
   * - `code`: a secret in DAG code.
   * - `option`: a secret in an Airflow option.
   */
  readonly belongsIn?: 'vault' | 'cluster' | 'code' | 'option'
  /** The Kubernetes object that contains the key `id`, such as `Secret db`. */
  readonly holder?: string | undefined
}

export interface RequiredPath {
  readonly kind: 'context' | 'dockerfile' | 'env_file'
  /** Relative to the project, or absolute. */
  readonly path: string
  readonly at: FilePosition
}

export interface Service {
  readonly name: string
  readonly at: FilePosition
  readonly image: LocatedText | undefined
  readonly isBuilt: boolean
  readonly isAirflow: boolean
  /** The entrypoint and command, joined with spaces. */
  readonly command: string
  readonly healthCheck: string
  readonly environment: readonly Setting[]
  readonly envFiles: readonly string[]
  /**
   * The paths that must exist for compose to start the service. A path is omitted if it contains a variable whose value
   * is unknown.
   */
  readonly needs: readonly RequiredPath[]
  readonly extendsAnother: boolean
  readonly profiles: readonly string[]
  /** The ports that are published on all interfaces. */
  readonly openPorts: readonly LocatedText[]
  /** The host path of each volume. */
  readonly mounts: readonly LocatedText[]
  /** Added capabilities, and `privileged`. */
  readonly privileges: readonly LocatedText[]
}

/** A location that defines an Airflow connection or variable. */
export interface Definition {
  readonly kind: 'connection' | 'variable'
  /**
   * Lowercase if the id comes from an environment variable. A name such as `AIRFLOW_CONN_MY_DB` does not preserve the
   * id's case.
   */
  readonly id: string
  /**
   * Where the definition is stored. `hub` means plenum.yaml. Export files, `airflow connections add` commands and
   * Python scripts count as `database`.
   */
  readonly store: 'hub' | 'vault' | 'environment' | 'database'
  readonly isSnowflakePassword?: boolean | undefined
  /** True for an entry of plenum.yaml that Plenum's backend also finds under another spelling. */
  readonly isCaseInsensitive?: boolean | undefined
  readonly at: FilePosition | string
}

/** An `airflow` command that writes a row of Airflow's database. */
export interface RowCommand {
  readonly kind: Definition['kind']
  /** `*` if the ID is computed, or the command imports a file. */
  readonly id: string
  /** The file that it imports, as written in the command. */
  readonly imports?: string | undefined
  readonly at: FilePosition
}

/** A secret that is stored in Vault, or that a script writes to Vault. */
export interface VaultSecret {
  /** Includes the mount, but not the `data/` segment. */
  readonly path: string
  /** The secret's field names, or undefined if they cannot be determined. */
  readonly fields: readonly string[] | undefined
  readonly isSnowflakePassword?: boolean
  readonly at: FilePosition | string
}

/** A Vault folder that contains connections or variables. */
export interface VaultFolder {
  readonly kind: Definition['kind']
  readonly mount: string
  readonly path: string
  readonly isVersioned: boolean
  readonly at: FilePosition
}

/** The settings of a VaultBackend. */
export interface Backend {
  readonly setting: Setting
  readonly kwargs: Readonly<Record<string, unknown>>
}

/** A setting that a file passes to a managed Airflow service. */
export interface ManagedSetting {
  readonly service: ManagedService
  /** The name of the equivalent environment variable. */
  readonly name: string
  /** The name as written in the file, such as `secrets.backend`. */
  readonly written: string
  /** The source text of the value, which may be an expression. */
  readonly text: string
  readonly at: FilePosition
}

export interface ManagedFacts {
  /**
   * The evidence that the project runs on a managed Airflow service. Each item has the service, the file and the
   * Airflow version found in that file.
   */
  readonly environments: { service: ManagedService; at: FilePosition; airflow: string | undefined }[]
  readonly settings: ManagedSetting[]
}

/** The facts collected from individual files. */
export interface FileFacts {
  readonly settings: Setting[]
  /**
   * Settings in ConfigMaps, Kustomize generators, and kubectl and helm arguments. Doctor checks them for committed
   * secrets and nothing else.
   */
  readonly nestedSettings: Setting[]
  readonly services: Service[]
  /**
   * Container images from compose services, `FROM` lines and Helm values, with variables replaced by their defaults.
   */
  readonly images: LocatedText[]
  /** The users that containers run as. */
  readonly users: (LocatedText & { readonly service?: string })[]
  /** The names of build arguments. */
  readonly buildArguments: LocatedText[]
  /** Lines from requirements files, and commands that install packages. */
  readonly packages: LocatedText[]
  readonly definitions: Definition[]
  readonly rowCommands: RowCommand[]
  /** Passwords found in connection and variable files, `airflow` commands, Helm values and Kubernetes Secrets. */
  readonly passwords: Password[]
  /**
   * Values files for an Airflow Helm chart. `switches` lists which of the official chart's built-in environment
   * variables are enabled.
   */
  readonly charts: {
    readonly at: FilePosition
    readonly isOfficial: boolean
    readonly switches: Readonly<Record<string, boolean>>
  }[]
  /** The Airflow options that plenum.yaml stores in Vault. */
  readonly hubOptions: LocatedText[]
  /** The names under `env_vars` in plenum.yaml that Airflow gets. */
  readonly hubEnvVars: string[]
  readonly vaultSecrets: VaultSecret[]
  /** The Vault folders for the entries that plenum.yaml declares. Empty if plenum.yaml sets `teams: apart`. */
  readonly hubFolders: VaultFolder[]
  /** The Airflow versions declared in plenum.yaml files. */
  readonly hubVersions: string[]
  /** Locations where a script or chart starts a Vault dev server. */
  readonly devServers: FilePosition[]
  /** Locations where a Vault listener has TLS disabled. */
  readonly plainListeners: FilePosition[]
  /** The names of Python dicts that contain secrets backend settings but are never passed to Airflow. */
  readonly idleSettings: LocatedText[]
  /** Files that could not be parsed, each with the reason. */
  readonly unread: LocatedText[]
}

/** All facts about a project. The lists inherited from `FileFacts` exclude inactive files such as `*.bak`. */
export interface Facts extends FileFacts {
  /** Facts from inactive files such as `*.bak`. Doctor checks them for committed secrets and nothing else. */
  readonly unused: FileFacts
  /** The Airflow version, such as `2.11.2` or `3.3`. Undefined if no file specifies it. */
  readonly airflow: string | undefined
  /** The version of the HashiCorp provider, if it is pinned. */
  readonly provider: string | undefined
  /**
   * Whether a compose service, chart or Dockerfile runs Airflow in a container. If so, any `airflow` command on PATH
   * belongs to a different installation.
   */
  readonly hasAirflowImage: boolean
  readonly managed: ManagedFacts
  readonly dags: DagFacts
  readonly hasHub: boolean
  /** The path of plenum.yaml. */
  readonly hubFile: string | undefined
  /**
   * Whether the project configures a secrets backend that can read Vault. Inactive files such as `*.bak` do not count.
   */
  readonly readsVault: boolean
  /** Whether `definitions` includes the rows of Airflow's database. */
  readonly isDatabaseRead: boolean
  readonly backends: readonly Backend[]
  readonly exists: (path: string) => boolean
  readonly isIgnored: (path: string) => boolean
  readonly isShared: (path: string) => boolean
}
