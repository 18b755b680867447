/** Reports a comparison, and stops a first connection that would change a value. */
import { CommandError } from '../../base/findings/failure.ts'
import type { FindingCode } from '../../base/findings/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type Comparison, nameOf, type ValueName } from './compare.ts'

export interface SwitchOptions {
  /** The IDs and names that may change. `*` also accepts values that cannot be compared. Default: none. */
  readonly acceptVault?: readonly string[] | undefined
  readonly observer: Observer
}

/** How the user goes on. Each is the end of a sentence. */
export interface Choices {
  readonly keep: string
  readonly accept: string
  readonly afterwards?: string | undefined
  /** Default: `values-would-change`. */
  readonly code?: FindingCode
}

/** The step, as a dry run lists it. */
export const COMPARISON = "compare Airflow's present values with Vault's, and stop if one would change"

const MAX_NAMES = 200

export const listOf = (names: readonly ValueName[]): string => abridged(names.map(nameOf).toSorted(), MAX_NAMES)

export function acceptsName(
  names: readonly string[],
  { kind, id }: { readonly kind: string; readonly id: string },
): boolean {
  return ['*', id, `${kind}:${id}`].some((one) => names.includes(one))
}

/** Returns a line that says what was found equal, if anything was. @throws {CommandError} */
export function requireSameValues(
  comparison: Comparison,
  { keep, accept, afterwards, code = 'values-would-change' }: Choices,
  { acceptVault = [], observer }: SwitchOptions,
): string | undefined {
  const { added, same, gaps } = comparison
  const acceptsAll = acceptVault.includes('*')
  const isNamed = (one: ValueName): boolean => !acceptsAll && acceptsName(acceptVault, one)
  const [changed, lost] = [
    comparison.changed.filter((one) => !isNamed(one)),
    comparison.lost.filter((one) => !isNamed(one)),
  ]
  const named = [...comparison.changed, ...comparison.lost].filter(isNamed)
  if (named.length > 0) warn(observer, `as --accept-vault says, Airflow loses its present ${listOf(named)}`)
  for (const { message, hint } of gaps) warn(observer, `not compared with Vault: ${message}`, hint)
  const effects = [
    ...(changed.length > 0 ? [`Vault has other values for ${listOf(changed)}`] : []),
    ...(lost.length > 0 ? [`Vault lacks ${listOf(lost)}, which would vanish`] : []),
  ]
  const isUnknown = gaps.some(({ isBlocking }) => isBlocking)
  // A new installation has no values, and everything is new to it.
  if (added.length > 0 && same + effects.length > 0 && !isUnknown)
    warn(observer, `Airflow will also get these from Vault, which it does not have today: ${listOf(added)}`)
  if (effects.length === 0 && !isUnknown)
    return same === 0 || named.length > 0 ? undefined : `compared ${plural(same, 'value')} with Vault: none changes`
  const why = effects.length > 0 ? effects.join('. ') : 'its present values could not be compared with Vault'
  if (acceptsAll) {
    warn(observer, `connecting Airflow, as --accept-vault says: ${why}`)
    return undefined
  }
  throw new CommandError(code, `Airflow was not connected: ${why}`, {
    hint: [
      effects.length > 0
        ? `to keep this Airflow's values, ${keep}`
        : 'to compare them, fix the cause above and try again',
      `to accept Vault's values, ${accept}`,
      afterwards ?? [],
    ]
      .flat()
      .join('\n'),
  })
}
