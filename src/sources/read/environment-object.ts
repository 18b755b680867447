/**
 * Classifies an environment variable as a connection (`AIRFLOW_CONN_X`), a variable (`AIRFLOW_VAR_X`), an Airflow
 * setting (`AIRFLOW__SECTION__KEY`), or a name that Airflow does not use. Shared by `.env` files, compose files and
 * chart values.
 *
 * Ids are returned in lower case. Airflow upper-cases an id to find its environment variable, so the name does not show
 * the id's real case. `spelling.ts` determines the case later, from all sources. Settings are not imported, but a
 * setting that contains a plaintext secret is reported as a finding.
 */
import { type JsonObject, storedVariable } from '../../airflow/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { fernetKeyFinding, settingFinding } from './environment-setting.ts'
import type { Finding, FoundEntry, Note, Origin } from './found.ts'
import { readConnectionText } from './written-connection.ts'

export type EnvironmentEntry =
  | { readonly kind: 'found'; readonly found: FoundEntry }
  | { readonly kind: 'finding'; readonly finding: Finding }
  /** Airflow's own configuration. */
  | { readonly kind: 'setting'; readonly finding: Finding | undefined }

export function environmentEntry(
  name: string,
  value: Sensitive<string>,
  origin: Origin,
  notes: readonly Note[],
): EnvironmentEntry {
  if (value.reveal().includes('\0')) {
    const text = 'the value contains a NUL byte, which is not allowed in an environment variable'
    return refused('import-bad-line', name, origin, text, 'remove the NUL byte from the source')
  }
  if (/^AIRFLOW__[^_].*?__/.test(name)) return { kind: 'setting', finding: settingFinding(name, value, origin) }
  const address = addressOf(name)
  switch (address?.kind) {
    case undefined:
      return plainNameEntry(name, value, origin, notes)
    case 'connection':
      return connectionEntry(address, value, origin, notes)
    case 'variable':
      return variableEntry(address, value, origin, notes)
  }
}

/**
 * Parses a connection or variable and keeps its id exactly as given. Use this when the source states the id itself,
 * rather than an upper-case name such as `AIRFLOW_CONN_MY_DB`.
 */
export function entryWithId(
  { kind, id, team }: Pick<Address, 'kind' | 'id' | 'team'>,
  value: Sensitive<string>,
  origin: Origin,
  notes: readonly Note[],
): EnvironmentEntry {
  const read = kind === 'connection' ? connectionEntry : variableEntry
  const object = read({ kind, name: id, id, team, notes: [] }, value, origin, notes)
  return object.kind === 'found' ? { kind: 'found', found: { ...object.found, environmentName: undefined } } : object
}

function plainNameEntry(
  name: string,
  value: Sensitive<string>,
  origin: Origin,
  notes: readonly Note[],
): EnvironmentEntry {
  const finding = fernetKeyFinding(name, value, origin)
  if (finding !== undefined) return { kind: 'setting', finding }
  return { kind: 'found', found: { kind: 'name', id: name, ...rest(storedVariable(value), origin, notes) } }
}

interface Address {
  readonly kind: 'connection' | 'variable'
  readonly name: string
  readonly id: string
  readonly team: string | undefined
  readonly notes: readonly Note[]
}

/**
 * Matches the name of an environment variable that defines a connection or variable. A team's entry is named
 * `AIRFLOW_CONN__TEAM___ID`. The id starts after the last `___`: team names may contain underscores, but in multi-team
 * mode ids cannot contain `___`.
 */
const AIRFLOW_NAME = /^AIRFLOW_(?<what>CONN|VAR)_(?:_(?<team>[A-Za-z0-9_-]{3,50})___(?=.))?(?<id>.*)$/s

function addressOf(name: string): Address | undefined {
  const groups = AIRFLOW_NAME.exec(name)?.groups
  const written = groups?.['id']
  if (written === undefined) return undefined
  const kind = groups?.['what'] === 'CONN' ? 'connection' : 'variable'
  const team = groups?.['team']?.toLowerCase()
  const notes: Note[] = []
  if (name !== name.toUpperCase()) {
    const text = `Airflow never reads ${name}, because it looks for ${name.toUpperCase()}`
    notes.push({ kind: 'normalised', text })
  }
  if (team !== undefined) {
    notes.push({
      kind: 'normalised',
      text: `with multi_team enabled, this entry belongs to team ${team}; otherwise, Airflow reads the entry under the id ${`_${groups?.['team']}___${written}`.toLowerCase()}`,
    })
  }
  return { kind, name, id: written.toLowerCase(), team, notes }
}

function connectionEntry(
  { name, id, team, notes: own }: Address,
  value: Sensitive<string>,
  origin: Origin,
  notes: readonly Note[],
): EnvironmentEntry {
  if (id === '')
    return refused('import-id', name, origin, 'missing connection id after the AIRFLOW_CONN_ prefix', MISSING_ID_HINT)
  if (value.reveal() === '') {
    const text = 'the value is empty, so Airflow does not find this connection'
    const finding = findingOf(
      'import-bad-connection',
      id,
      origin,
      text,
      'remove the environment variable from the source',
    )
    return { kind: 'finding', finding: { ...finding, severity: 'warning' } }
  }
  const written = readConnectionText(id, value)
  if (written.kind === 'refused') {
    if (written.code !== undefined) return refused(written.code, name, origin, written.text, written.hint)
    return refused('import-bad-connection', id, origin, `${name}: ${written.text}`, written.hint)
  }
  const { data, description } = written
  const all = [...own, ...notes, ...written.notes]
  const found = {
    kind: 'connection',
    id,
    ...rest(data, origin, all),
    description,
    team,
    environmentName: name,
    text: value,
  } as const
  return { kind: 'found', found }
}

function variableEntry(
  { name, id, team, notes: own }: Address,
  value: Sensitive<string>,
  origin: Origin,
  notes: readonly Note[],
): EnvironmentEntry {
  if (id === '')
    return refused('import-id', name, origin, 'missing variable key after the AIRFLOW_VAR_ prefix', MISSING_ID_HINT)
  const data = storedVariable(value)
  const found = {
    kind: 'variable',
    id,
    ...rest(data, origin, [...own, ...notes]),
    team,
    environmentName: name,
    text: value,
  } as const
  return { kind: 'found', found }
}

const MISSING_ID_HINT = 'add a name after the prefix, or remove the line'

function rest(data: Sensitive<JsonObject>, origin: Origin, notes: readonly Note[]): Omit<FoundEntry, 'kind' | 'id'> {
  return { data, description: undefined, team: undefined, origin, notes }
}

function refused(code: Finding['code'], id: string, origin: Origin, text: string, hint: string): EnvironmentEntry {
  return { kind: 'finding', finding: findingOf(code, id, origin, text, hint) }
}

function findingOf(code: Finding['code'], id: string, { where }: Origin, text: string, hint: string): Finding {
  return { severity: 'error', code, where, id, text, hint }
}
