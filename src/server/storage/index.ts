export { StoreError, type StoreErrorCode } from './errors.ts'
export { isStoreFolder, requireNotInUse } from './folder.ts'
export { openLmdbStorage } from './lmdb.ts'
export { MarkedEntries, MarkedEntryError } from './marked.ts'
export { createMemoryStorage } from './memory.ts'
export type { FrozenStore, PhysicalStorage, Replacement, StoredEntry } from './physical.ts'
export { OLDEST_STORE_VERSION, STORE_VERSION } from './folder.ts'
export { keysBelow, type Page, pageOf, scanPage, keysInSlices } from './page.ts'
export { inSlices, listInSlices, namesInSlices, sortInSlices } from './in-slices.ts'
export { readStored } from './stored.ts'
export { stageStorage } from './staged.ts'
export {
  checkKey,
  checkPrefix,
  compareKeys,
  MAX_KEY_LENGTH,
  type Storage,
  sortKeys,
  StorageKeyError,
  type Write,
} from './storage.ts'
