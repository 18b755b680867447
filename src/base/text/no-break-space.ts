/**
 * Returns the offset of a no-break space after a colon, or undefined if there is none. Use this to diagnose invalid
 * YAML that was copied from a web page. A no-break space looks like a space, but YAML does not treat it as whitespace.
 */
export function noBreakSpace(text: string): number | undefined {
  const found = /^[^#\n]*?:\u00A0/m.exec(text)
  return found === null ? undefined : found.index + found[0].length - 1
}
