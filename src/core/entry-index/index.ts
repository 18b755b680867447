/** Reads and writes the index of a project, whose format `hub/entry-index.ts` describes. */
export { newestOf } from './newest.ts'
export { mayPublish, REFRESH_MS, readChangeList, readIndex, updateIndex, type WholeIndex } from './stored.ts'
export { orWarn } from './or-warn.ts'
