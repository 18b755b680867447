/** The size of a text in UTF-8, for code that also runs in the browser, which has no `Buffer`. */

export function byteLength(text: string): number {
  return /[^ -~]/.test(text) ? new TextEncoder().encode(text).length : text.length
}
