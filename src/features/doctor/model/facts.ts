/**
 * What doctor knows of a project. It is gathered once (`gather.ts`), and all rules read it. Facts hold values as the
 * files have them, so they are never printed or stored.
 */
import type { ManagedService } from '../../../airflow/index.ts'
import type { DagFacts } from '../../../sources/dags/index.ts'
import type { FilePlace } from '../../../base/findings/index.ts'

/** The files of a project. Paths are relative to its folder, with `/`. */
export interface ProjectFiles {
  readonly paths: readonly string[]
  /** Reads the file anew. Undefined if it is binary, huge or unreadable: the owner of the files reports that. */
  read(path: string): string | undefined
  /** False for a file that git ignores and does not track. */
  isShared(path: string): boolean
  /** Whether a file or folder exists. The path may be absolute or leave the folder. Default: `paths` decides. */
  exists?(path: string): boolean
  /** Whether git would ignore this file, which need not exist. */
  isIgnored?(path: string): boolean
}

/** A name with its value. Options of airflow.cfg and of the chart have the name of their environment variable. */
export interface Setting {
  readonly name: string
  /** After the file's own unquoting. References such as `${X:-y}` are still in it. */
  readonly value: string
  readonly at: FilePlace
  readonly source: 'compose' | 'env' | 'cfg' | 'dockerfile' | 'helm' | 'script' | 'yaml'
  /** The compose service, or the component of the chart, that alone gets it. */
  readonly service?: string | undefined
  /** The reader of the file fills in `$NAME` before Airflow sees the value. */
  readonly isFilledIn?: boolean
  /** Why the value does not get through the syntax of its file. */
  readonly fault?: string | undefined
}

export interface Written {
  readonly text: string
  readonly at: FilePlace
}

export interface Password extends Written {
  readonly id: string
  /** The host that it opens, if the file says. */
  readonly host?: string
  /** Decides the advice. A chart's connections and variables move to Vault, its other secrets stay in the cluster, and the others are in DAG code or an option. */
  readonly belongsIn?: 'vault' | 'cluster' | 'code' | 'option'
  /** The object of which `id` is a key: `Secret db`. */
  readonly holder?: string | undefined
}

export interface NeededPath {
  readonly kind: 'context' | 'dockerfile' | 'env_file'
  /** Relative to the project, or absolute. */
  readonly path: string
  readonly at: FilePlace
}

export interface Service {
  readonly name: string
  readonly at: FilePlace
  readonly image: Written | undefined
  readonly isBuilt: boolean
  readonly isAirflow: boolean
  /** Entry point and command, joined by blanks. */
  readonly command: string
  readonly healthCheck: string
  readonly environment: readonly Setting[]
  readonly envFiles: readonly string[]
  /** The paths without which compose does not start it. Those with an unknown variable are left out. */
  readonly needs: readonly NeededPath[]
  readonly extendsAnother: boolean
  readonly profiles: readonly string[]
  /** Those that are published on all interfaces. */
  readonly openPorts: readonly Written[]
  /** The host's side of each volume. */
  readonly mounts: readonly Written[]
  /** Added capabilities, and `privileged`. */
  readonly privileges: readonly Written[]
}

/** A place that gives Airflow a connection or variable. */
export interface Definition {
  readonly kind: 'connection' | 'variable'
  /** In lower case if it comes from the environment, where case is lost. */
  readonly id: string
  /** `hub` is plenum.yaml. Files to import, `airflow connections add` and Python scripts count as `database`. */
  readonly store: 'hub' | 'vault' | 'environment' | 'database'
  readonly at: FilePlace | string
}

/** A secret that a script writes to Vault, or that lies there. */
export interface VaultSecret {
  /** With the mount, without `data/`. */
  readonly path: string
  /** Undefined if they are not to be seen. */
  readonly fields: readonly string[] | undefined
  readonly at: FilePlace | string
}

/** A folder of Vault with connections or variables. */
export interface VaultFolder {
  readonly kind: Definition['kind']
  readonly mount: string
  readonly path: string
  readonly isVersioned: boolean
  readonly at: FilePlace
}

/** The settings of a VaultBackend. */
export interface Backend {
  readonly setting: Setting
  readonly kwargs: Readonly<Record<string, unknown>>
}

/** A setting that a file hands to a managed service. */
export interface ManagedSetting {
  readonly service: ManagedService
  /** The name of its environment variable. */
  readonly name: string
  /** The name as the file has it: `secrets.backend`. */
  readonly written: string
  /** The source text of its value, which may be an expression. */
  readonly text: string
  readonly at: FilePlace
}

export interface ManagedFacts {
  /** The files that show a service, each with the version of Airflow that it names. */
  readonly environments: { service: ManagedService; at: FilePlace; airflow: string | undefined }[]
  readonly settings: ManagedSetting[]
}

/** What the readers of single files find. */
export interface FileFacts {
  readonly settings: Setting[]
  /** Settings in ConfigMaps, Kustomize generators and the arguments of kubectl and helm. They count only as committed secrets. */
  readonly nestedSettings: Setting[]
  readonly services: Service[]
  /** They come from compose services, `FROM` and the chart, with the defaults of variables filled in. */
  readonly images: Written[]
  /** The users that containers run as. */
  readonly users: (Written & { readonly service?: string })[]
  /** The names of build arguments. */
  readonly buildArguments: Written[]
  /** Lines of requirements, and commands that install packages. */
  readonly packages: Written[]
  readonly definitions: Definition[]
  /** Passwords in files of connections or variables, in commands that add them, in chart values and in Secrets. */
  readonly passwords: Password[]
  /** The values of a chart of Airflow, with the switches of the official one's own variables. */
  readonly charts: {
    readonly at: FilePlace
    readonly isOfficial: boolean
    readonly switches: Readonly<Record<string, boolean>>
  }[]
  /** The options of Airflow that plenum.yaml keeps in Vault. */
  readonly hubOptions: Written[]
  readonly vaultSecrets: VaultSecret[]
  /** Where plenum.yaml keeps its entries, unless teams are apart. */
  readonly hubFolders: VaultFolder[]
  /** The versions of Airflow that plenum.yaml files declare. */
  readonly hubVersions: string[]
  /** Where a script or a chart starts a dev server. */
  readonly devServers: FilePlace[]
  /** Where a listener of Vault has TLS switched off. */
  readonly plainListeners: FilePlace[]
  /** Names of Python dicts with settings of the backend, which nothing hands to Airflow. */
  readonly idleSettings: Written[]
  /** Files that do not parse, and why. */
  readonly unread: Written[]
}

/** The lists of `FileFacts` have only files that are in use: no `*.bak`. */
export interface Facts extends FileFacts {
  /** The facts of files that are not in use. They count only for secrets in the repository. */
  readonly unused: FileFacts
  /** `2.11.2` or `3.3`. Undefined if no file tells. */
  readonly airflow: string | undefined
  /** The version of the HashiCorp provider, if it is pinned. */
  readonly provider: string | undefined
  /** A service, chart or Dockerfile puts Airflow into a container. An Airflow on PATH is then not the project's. */
  readonly hasAirflowImage: boolean
  readonly managed: ManagedFacts
  readonly dags: DagFacts
  readonly hasHub: boolean
  /** The path of plenum.yaml. */
  readonly hubFile: string | undefined
  /** A file that is in use sets a secrets backend that can read Vault. */
  readonly readsVault: boolean
  /** `definitions` has the rows of Airflow's database. */
  readonly isDatabaseRead: boolean
  readonly backends: readonly Backend[]
  readonly exists: (path: string) => boolean
  readonly isIgnored: (path: string) => boolean
  readonly isShared: (path: string) => boolean
}
