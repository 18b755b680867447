/**
 * Finds the variables that a compose file takes from the environment or `.env` without writing `${…}`: names without a
 * value under `environment`, and `environment: NAME` of a secret or config. Pure.
 *
 * As long as the compose file takes such a variable, it must stay in `.env`.
 */
import { composeItems } from './compose-items.ts'

/** The names that a compose file takes; none where the text is not YAML. */
export function namesTaken(text: string): readonly string[] {
  return (composeItems(text)?.items ?? []).flatMap(({ name, form, value, alias }) => {
    if (value === undefined) return alias === undefined ? [name] : []
    return form === 'map' && name === 'environment' ? [value.reveal()] : []
  })
}
