/**
 * Decides how much of an unexpected server error may be logged. No side effects.
 *
 * Invariant (security statement S10): request data is never logged. Plenum's own messages are safe to log, as are
 * system messages about files and sockets. For any other error, only the type and code location are logged.
 * JavaScript's error messages can quote their input, as in `"hunter2" is not valid JSON`.
 */

/**
 * An error's message is safe to show if its code matches this pattern. The pattern covers Plenum's codes, system codes
 * (`ENOSPC`) and the numeric codes of the embedded server's store.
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
function stackFramesOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return []
  const { message, stack = '' } = error
  // Skip the error's message, because a line of the message may look like a stack frame.
  return stack
    .slice(stack.indexOf(message) + message.length)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^at \S.*:\d+:\d+\)?$/.test(line))
}
