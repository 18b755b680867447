/** Finds the references to variables in env files and compose files. Pure. */

/**
 * Returns every variable name that appears in `texts` as `${NAME}` or `$NAME`. Both forms count, because the program
 * that loads the `.env` file may expand either.
 */
export function mentions(texts: readonly string[]): Set<string> {
  const names = texts.flatMap((text) => [
    ...[...text.matchAll(/\$\{([^}:]*)/g)].flatMap(([, name = '']) => [name, /^[\w.]*/.exec(name)?.[0] ?? '']),
    ...[...text.matchAll(/\$(\w+)/g)].map(([, name = '']) => name),
  ])
  return new Set(names)
}
