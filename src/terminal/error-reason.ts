/**
 * Decides how much of an unexpected server error may be logged. Pure.
 *
 * Invariant (S10): request data is never logged. Plenum's own messages and system messages about files and sockets are
 * shown, because they contain no request data. For any other error, only the type and the code location are shown. Its
 * message is omitted, because JavaScript's error messages quote the input that could not be parsed (`"hunter2" is not
 * valid JSON`).
 */

/**
 * Matches the codes of errors whose message is safe to show: Plenum's own codes, system codes (`ENOSPC`) and the
 * store's numeric codes.
 */
const KNOWN_CODE = /^(?:[a-z]+(?:-[a-z0-9]+)*|E[A-Z0-9]+|-?\d+)$/

export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return 'a non-Error value was thrown'
  if ('code' in error && KNOWN_CODE.test(String(error.code))) return error.message
  const [place] = stackFramesOf(error)
  return `${error.name}${place === undefined ? '' : ` ${place}`}`
}

/**
 * Returns the error's stack frames, such as `at Core.handle (…/core.js:12:3)`, innermost first and without the message.
 */
export function stackFramesOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return []
  const { message, stack = '' } = error
  // Skip the error's message, because a line of the message may look like a stack frame.
  return stack
    .slice(stack.indexOf(message) + message.length)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^at \S.*:\d+:\d+\)?$/.test(line))
}
