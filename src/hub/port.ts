/** Parses a port from a string, such as a quoted value, an environment variable, a file or another entry's field. */

/** The range of valid ports, inclusive. */
export const PORT_RANGE = { least: 1, most: 65_535 } as const

export const PORT_TEXT: string = `a whole number from ${PORT_RANGE.least} to ${PORT_RANGE.most}`

/** Parses a port number. Returns undefined if the string is not a valid port. */
export function parsePort(text: string): number | undefined {
  const trimmed = text.trim()
  if (!/^\d{1,5}$/.test(trimmed)) return undefined
  const port = Number(trimmed)
  return port >= PORT_RANGE.least && port <= PORT_RANGE.most ? port : undefined
}
