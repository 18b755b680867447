/**
 * Builds the entries that the DAG code will look up after it is edited. Each entry is filled with the values that the
 * code used before the edit. Pure.
 */
import type { EditOptions, NeededEntry, ValueSource } from '../../../sources/dags/edits/index.ts'
import type { FoundEntry, ImportedEntry, Reading } from '../../../sources/read/index.ts'
import { type Json, sensitive } from '../../../base/sensitive/index.ts'
import { textOf } from './compose.ts'
import { append } from '../../../base/collections/groups.ts'

export class OldValues {
  readonly #environment = new Map<string, FoundEntry[]>()
  readonly #entries: readonly ImportedEntry[]

  /** `reachesAirflow` checks whether every Airflow process gets the environment variable with this value. */
  constructor(
    readings: readonly Reading[],
    entries: readonly ImportedEntry[],
    reachesAirflow: (name: string, found: FoundEntry) => boolean,
  ) {
    this.#entries = entries
    const imported = new Set(entries.flatMap(({ origins }) => origins.map(({ where }) => where)))
    for (const one of readings.flatMap(({ found }) => found)) {
      const name = one.kind === 'name' ? one.id : imported.has(one.origin.where) ? one.environmentName : undefined
      if (name !== undefined && reachesAirflow(name, one)) append(this.#environment, name, one)
    }
  }

  /** Returns the names of the variables that have exactly one value. Omits empty values and non-numeric ports. */
  names(): Pick<EditOptions, 'environment' | 'variables'> {
    const usable = (from: ValueSource['from'], names: readonly string[]): Set<string> =>
      new Set(
        names.filter((name) => {
          const [value = '', ...others] = this.#valuesOf({ from, name })
          return value !== '' && others.length === 0 && (!/(?:^|_)port$/i.test(name) || /^[1-9]\d*$/.test(value))
        }),
      )
    return {
      environment: usable('environment', [...this.#environment.keys()]),
      variables: usable(
        'variable',
        this.#entries.map(({ id }) => id),
      ),
    }
  }

  /** Returns the IDs of the variables whose value contains a Jinja template. */
  withJinja(): Set<string> {
    const isTemplate = ({ kind, data }: ImportedEntry): boolean =>
      kind === 'variable' && /\{[{%#]/.test(textOf(data.reveal()['value']))
    return new Set(this.#entries.filter(isTemplate).map(({ id }) => id))
  }

  /**
   * Builds the entry, and assigns it to the project that owns its source values. If there is no such project, the entry
   * is assigned to `project`.
   */
  entryFor(need: NeededEntry, project: string): ImportedEntry {
    const sources = sourcesOf(need)
    const origins = sources
      .flatMap(({ from, name }) => (from === 'environment' ? (this.#environment.get(name) ?? []) : []))
      .map(({ origin }) => origin)
    const owner = this.#entries.find(
      (entry) => sources.some(({ name }) => name === entry.id) || entry.origins.some((one) => origins.includes(one)),
    )
    return {
      kind: need.kind,
      id: need.id,
      project: owner?.project ?? project,
      because: 'dags',
      reason: `${need.files.join(', ')} will read it`,
      data: sensitive(this.#dataOf(need)),
      metadata: {},
      origins,
      notes: [],
    }
  }

  #dataOf(need: NeededEntry): Record<string, Json> {
    const valueOf = (source: ValueSource): string => {
      const [value] = this.#valuesOf(source)
      if (value === undefined)
        throw new Error(`a code edit needs ${source.name}, which is not among the available values`)
      return value
    }
    if (need.kind === 'variable') return { value: valueOf(need.source) }
    const data: Record<string, Json> = { conn_type: need.connType }
    const extra: Record<string, Json> = {}
    for (const { field, source } of need.fields) {
      if (field.startsWith('extra.')) extra[field.slice('extra.'.length)] = valueOf(source)
      else data[field] = field === 'port' ? Number(valueOf(source)) : valueOf(source)
    }
    return Object.keys(extra).length === 0 ? data : { ...data, extra }
  }

  #valuesOf({ from, name }: ValueSource): Set<string> {
    const holders =
      from === 'environment'
        ? (this.#environment.get(name) ?? [])
        : this.#entries.filter(({ kind, id }) => kind === 'variable' && id === name)
    return new Set(holders.map(({ data }) => textOf(data.reveal()['value'] ?? data.reveal())))
  }
}

export function sourcesOf(need: NeededEntry): ValueSource[] {
  return need.kind === 'variable' ? [need.source] : need.fields.map(({ source }) => source)
}
