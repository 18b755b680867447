/**
 * Compares what an Airflow gets today with what Vault would give it. Pure.
 *
 * Both sides are digests with the same key, so the process that asks Airflow needs no access to Vault, and the one
 * that reads Vault sees no value of Airflow's.
 */
import type { JsonObject } from '../../airflow/index.ts'
import { groupBy } from '../../base/collections/groups.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { ProbedId } from '../probe/answer.ts'
import { differingFields } from '../verify/digest.ts'

export interface ValueName extends ProbedId {
  /** Set for a variable of a compose service other than Airflow. */
  readonly service?: string | undefined
  /** Whether the variable is the path of a key file, whose content counts. */
  readonly isFile?: boolean | undefined
}

type Digests = Readonly<Record<string, string>>

/** Stands for an entry whose lookup fails. No value equals it. */
export const REVOKED: Digests = { revoked: '' }

export interface VaultValue extends ValueName {
  /** Undefined if the hub declares the name, but Vault has no value for it. */
  readonly digests: Digests | undefined
}

export const VALUE_SOURCES = ['backend', 'environment', 'database', 'config'] as const

export interface CurrentValue extends ValueName {
  readonly digests: Digests
  readonly source: (typeof VALUE_SOURCES)[number]
  /** The container, service or file. */
  readonly where: string
  /** Set if the variable is no longer in the files from which the process will start next. */
  readonly isDropped?: boolean | undefined
  /** For the API server's environment: what a task would make of the same text. */
  readonly inTask?: Digests | null | undefined
  /** The value as an entry's data. Only an import asks for it. */
  readonly data?: Sensitive<JsonObject> | undefined
}

/** Something that could not be compared. */
export interface Gap {
  readonly message: string
  readonly hint: string
  /** Set if an Airflow is known to have run here, so that values are at stake. */
  readonly isBlocking: boolean
}

export interface Today {
  /** A name appears once for each place that has it. */
  readonly values: readonly CurrentValue[]
  readonly gaps: readonly Gap[]
}

export interface Comparison {
  readonly changed: readonly CurrentValue[]
  readonly lost: readonly CurrentValue[]
  readonly added: readonly VaultValue[]
  /** The number of names that have the same value in both. */
  readonly same: number
  readonly gaps: readonly Gap[]
}

export function nameOf({ kind, id, service }: ValueName): string {
  if (kind !== 'env') return `${kind} ${id}`
  return service === undefined ? id : `${id} of service ${service}`
}

/** A description is not a value, and not every source keeps it. */
export function changedFields(a: Digests, b: Digests): string[] {
  return differingFields(a, b).filter((field) => field !== 'description')
}

/** Leaves out the API server's reading of a URI that tasks have too, because they never ask it for that connection. */
export function withoutOtherReadings(values: readonly CurrentValue[]): CurrentValue[] {
  const ofTasks = groupBy(
    values.filter(({ inTask }) => !inTask),
    nameOf,
  )
  return values.filter((one) => {
    const { inTask } = one
    return !inTask || !ofTasks.get(nameOf(one))?.some(({ digests }) => changedFields(digests, inTask).length === 0)
  })
}

export function compareValues({ values, gaps }: Today, inVault: readonly VaultValue[]): Comparison {
  const [offered, current] = [new Map(inVault.map((one) => [nameOf(one), one])), groupBy(values, nameOf)]
  const [changed, lost]: [CurrentValue[], CurrentValue[]] = [[], []]
  let same = 0
  for (const [name, places] of current) {
    const digests = offered.get(name)?.digests
    const affected = places.find((one) =>
      digests === undefined ? vanishes(one, offered.has(name)) : changedFields(one.digests, digests).length > 0,
    )
    if (affected !== undefined) (digests === undefined ? lost : changed).push(affected)
    else if (digests !== undefined) same += 1
  }
  const added = [...offered].flatMap(([name, one]) => (one.digests === undefined || current.has(name) ? [] : one))
  return { changed, lost, added, same, gaps }
}

/** Airflow still falls back to its environment and its rows. But it unsets a listed variable that Vault lacks. */
function vanishes({ kind, service, source, isDropped }: CurrentValue, isDeclared: boolean): boolean {
  return source === 'backend' || (isDeclared && (isDropped === true || (kind === 'env' && service === undefined)))
}
