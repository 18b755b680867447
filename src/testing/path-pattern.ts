/**
 * Matches a request path against a test's path pattern. Both are relative to `/v1/`. A trailing `*` matches any suffix.
 */

/** Checks whether `path` matches `pattern`. Ignores a trailing slash, which a list request may have. */
export function matchesPath(pattern: string, path: string): boolean {
  const wanted = pattern.replace(/^\/?(?:v1\/)?/, '')
  if (wanted.endsWith('*')) return path.startsWith(wanted.slice(0, -1))
  return trimmed(path) === trimmed(wanted)
}

function trimmed(path: string): string {
  return path.endsWith('/') ? path.slice(0, -1) : path
}
