/**
 * Decides what may be said about an error that the server did not expect. Pure.
 *
 * Invariant (S10): nothing from a request. Messages of Plenum itself, and those of the system about files and sockets,
 * are shown, because they hold nothing from a request. Of every other error only the type and the place in the code are
 * shown: JavaScript's messages quote what they could not read (`"hunter2" is not valid JSON`).
 */

/**
 * Codes of errors whose message may be shown: Plenum's own, the system's (`ENOSPC`), and those of the store, which are
 * numbers.
 */
const KNOWN_CODE = /^(?:[a-z]+(?:-[a-z0-9]+)*|E[A-Z0-9]+|-?\d+)$/

export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return 'something was thrown that is no error'
  if ('code' in error && KNOWN_CODE.test(String(error.code))) return error.message
  const [place] = placesOf(error)
  return `${error.name}${place === undefined ? '' : ` ${place}`}`
}

/**
 * The places in the error's stack, such as `at Core.handle (…/core.js:12:3)`, innermost first, without the message
 * above them.
 */
export function placesOf(error: unknown): readonly string[] {
  if (!(error instanceof Error)) return []
  const { message, stack = '' } = error
  // The message is skipped, because one of its lines may look like such a place.
  return stack
    .slice(stack.indexOf(message) + message.length)
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => /^at \S.*:\d+:\d+\)?$/.test(line))
}
