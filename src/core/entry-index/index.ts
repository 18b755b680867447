/** Reads and writes a project's index. See `hub/formats/entry-index.ts` for the format. */
export { newestOf } from './newest.ts'
export { mayPublish, REFRESH_MS, readChangeList, readIndex, updateIndex, type WholeIndex } from './stored.ts'
export { orWarn } from './or-warn.ts'
export { type Indexes, type IndexRow, indexedVersion, readIndexes, recallMetadata, withSharedEntries } from './rows.ts'
