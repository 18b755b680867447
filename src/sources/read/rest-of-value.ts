/**
 * Recognises lines of an env file that look like an assignment, but are the end of a secret.
 *
 * When a key or certificate stands over several lines without quotes, each line is read by itself. The last line of its
 * base64 ends in "=", so it looks like `NAME=`, and that "name" is a piece of the secret. Skipping the line loses
 * nothing, because it sets nothing.
 */

/** `isBehindBroken`: the line above is no assignment. */
export function isRestOfValue(value: string, isBehindBroken: boolean): boolean {
  return value === '=' || (value === '' && isBehindBroken)
}

export const REST_OF_VALUE =
  'this line looks like the end of a value that begins above it without quotes, and is skipped'
