/** Chooses the entry and field for each secret that moves out of Airflow's environment. One value gets one field. Pure. */
import { groupBy } from '../../../base/collections/groups.ts'
import { type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { splitFieldPath } from '../../../hub/field-path.ts'
import { type DeclaredEntry, flattenData, type Hub } from '../../../hub/index.ts'
import type { Store } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import type { EnvMove } from './env-moves.ts'
import { isDistinctive } from './file-secrets.ts'
import { environmentName } from '../../../airflow/index.ts'
import type { EnvVar } from '../../../hub/hub.ts'

export interface Field extends Pick<DeclaredEntry, 'kind' | 'id' | 'project'> {
  /** A field of a secret, or a dotted field of a connection. */
  readonly field: string
}

export interface PlacedMove extends EnvMove {
  readonly at: Field
  /** Whether plenum.yaml already lists the variable or option. */
  readonly isListed: boolean
}

export interface Placing {
  readonly hub: Hub
  readonly vault: Store
  /** The connections and variables that this run imports. */
  readonly entries: readonly ImportedEntry[]
  readonly projectOf: (name: string) => string
  /** The project for Airflow's own keys. */
  readonly holding: string
  /** Checks whether the variable is built from another one, or the other way round. */
  readonly areLinked: (a: string, b: string) => boolean
}

const ENV_SECRET = 'airflow_env'

/** Returns where plenum.yaml says that the variable or option has its value. */
export function listedField(hub: Hub, { name, option }: Pick<EnvMove, 'name' | 'option'>): Field | undefined {
  for (const { kind, id, project, envVars = [] } of hub.entries) {
    if (option !== undefined && kind === 'secret' && hub.airflow.options.get(option) === id)
      return { kind, id, project, field: 'value' }
    const field = envVars.find((one) => one.name === name)?.field
    if (field !== undefined)
      return { kind, id, project, field: kind === 'secret' ? splitFieldPath(field).join() : field }
  }
  return undefined
}

/** Returns the environment variables that the entry replaces. */
export function variablesOf({ entries, airflow }: Hub, { kind, id }: Pick<Field, 'kind' | 'id'>): EnvVar[] {
  const options = [...airflow.options].flatMap(([option, secret]) => {
    const [section = '', key = ''] = option.split('.')
    const name = environmentName({ section, key, value: '' })
    return kind === 'secret' && secret === id ? { name, field: 'value', isFile: false } : []
  })
  return [...(entries.find((one) => one.kind === kind && one.id === id)?.envVars ?? []), ...options]
}

export function storedText(vault: Store, { kind, id, field }: Field): Sensitive<Json> | undefined {
  const data = vault.get(`${kind}:${id}`)
  if (kind !== 'secret') return data && flattenData(kind, data).get(field)
  return data?.reveal()[field] === undefined ? undefined : data.map((fields) => fields[field] ?? null)
}

/** `entries` has the service secrets to write, with only their new fields. */
export function placeMoves(
  moves: readonly EnvMove[],
  placing: Placing,
): { placed: PlacedMove[]; entries: ImportedEntry[] } {
  const { hub, vault, areLinked } = placing
  const known = placing.entries.flatMap(({ kind, id, project, data, origins }) =>
    [...flattenData(kind, data)].flatMap(([field, value]) =>
      kind === 'variable' || /^(?:password$|extra\.)/.test(field)
        ? {
            at: { kind, id, project, field },
            text: value.reveal(),
            names: origins.flatMap(({ place }) => ('name' in place ? (place.name ?? []) : [])),
          }
        : [],
    ),
  )
  // Keys first, because an option can read only a field called `value`.
  const placed = moves
    .toSorted((a, b) => Number(a.option === undefined) - Number(b.option === undefined))
    .map((move): PlacedMove => {
      const text = move.value.reveal()
      const listed = listedField(hub, move)
      const twin = known.find(
        ({ at, names, text: other }) =>
          other === text &&
          /^[\w./-]+$/.test(at.id) &&
          (move.option === undefined || at.kind === 'secret') &&
          (isDistinctive(text) || isVariableOf(move, at) || names.some((name) => areLinked(name, move.name))),
      )
      const at = listed ?? twin?.at ?? newField(move, placing, known)
      known.push({ at, text, names: [move.name] })
      return { ...move, at, isListed: listed !== undefined }
    })
  const toWrite = placed.filter(
    ({ at, value }) => at.kind === 'secret' && storedText(vault, at)?.reveal() !== value.reveal(),
  )
  const entries = [...groupBy(toWrite, ({ at }) => at.id).values()].map(
    (own): ImportedEntry => ({
      kind: 'secret',
      id: own[0].at.id,
      project: own[0].at.project,
      data: sensitive(Object.fromEntries(own.map(({ at, value }) => [at.field, value.reveal()]))),
      because: 'source',
      reason: "it is in Airflow's environment",
      metadata: {},
      origins: [],
      notes: [],
      addsFields: true,
    }),
  )
  return { placed, entries }
}

function isVariableOf({ name }: EnvMove, { kind, id }: Field): boolean {
  return kind === 'variable' && objectOfName(name)?.id === id.toLowerCase()
}

/** Never reuses a secret that Airflow cannot read yet, because its role would get all of that secret. */
function newField(
  { name, option }: EnvMove,
  { hub, projectOf, holding }: Placing,
  known: readonly { readonly at: Field }[],
): Field {
  const project = option === undefined ? projectOf(name) : holding
  const stem = `${project}/${option?.replace(/.*\./, '') ?? ENV_SECRET}`
  const isTaken = (id: string): boolean =>
    hub.entries.some((one) => one.id === id && (option !== undefined || one.envVars === undefined || !one.external)) ||
    (option !== undefined && known.some(({ at }) => at.id === id))
  let id = stem
  for (let count = 2; isTaken(id); count += 1) id = `${stem}_${count}`
  return { kind: 'secret', id, project, field: option === undefined ? name : 'value' }
}

/** Returns the item for `env_vars` in plenum.yaml. */
export function listItem({ name, at, keyFile }: PlacedMove): Json {
  const { kind, id, project, field } = at
  return {
    [kind]: kind === 'secret' ? id.slice(project.length + 1) : id,
    ...(field !== (kind === 'secret' ? name : 'value') && { field }),
    ...(keyFile !== undefined && { as: 'file' }),
  }
}
