/** An import whose hub is open and whose source has been read. */
import type { DagFile, Selection } from '../../sources/read/index.ts'
import type { History } from './history.ts'
import type { ImportHub } from './import-hub.ts'
import type { ReadSources } from './sources.ts'

export interface OpenedImport extends ReadSources {
  readonly hub: ImportHub
  /** Older versions and settings of the objects, if they come from another Vault. */
  readonly history: History
  readonly selection: Selection
  /** The DAGs that `--dags` names, or those beside the sources. */
  readonly dags: () => readonly DagFile[]
}
