/**
 * Finds faults that come from the way in which a file was saved or copied. A parser would blame the syntax for them, or
 * take the whole file for one comment and find nothing. Pure.
 */

export function savingFault(text: string): { readonly text: string; readonly hint: string } | undefined {
  if (isUnmarkedUtf16(text)) return { text: 'this is UTF-16 without a byte order mark', hint: 'save the file as UTF-8' }
  if (/^\s*```/.test(text))
    return { text: 'the file begins with the ``` of Markdown', hint: 'remove the lines with ```' }
  const inner = text.trimEnd()
  if (inner.includes('\r') && !inner.includes('\n')) {
    return { text: 'its lines end in CR alone', hint: 'save the file with LF or CR LF as line ends' }
  }
  return undefined
}

/** Read as UTF-8, such a text has a NUL beside each Latin letter. */
function isUnmarkedUtf16(text: string): boolean {
  return [0, 1].some((at) => text[at] === '\0' && text[at + 2] === '\0' && text[at + 1] !== '\0')
}
