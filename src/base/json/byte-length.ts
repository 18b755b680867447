/** Measures a string's length in UTF-8 bytes without `Buffer`, so that it also works in the browser. */

export function byteLength(text: string): number {
  return /[^ -~]/.test(text) ? new TextEncoder().encode(text).length : text.length
}
