/**
 * Finds the variables that a compose file reads from the environment or `.env` without using `${…}`. Pure.
 *
 * There are two ways to do this. A service can list a name without a value under `environment`. A secret or config can
 * specify `environment: NAME`. In both cases, the clean-up must keep the variable in `.env`.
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
