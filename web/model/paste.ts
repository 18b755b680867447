/** Converts the lines of a pasted `.env` file into entries. Pure. */
import type { JsonObject } from '../../src/airflow/connection.ts'
import type { Catalog } from '../../src/hub/formats/catalog-format.ts'
import { parseDotenv } from '../../src/hub/dotenv.ts'
import { messageOf } from '../format.ts'
import {
  type Catalogs,
  declaredElsewhere,
  declaredEntries,
  type Entry,
  entryIn,
  findDeclared,
  isDefinedInConfig,
  isEditable,
  belongsToOtherProject,
  nameProblem,
} from './entry.ts'
import { envVarFinder, envVarNameProblem, type Listed, newEnvVarEntry } from './env-vars.ts'
import { dataOf, readEdit } from './fields.ts'
import { connectionFrom, envNameOf } from './formats.ts'

/** `field` is set for an environment variable. Its `data` has only that field. */
type Outcome =
  { readonly entry: Entry; readonly data: JsonObject; readonly field?: string } | { readonly leftOut: string }
export type PastedLine = { readonly line: number; readonly name: string } & Outcome

/**
 * Decides how to import each pasted line. A name under `env_vars` goes to the field that serves it. Other names that are
 * unrelated to Airflow become environment variables, or fields of the service secret named by `secret`.
 */
export function readPasted(text: string, catalogs: Catalogs, catalog: Catalog, secret: string): PastedLine[] {
  const declared = declaredEntries(catalogs)
  const byEnvName = new Map(
    [...declared, ...declaredEntries([catalog])]
      .filter(({ kind }) => kind !== 'secret')
      .map((one) => [envNameOf(one), one]),
  )
  const referred = new Set(
    declared.flatMap((one) =>
      Object.values(one.declared?.fields ?? {}).flatMap((source) => (source.kind === 'env' ? source.name : [])),
    ),
  )

  const findListed = envVarFinder(catalogs)
  const entryOfNew = newEnvVarEntry(catalog)
  const written = new Map<string, string>()

  function listedOutcome({ entry, field, isFile }: Listed, text: string): Outcome {
    if (isFile) return { leftOut: 'This is a file’s path. Open the variable to enter the file’s content.' }
    if (!isEditable(entry, field)) return { leftOut: `${entry.id} is set in plenum.yaml.` }
    if (text === '') return { leftOut: 'The value is empty.' }
    const read = readEdit(entry.kind, field, { text, isJson: false })
    if ('problem' in read) return { leftOut: read.problem }
    const place = `${field} of ${entry.id}`
    if ((written.get(place) ?? text) !== text) return { leftOut: `Another line gives ${place} a different value.` }
    written.set(place, text)
    return { entry, field, data: dataOf([[field, read.value]]) }
  }

  function newVariable(name: string, value: string): Outcome {
    const leftOut = envVarNameProblem(name) ?? (value === '' ? 'The value is empty.' : undefined)
    return leftOut === undefined ? { entry: entryOfNew(name), field: 'value', data: { value } } : { leftOut }
  }

  function outcomeOf(name: string, value: string): Outcome {
    const listed = findListed(name)
    // Any team can list any name, so a value goes only to the project that the user chose.
    const own = listed.find(({ entry }) => entry.project === catalog.project)
    if (own) return listedOutcome(own, value)
    if (listed[0] && (secret === '' || catalog.teams !== 'apart'))
      return { leftOut: `Project ${listed[0].entry.project} lists this variable. Choose that project.` }
    if (referred.has(name)) return { leftOut: 'plenum.yaml already refers to this variable.' }
    if (name.startsWith('AIRFLOW__')) return { leftOut: 'This is an Airflow setting.' }
    const [, family, rest] = /^AIRFLOW_(CONN|VAR)_(.+)/.exec(name) ?? []
    const kind = family === undefined ? 'secret' : family === 'CONN' ? 'connection' : 'variable'
    const id = rest?.toLowerCase() ?? secret
    if (id === '') return newVariable(name, value)
    const problem = nameProblem(kind, id)
    if (problem !== undefined) return { leftOut: problem }
    const fresh = entryIn(catalog, kind, id)
    const entry =
      (kind === 'secret' ? findDeclared(catalogs, kind, fresh.id) : byEnvName.get(envNameOf(fresh))) ?? fresh
    if (belongsToOtherProject(entry, catalog)) return { leftOut: declaredElsewhere(entry) }
    if (isDefinedInConfig(entry)) return { leftOut: `${entry.id} is set in plenum.yaml.` }
    if (kind === 'secret' && value === '') return { leftOut: 'The value is empty.' }
    if (kind !== 'connection') return { entry, data: { [kind === 'secret' ? name : 'value']: value } }
    try {
      return { entry, data: connectionFrom(id, value) }
    } catch (error) {
      return { leftOut: messageOf(error) }
    }
  }

  const { values, problems, bare } = parseDotenv(text, new Map())
  return [
    ...[...values].flatMap(([name, { line, value, references, earlier }]): PastedLine[] => [
      ...earlier.map((above) => ({ line: above, name, leftOut: `Overridden by line ${line}.` })),
      references.some(({ from }) => from === 'nowhere')
        ? { line, name, leftOut: 'Refers to a variable that is not set on an earlier line.' }
        : { line, name, ...outcomeOf(name, value.reveal()) },
    ]),
    ...problems.map(({ line, text }) => ({
      line,
      name: '',
      leftOut: `${text.replace(/^skipped this line: /, '').replace(/^./, (first) => first.toUpperCase())}.`,
    })),
    ...bare.map((line) => ({ line, name: '', leftOut: 'This line has no value.' })),
  ].sort((a, b) => a.line - b.line)
}
