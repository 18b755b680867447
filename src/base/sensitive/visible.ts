/**
 * Makes text from elsewhere safe to print on a terminal. Control characters, and marks that reorder text, have no
 * effect there, because they are shown as code points.
 */
export function visible(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu, (character) => {
    return `\\u{${(character.codePointAt(0) ?? 0).toString(16)}}`
  })
}
