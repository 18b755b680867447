/**
 * Which files `docker compose` takes in a folder when a call names none.
 *
 *   COMPOSE_FILE     of the environment, else of `.env`: its files, in its order
 *   otherwise        the first base file that exists, and the first override, even if their names do not match
 *   no base file     an override alone, as in projects of the Astro CLI, which lays it over a file of its own
 */
import { delimiter } from 'node:path'
import type { ComposeOptions } from './index.ts'
import { projectScope } from './scope.ts'

/** Names of base files, in the order of compose's own library. */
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

/** `names` are those of the files in `folder`. Paths are absolute, or begin there. */
export function chosenComposeFiles(
  folder: string,
  names: readonly string[],
  { env, files }: Pick<ComposeOptions, 'env' | 'files'>,
): readonly string[] {
  const { lookUp } = projectScope({ folder, env, files, findings: [] })
  const separator = lookUp('COMPOSE_PATH_SEPARATOR') || delimiter
  const named = (lookUp('COMPOSE_FILE') ?? '').split(separator).filter((path) => path !== '')
  if (named.length > 0) return named
  return [COMPOSE_NAMES, OVERRIDES].flatMap((usual) => usual.find((name) => names.includes(name)) ?? [])
}
