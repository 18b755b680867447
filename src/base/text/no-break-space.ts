/**
 * Returns the offset of a no-break space after a colon, or undefined if there is none. Use it to diagnose invalid YAML:
 * text copied from a web page often contains no-break spaces, which are invisible and which YAML does not treat as
 * whitespace.
 */
export function noBreakSpace(text: string): number | undefined {
  const found = /^[^#\n]*?:\u00A0/m.exec(text)
  return found === null ? undefined : found.index + found[0].length - 1
}
