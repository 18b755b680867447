/**
 * Reads and decodes user-written files: plenum.yaml, the files that it refers to, and all imported files. Plenum reads
 * such files only through this module.
 *
 * Invariant: a value is never read from a file with invalid bytes, and such a file is never edited.
 */
export { decodeLossy, decodeText, encodeLike, type Encoding, isText, isUtf16, NotTextError } from './decode.ts'
export {
  FileLimitError,
  readBytes,
  readChunks,
  readStoredFile,
  readStoredRecord,
  readStoredText,
  readWithinLimit,
} from './file.ts'
export { MAX_NESTING_DEPTH, isTooDeep, MAX_FILE_SIZE, MAX_RECORD_SIZE, sizeText } from './limits.ts'
export { noBreakSpace } from './no-break-space.ts'
export { findEncodingProblem } from './encoding-problems.ts'
export { durationMs } from './duration.ts'
export { isLoopbackHost } from './loopback.ts'
