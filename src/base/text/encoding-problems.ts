/**
 * Detects problems caused by how a file was saved or copied, such as CR-only line endings. Without this check, a parser
 * would report an unhelpful syntax error, or silently treat the whole file as one comment. Pure.
 */

export function findEncodingProblem(text: string): { readonly text: string; readonly hint: string } | undefined {
  if (isUnmarkedUtf16(text))
    return { text: 'the file is encoded as UTF-16 without a byte order mark', hint: 'save the file as UTF-8' }
  if (/^\s*```/.test(text))
    return { text: 'the file starts with a Markdown code fence (```)', hint: 'remove the ``` lines' }
  const inner = text.trimEnd()
  if (inner.includes('\r') && !inner.includes('\n')) {
    return { text: 'the file has CR-only line endings', hint: 'save the file with LF or CRLF line endings' }
  }
  return undefined
}

/** Detects UTF-16 without a byte order mark: when read as UTF-8, it has a NUL next to each Latin letter. */
function isUnmarkedUtf16(text: string): boolean {
  return [0, 1].some((at) => text[at] === '\0' && text[at + 2] === '\0' && text[at + 1] !== '\0')
}
