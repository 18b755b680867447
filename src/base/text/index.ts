/**
 * Reads files that somebody wrote and decodes them to text: plenum.yaml, the files that it names, and everything that
 * is imported. There is no other way in Plenum.
 *
 * Invariant: bytes that are no text are never replaced silently. The caller gets the numbers of their lines and decides
 * what to do: this folder knows neither secrets nor formats.
 */
export { decodeText, type DecodedText, encodeLike, type Encoding, isUtf16, textWithGaps } from './decode.ts'
export { FileLimitError, readBytes, readStoredFile, readWithinLimit } from './file.ts'
export { DEEPEST, isTooDeep, MAX_FILE_SIZE, MAX_RECORD_SIZE, sizeText } from './limits.ts'
export { noBreakSpace } from './no-break-space.ts'
export { savingFault } from './encoding-problems.ts'
export { durationMs } from './duration.ts'
export { isLoopbackHost } from './loopback.ts'
