/** Reads a port that is given as text: in quotes, in an environment variable, in a file, in another entry. */

/** Both ends are valid ports. */
export const PORT_RANGE = { least: 1, most: 65_535 } as const

export const PORT_TEXT: string = `a whole number from ${PORT_RANGE.least} to ${PORT_RANGE.most}`

/** Undefined when the text is no port. */
export function parsePort(text: string): number | undefined {
  const trimmed = text.trim()
  if (!/^\d{1,5}$/.test(trimmed)) return undefined
  const port = Number(trimmed)
  return port >= PORT_RANGE.least && port <= PORT_RANGE.most ? port : undefined
}
