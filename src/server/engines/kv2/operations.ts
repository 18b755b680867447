/** Types shared by the operation handlers of all API prefixes. */
import type { LogicalRequest, LogicalResponse, Operation } from '../../logical/index.ts'
import type { KeyStore } from './key-store.ts'
import type { MountConfigStore } from './mount-config.ts'
import type { KeyMetadata, Transition } from './versions.ts'

/** `path` is the key's path after the API prefix, or the folder for a list operation. */
type OperationHandler = (request: LogicalRequest, path: string) => LogicalResponse | Promise<LogicalResponse>

/** The handlers for one API prefix, such as `data/`. The `update` handler also serves `create`. */
export type Operations = Readonly<Partial<Record<Exclude<Operation, 'create'>, OperationHandler>>>

export type ChangeVersions = (meta: KeyMetadata, now: number) => Transition

export interface Engine {
  readonly keys: KeyStore
  readonly config: MountConfigStore
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** Runs `work` while holding the key's lock. */
  exclusively<T>(path: string, work: () => Promise<T>): Promise<T>
  /** Applies a change to a key. Does nothing if the key does not exist or the change is a no-op. */
  changeExisting(path: string, change: ChangeVersions): Promise<void>
}
