/** Chooses the entry and field for each secret that moves out of Airflow's environment. Pure. */
import { groupBy } from '../../../../base/collections/groups.ts'
import { type Json, type Sensitive, sensitive } from '../../../../base/sensitive/index.ts'
import { splitFieldPath } from '../../../../hub/field-path.ts'
import { type DeclaredEntry, flattenData, type Hub } from '../../../../hub/index.ts'
import type { Store } from '../../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../../sources/dags/index.ts'
import type { ImportedEntry } from '../../../../sources/read/index.ts'
import { type EnvMove, recipientsOf } from '../../model/env-moves.ts'
import { environmentName } from '../../../../airflow/index.ts'
import type { EnvVar } from '../../../../hub/hub.ts'
import { isForAirflow } from '../../../../hub/env-vars.ts'
import { envNameOf, envVarIdChooser, externalLine, isEnvVarEntry } from '../../../../hub/env-var-entry.ts'

export interface Field extends Pick<DeclaredEntry, 'kind' | 'id' | 'project'> {
  /** A field of a secret, or a dotted field of a connection. */
  readonly field: string
}

export interface PlacedMove extends EnvMove {
  readonly at: Field
  /** Whether plenum.yaml already lists the variable or option. */
  readonly isListed: boolean
  /** The other variable whose entry has the value, if any. */
  readonly sameAs?: string | undefined
}

export interface Placing {
  readonly hub: Hub
  readonly vault: Store
  /** The connections and variables that this run imports. */
  readonly entries: readonly ImportedEntry[]
  readonly projectOf: (move: EnvMove) => string
  /** The project for Airflow's own keys. */
  readonly holding: string
  /** Checks whether the variable is built from another one, or the other way round. */
  readonly areLinked: (a: string, b: string) => boolean
}

/** Returns where plenum.yaml says that the variable or option has its value, for all who get it today. */
export function listedField(hub: Hub, move: EnvMove): Field | undefined {
  const { name, option } = move
  const servesAll = (one: EnvVar): boolean => recipientsOf(move).every((it) => recipientsOf(one).includes(it))
  for (const { kind, id, project, envVars = [] } of hub.entries) {
    if (option !== undefined && kind === 'secret' && hub.airflow.options.get(option) === id)
      return { kind, id, project, field: 'value' }
    const field = envVars.find((one) => one.name === name && servesAll(one))?.field
    if (field !== undefined)
      return { kind, id, project, field: kind === 'secret' ? splitFieldPath(field).join() : field }
  }
  return undefined
}

/** Whether a new item for `env_vars` would replace another one, or give someone the name twice. */
export function isNameTaken({ entries }: Hub, move: PlacedMove): boolean {
  const overlaps = (one: EnvVar): boolean => recipientsOf(move).some((it) => recipientsOf(one).includes(it))
  return entries.some(({ project, envVars = [] }) =>
    envVars.some((one) => one.name === move.name && (project === move.at.project || overlaps(one))),
  )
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
  // Keys first, because an option can read only a field called `value`. Then Airflow's variables, so that
  // they never use an entry from the containers' folder.
  const rank = (move: EnvMove): number => Number(move.option === undefined) + Number(!isForAirflow(move))
  const owners = new Map<string, string>()
  const placed = moves
    .toSorted((a, b) => rank(a) - rank(b))
    .map((move): PlacedMove => {
      const text = move.value.reveal()
      const listed = listedField(hub, move)
      // Two variables that are equal only on this machine may differ in a clone.
      const twin = known.find(
        ({ at, names, text: other }) =>
          other === text &&
          /^[\w./-]+$/.test(at.id) &&
          (move.option === undefined || at.kind === 'secret') &&
          (move.keyFile !== undefined || isVariableOf(move, at) || names.some((name) => areLinked(name, move.name))),
      )
      const at = listed ?? twin?.at ?? newField(move, placing, known)
      known.push({ at, text, names: [move.name] })
      const sameAs =
        twin && !listed && isEnvVarEntry(at)
          ? (owners.get(at.id) ?? envNameOf(hub.entries.find(({ id }) => id === at.id) ?? at))
          : undefined
      if (twin === undefined && listed === undefined) owners.set(at.id, move.name)
      return { ...move, at, isListed: listed !== undefined, sameAs }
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
      reason: `it is in ${isForAirflow(own[0]) ? 'Airflow' : 'a container'}'s environment`,
      metadata: {},
      origins: [],
      notes: [],
      ...(isEnvVarEntry(own[0].at) ? { envVar: own[0].sameAs ?? own[0].name } : { addsFields: true }),
    }),
  )
  return { placed, entries }
}

function isVariableOf({ name }: EnvMove, { kind, id }: Field): boolean {
  return kind === 'variable' && objectOfName(name)?.id === id.toLowerCase()
}

function newField(
  move: EnvMove,
  { hub, projectOf, holding }: Placing,
  known: readonly { readonly at: Field }[],
): Field {
  const { option } = move
  const project = option === undefined ? projectOf(move) : holding
  if (option === undefined)
    return { kind: 'secret', id: envVarIdChooser(hub.entries)(project, move), project, field: 'value' }
  const stem = `${project}/${option.replace(/.*\./, '')}`
  const isTaken = (id: string): boolean =>
    hub.entries.some((one) => one.id === id) || known.some(({ at }) => at.id === id)
  let id = stem
  for (let count = 2; isTaken(id); count += 1) id = `${stem}_${count}`
  return { kind: 'secret', id, project, field: 'value' }
}

/** Returns the item for `env_vars` in plenum.yaml. */
export function listItem({ name, at, keyFile, to, sameAs }: PlacedMove): Json {
  const { kind, id, project, field } = at
  const how = { ...(keyFile !== undefined && { as: 'file' as const }), ...(to !== undefined && { to }) }
  if (isEnvVarEntry(at))
    return (sameAs === undefined ? externalLine(id, name, how) : { env_var: sameAs, ...how }) as Json
  return {
    [kind]: kind === 'secret' ? id.slice(project.length + 1) : id,
    ...(field !== (kind === 'secret' ? name : 'value') && { field }),
    ...how,
  }
}
