/** Chooses the entries to adopt, and edits the DAG code to look them up. */
import { isAcceptedRead } from './model/accepted.ts'
import { namesInCode } from './env/model/names-in-code.ts'
import { OldValues, sourcesOf } from './model/needs.ts'
import { type AirflowProcess, readingCode } from '../../sources/clean-up/index.ts'
import { type CodeEdits, editDagCode, type EditOptions, READ_BY_OTHERS } from '../../sources/dags/edits/index.ts'
import type { CodeFile } from '../../sources/dags/index.ts'
import {
  type Container,
  type FoundEntry,
  type ImportedEntry,
  projectAssigner,
  type Reading,
  type Selection,
} from '../../sources/read/index.ts'
import { selectWith } from '../import/index.ts'
import type { Survey } from './survey.ts'

export interface EntryInput {
  /** The sources, filtered to the values that can be moved to Vault. */
  readonly readings: readonly Reading[]
  readonly code: readonly CodeFile[]
  readonly processes: readonly AirflowProcess[]
  readonly containers: readonly Container[]
  /** Whether adopt may move values out of their files. If false, code edits cannot introduce new entries either. */
  readonly moves: boolean
  readonly editsCode: boolean
  /** Plain environment variables to exclude from the import. */
  readonly without: readonly string[]
}

export interface ChosenEntries {
  readonly selection: Selection
  readonly edits: CodeEdits
  /** The code after the edits. */
  readonly code: readonly CodeFile[]
  /** Ordinary environment variables that are now unused, because their values moved into an entry. */
  readonly moved: readonly string[]
}

const NO_EDITS: CodeEdits = { files: [], made: [], left: [], needs: [] }

export async function chooseEntries(survey: Survey, input: EntryInput): Promise<ChosenEntries> {
  const { hub, early, asked, teams, examination, importOptions } = survey
  const { readings, processes, containers, moves } = input
  const select = (without: readonly string[]): Selection => {
    const except = [...(importOptions.except ?? []), ...[...input.without, ...without].map((name) => `name:${name}`)]
    return selectWith(readings, hub, { ...importOptions, except }, { asked, rules: teams.rules })
  }
  const first = select([])
  const refused = new Set(first.leftOut.flatMap(({ id, reason }) => (reason === 'not-asked' ? id : [])))
  const running = processes.filter(({ runsDags }) => runsDags)
  const reachesAirflow = (name: string, { kind, data }: FoundEntry): boolean =>
    !refused.has(name) &&
    running.every(({ environment }) =>
      kind === 'name' ? environment.get(name)?.reveal() === data.reveal()['value'] : environment.has(name),
    )
  const values = new OldValues(readings, first.entries, reachesAirflow)
  const versions = [early.hub.airflow.version, survey.installed?.airflow]
  const edits = input.editsCode
    ? await editDagCode(input.code, {
        // Use Airflow 2 imports if the version is uncertain, because they work on both Airflow 2 and 3.
        airflow: versions.some((one) => one?.startsWith('2')) || hub.warnings.length > 0 ? 2 : 3,
        ...(moves ? values.names() : {}),
        stays: (read) => isAcceptedRead(examination.silenced, read),
        mounts: survey.facts.dags.mounts,
        readers: readingCode(input.code),
        holdJinja: values.withJinja(),
        taken: takenIds(survey),
      })
    : NO_EDITS
  const texts = new Map(edits.files.map(({ path, text }) => [path, text]))
  const code = input.code.map(({ path, text }) => ({ path, text: texts.get(path) ?? text }))
  const needs = edits.needs.filter(({ kind, id }) => !first.entries.some((one) => one.kind === kind && one.id === id))
  const takenBy = (entry: ImportedEntry): string[] =>
    entry.kind === 'secret'
      ? []
      : namesOf(entry).flatMap((name) => containers.flatMap(({ takes }) => takes.get(name) ?? []))
  const names = [
    ...needs.flatMap(sourcesOf).flatMap(({ from, name }) => (from === 'environment' ? name : [])),
    ...first.entries.flatMap(takenBy).filter((name) => !READ_BY_OTHERS.test(name) && !name.startsWith('AIRFLOW_')),
  ].filter((name) => !refused.has(name))
  const leaving = new Set(first.entries.flatMap((entry) => (entry.kind === 'secret' ? [] : namesOf(entry))))
  const moved = moves ? unreadNames([...new Set(names)], code, containers, leaving) : []
  // Ordinary environment variables normally go into the project's service secret. Leave out those that become part of a
  // connection or an Airflow variable.
  const rest = moved.length === 0 ? first : select(moved)
  const parts = readings.flatMap(({ found }) => found).filter(({ kind, id }) => kind === 'name' && moved.includes(id))
  const assign = projectAssigner(teams.rules)
  const entries = [
    ...rest.entries.map((entry) => {
      const own = parts.filter(({ id }) => takenBy(entry).includes(id))
      return { ...entry, origins: [...entry.origins, ...own.map(({ origin }) => origin)] }
    }),
    ...needs.map((need) => {
      const names = sourcesOf(need).map(({ name }) => name)
      return values.entryFor(need, assign(names[0] ?? need.id, need.kind).project)
    }),
  ]
  return { selection: { ...rest, entries }, edits, code, moved }
}

/** Returns the names of the environment variables that an entry comes from. */
export function namesOf({ origins }: ImportedEntry): string[] {
  return origins.flatMap(({ place }) => (place.kind === 'lines' ? place.name : []))
}

/**
 * Returns the environment variables in `names` that nothing will read after adoption. `code` is the edited code, and
 * `leaving` lists the variables that adopt removes.
 */
function unreadNames(
  names: readonly string[],
  code: readonly CodeFile[],
  containers: readonly Container[],
  leaving: ReadonlySet<string>,
): string[] {
  const ofOthers = new Set(
    containers.flatMap(({ isAirflow, takes }) =>
      [...takes].flatMap(([name, taken]) =>
        isAirflow ? taken.filter((one) => one !== name && !leaving.has(name)) : [name, ...taken],
      ),
    ),
  )
  const inCode = namesInCode(code)
  return names.filter((name) => !ofOthers.has(name) && !inCode(name))
}

function takenIds({ readings, early, valueless }: Survey): NonNullable<EditOptions['taken']> {
  const found = readings.flatMap((one) => one.found)
  const all = [...early.hub.entries.filter((entry) => !valueless.includes(entry)), ...found]
  const of = (wanted: string): Set<string> => new Set(all.flatMap(({ kind, id }) => (kind === wanted ? id : [])))
  // Adopt can rewrite code that reads AIRFLOW_VAR_X to read the Airflow variable `x`. If `x` itself comes from
  // AIRFLOW_VAR_X, the code still gets the same value. So do not count the ID `x` as taken.
  const plain = new Set([...of('name')].map((name) => name.toLowerCase()))
  const isMeant = (id: string): boolean =>
    !plain.has(id) && found.some((one) => one.id === id && one.environmentName?.startsWith('AIRFLOW_VAR_') === true)
  return { connections: of('connection'), variables: new Set([...of('variable')].filter((id) => !isMeant(id))) }
}
