/** The state of an import after plenum.yaml has been loaded and the source has been read. */
import type { DagFile, Selection } from '../../sources/read/index.ts'
import type { History } from './history.ts'
import type { ImportHub } from './import-hub.ts'
import type { ImportedEnvVar } from './list-env-vars.ts'
import type { ReadSources } from './sources.ts'

export interface OpenedImport extends ReadSources {
  readonly hub: ImportHub
  /** The entries' older versions and settings, when importing from another Vault. */
  readonly history: History
  readonly selection: Selection
  /** Only with `--names env`. */
  readonly envVars?: readonly ImportedEnvVar[]
  /** Returns the DAG files from `--dags`. Without that option, returns the DAG files found next to the source files. */
  readonly dags: () => readonly DagFile[]
}
