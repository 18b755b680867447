/**
 * Decides whether a program still reads a value from where it was before the move, or asks Vault for it. Pure.
 *
 * Airflow asks Vault for its connections and variables. A Postgres container, Airflow's own entrypoint, a service
 * beside Airflow, and code that reads its environment do not: a variable that they read stays, and so does a file that
 * a container reads.
 */
import type { Origin, Reading } from '../read/found.ts'
import type { ServiceReader } from '../read/compose/services.ts'
import { matches } from '../read/patterns.ts'
import type { TextFile } from '../read/text-files.ts'
import { keyUser, variablesUsedIn } from './other-uses.ts'
import type { ProvenPlace, Readers } from './finish-plan.ts'
import { caselessKey } from './lookups.ts'
import { abridged } from '../../base/text/plural.ts'

export interface StillRead {
  /** The variable, or the secret of a compose file. */
  readonly name: string
  /** Who reads it, in words. */
  readonly text: string
}

/** Undefined for a place whose reader asks Vault. */
export type StillReadOf = (place: Pick<ProvenPlace, 'entry' | 'origin'>) => StillRead | undefined

/** `imported`: the readings that the entries were selected from. `files` may be chart values or compose files. */
export function stillReadOf(
  imported: readonly Reading[],
  { services, code, moved, changes = [], podFiles = [] }: Readers,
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
    // No program gets its environment from a database row or from another Vault.
    if (place.kind === 'row' || place.kind === 'vault') return undefined
    const kind = kinds.get(origin) ?? entry.kind
    if (kind === 'connection' || kind === 'variable') {
      const file = code.get(name) ?? (source === 'helm' ? inValues : inCompose).get(name)
      if (file !== undefined) return { name, text: `${file} reads it from its environment` }
      const user = place.kind === 'lines' ? keyUser(place.parts ?? [], podFiles) : undefined
      if (user !== undefined) return { name, text: user }
      const own = users.of(place)
      const isForOthers = own.length > 0 && own.every(({ mayRunAirflow }) => !mayRunAirflow)
      return isForOthers ? { name, text: `read by ${listed(own)}` } : undefined
    }
    if (source === 'helm') return { name, text: 'read by the pods that get it' }
    if (place.kind === 'file' && place.name === undefined) return { name, text: 'read by the containers that mount it' }
    const all = [...new Set([...users.of(place), ...users.taking(name)])]
    return { name, text: `read by ${all.length === 0 ? 'the programs that get it from here' : listed(all)}` }
  }
}

/** Finds services by the places that set their environment variables, and by the variables that those values use. */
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

  /** The services that get the variable that is set at this place. */
  of(place: Origin['place']): readonly ServiceReader[] {
    return place.kind === 'lines' ? [...(this.#byPlace.get(`${place.file}:${place.line}`) ?? [])] : []
  }

  /** The services that use this variable in the value of one of their own. */
  taking(variable: string): readonly ServiceReader[] {
    return [...(this.#byTaken.get(variable) ?? [])]
  }
}

const MAX_NAMES = 4

function listed(services: readonly ServiceReader[]): string {
  return abridged([...new Set(services.map(({ name }) => name))], MAX_NAMES)
}
