/**
 * Finds the variables that a compose file reads from the environment or `.env` without using `${…}`. These are the
 * names listed with no value under `environment`, and the names given as `environment: NAME` in a secret or config.
 * Pure.
 *
 * Such a variable must stay in `.env` for as long as the compose file reads it.
 */
import { composeItems } from './compose-items.ts'

/**
 * Returns the names of the variables that a compose file reads without `${…}`. Returns an empty list for invalid YAML.
 */
export function passthroughNames(text: string): readonly string[] {
  return (composeItems(text)?.items ?? []).flatMap(({ name, form, value, alias }) => {
    if (value === undefined) return alias === undefined ? [name] : []
    return form === 'map' && name === 'environment' ? [value.reveal()] : []
  })
}
