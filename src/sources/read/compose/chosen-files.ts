/**
 * Finds the files that `docker compose` uses in a folder when no `-f` option is passed.
 *
 * - If `COMPOSE_FILE` is set, compose uses the files that it lists, in that order. The variable is looked up in the
 *   environment first, then in `.env`.
 * - Otherwise, compose uses the first existing base file and the first existing override file. The names of the two
 *   files do not have to match each other.
 * - If there is no base file, the override file is used alone. Astro CLI projects look like this, because the CLI
 *   supplies its own base file.
 */
import { delimiter } from 'node:path'
import type { ComposeOptions } from './index.ts'
import { projectScope } from './scope.ts'

/** The default base file names, in the order in which compose's library tries them. */
export const COMPOSE_NAMES: readonly string[] = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
]
const OVERRIDES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]

/**
 * Returns the compose files to read, given the `names` of the files in `folder`. The returned paths are absolute or
 * relative to `folder`.
 */
export function chosenComposeFiles(
  folder: string,
  names: readonly string[],
  { env, files }: Pick<ComposeOptions, 'env' | 'files'>,
): readonly string[] {
  const { lookup } = projectScope({ folder, env, files, findings: [] })
  const separator = lookup('COMPOSE_PATH_SEPARATOR') || delimiter
  const named = (lookup('COMPOSE_FILE') ?? '').split(separator).filter((path) => path !== '')
  if (named.length > 0) return named
  return [COMPOSE_NAMES, OVERRIDES].flatMap((usual) => usual.find((name) => names.includes(name)) ?? [])
}
