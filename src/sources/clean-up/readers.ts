/**
 * Determines whether a program still reads an imported value from its old source. Pure.
 *
 * After the import, Airflow reads its connections and variables from Vault. Other programs still need their environment
 * variables. Examples are a Postgres container, Airflow's entrypoint, a service that runs alongside Airflow, and code
 * that reads `os.environ`. The clean-up keeps those variables, and also keeps any files that a container reads.
 */
import type { Origin, Reading } from '../read/found.ts'
import type { ServiceReader } from '../read/compose/services.ts'
import { matches } from '../read/patterns.ts'
import type { TextFile } from '../read/text-files.ts'
import { keyUser, variablesUsedIn } from './other-uses.ts'
import type { VerifiedLocation, ValueConsumers } from './finish-plan.ts'
import { caselessKey } from './lookups.ts'
import { abridged } from '../../base/text/plural.ts'

export interface StillRead {
  /** The name of the variable or compose secret. */
  readonly name: string
  /** A message that describes which programs read the value. */
  readonly text: string
}

/**
 * Describes the programs that still read the value from a source location. Returns undefined if every program that uses
 * the value reads from Vault.
 */
export type StillReadOf = (place: Pick<VerifiedLocation, 'entry' | 'origin'>) => StillRead | undefined

/**
 * Builds a function that checks whether any program still reads a value from its old source. `imported` contains the
 * results of reading all import sources. Any Helm values and compose files in `files` are searched for scripts that use
 * the value.
 */
export function stillReadOf(
  imported: readonly Reading[],
  { services, code, moved, changes = [], podFiles = [] }: ValueConsumers,
  files: readonly TextFile[] = [],
): StillReadOf {
  const kinds = new Map(imported.flatMap(({ found }) => found.map(({ origin, kind }) => [origin, kind])))
  const users = new ServiceIndex(services)
  const changed = new Map(changes.map((one) => [caselessKey(one), one.text]))
  const [inValues, inCompose] = [variablesUsedIn(files, 'values'), variablesUsedIn(files, 'compose')]
  return ({ entry, origin }) => {
    const { place, source } = origin
    const name = ('name' in place ? place.name : undefined) ?? entry.id
    if (moved.some((pattern) => matches(pattern, name, 'name'))) return undefined
    const change = changed.get(caselessKey(entry)) ?? changed.get(caselessKey({ kind: 'environment', id: name }))
    if (change !== undefined) return { name, text: change }
    // The checks below look for programs that read the value from their environment. They do not apply to a value from
    // a database row or another Vault.
    if (!('file' in place)) return undefined
    const kind = kinds.get(origin) ?? entry.kind
    if (kind === 'connection' || kind === 'variable') {
      const file = code.get(name) ?? (source === 'helm' ? inValues : inCompose).get(name)
      if (file !== undefined) return { name, text: `${file} reads the variable directly from the environment` }
      const user = place.kind === 'lines' ? keyUser(place.parts ?? [], podFiles) : undefined
      if (user !== undefined) return { name, text: user }
      const own = users.of(place)
      const isForOthers = own.length > 0 && own.every(({ mayRunAirflow }) => !mayRunAirflow)
      return isForOthers ? { name, text: `still used by ${listed(own)}` } : undefined
    }
    if (source === 'helm') return { name, text: 'still used by the pods that receive the value' }
    if (place.kind === 'file' && place.name === undefined)
      return { name, text: 'still used by the containers that mount the file' }
    const all = [...new Set([...users.of(place), ...users.taking(name)])]
    return { name, text: `still used by ${all.length === 0 ? 'the programs that load this file' : listed(all)}` }
  }
}

/**
 * An index of compose services by the variables that they use. `of` searches by the file and line where a variable is
 * set. `taking` searches by the name in a `${NAME}` reference.
 */
class ServiceIndex {
  readonly #byPlace = new Map<string, Set<ServiceReader>>()
  readonly #byTaken = new Map<string, Set<ServiceReader>>()

  constructor(services: readonly ServiceReader[]) {
    const add = (index: Map<string, Set<ServiceReader>>, key: string, service: ServiceReader): void => {
      index.set(key, (index.get(key) ?? new Set()).add(service))
    }
    for (const service of services) {
      for (const { places, takes } of service.variables) {
        for (const { file, line } of places) add(this.#byPlace, `${file}:${line}`, service)
        for (const variable of takes) add(this.#byTaken, variable, service)
      }
    }
  }

  /** Returns the services that receive the variable set at this location. */
  of(place: Origin['place']): readonly ServiceReader[] {
    return place.kind === 'lines' ? [...(this.#byPlace.get(`${place.file}:${place.line}`) ?? [])] : []
  }

  /** Returns the compose services whose environment refers to `variable`, as in `PASSWORD: ${DB_PASSWORD}`. */
  taking(variable: string): readonly ServiceReader[] {
    return [...(this.#byTaken.get(variable) ?? [])]
  }
}

const MAX_NAMES = 4

function listed(services: readonly ServiceReader[]): string {
  return abridged([...new Set(services.map(({ name }) => name))], MAX_NAMES)
}
