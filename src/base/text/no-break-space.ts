/**
 * Finds a no-break space in the place of the blank after a colon. Text that was copied from a web page has them; nobody
 * sees them, and YAML takes them for letters. To be asked about a text that is not valid YAML; undefined when this is
 * not the reason.
 */
export function noBreakSpace(text: string): number | undefined {
  const found = /^[^#\n]*?:\u00A0/m.exec(text)
  return found === null ? undefined : found.index + found[0].length - 1
}
