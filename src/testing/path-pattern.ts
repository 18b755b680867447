/** Matches the path of a request against a path that a test gives, below `/v1/`. `*` at its end matches any ending. */

/** Ignores the slash at the end of a path, which a list may have. */
export function matchesPath(pattern: string, path: string): boolean {
  const wanted = pattern.replace(/^\/?(?:v1\/)?/, '')
  if (wanted.endsWith('*')) return path.startsWith(wanted.slice(0, -1))
  return trimmed(path) === trimmed(wanted)
}

function trimmed(path: string): string {
  return path.endsWith('/') ? path.slice(0, -1) : path
}
