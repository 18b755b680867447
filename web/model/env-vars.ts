/** What the web UI says about the variables under `env_vars`. Pure. */
import { abridged } from '../../src/base/text/plural.ts'
import { isReservedName } from '../../src/base/text/reserved-variables.ts'
import { mayHaveChanged } from '../../src/hub/formats/change-records.ts'
import { envSecretChooser, hasEnvSecretName } from '../../src/hub/env-secret.ts'
import type { Catalog } from '../../src/hub/formats/catalog-format.ts'
import { findEnvVars, type ListedEnvVar } from '../../src/hub/env-var-name.ts'
import { containersOf, isForAirflow } from '../../src/hub/env-vars.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import {
  declaredEntries,
  type Entry,
  entryIn,
  findDeclared,
  type History,
  isDefinedInConfig,
  nameOf,
  type Version,
} from './entry.ts'
import { overlap } from './fields.ts'
import type { Indexed } from './published.ts'
import { WHOLE_URL } from '../../src/base/text/whole-url.ts'

export type Listed = ListedEnvVar<Entry & { readonly project: string }>

export const envVarsIn = ({ declared }: Entry): readonly EnvVar[] => declared?.envVars ?? []

export function envVarFinder(catalogs: readonly Catalog[]): (name: string) => Listed[] {
  const entries = declaredEntries(catalogs)
    .filter((entry) => envVarsIn(entry).length > 0)
    .map((entry) => ({ ...entry, project: entry.catalog?.project ?? '', envVars: envVarsIn(entry) }))
  return (name) => findEnvVars(entries, name)
}

/** Whether the UI shows the entry's fields as variables, and not the entry itself. */
export function holdsEnvVars(entry: Entry): boolean {
  return hasEnvSecretName(entry) && !isDefinedInConfig(entry)
}

/** A field that plenum.yaml does not list was added on a hosted UI, or belongs to another branch. */
export function unlistedVariable(name: string, field: string = name): EnvVar {
  return { name, field, isFile: false }
}

export function envVarNameProblem(name: string): string | undefined {
  if (!/^[a-z_]\w*$/i.test(name)) return 'The name of an environment variable has only letters, digits and underscores.'
  return isReservedName(name) ? 'This name is reserved, because it affects how programs run.' : undefined
}

/** Returns a function that finds the entry for a project's new variable. */
export function holderFinder(catalog: Catalog): (name: string) => Entry {
  const secretFor = envSecretChooser(catalog.entries)
  return (name) => {
    const fresh = entryIn(catalog, 'secret', secretFor(catalog.project, { name }))
    return findDeclared([catalog], 'secret', fresh.id) ?? fresh
  }
}

/** Returns those of the fields that are meant as new variables, so that a local `plenum ui` lists them. */
export function newEnvVarsAmong(entry: Entry, fields: readonly string[]): string[] {
  const listed = new Set(envVarsIn(entry).flatMap(({ name, field }) => [name, field]))
  const isForNew = holdsEnvVars(entry) && nameOf(entry).startsWith('airflow_env')
  return isForNew ? fields.filter((field) => !listed.has(field) && envVarNameProblem(field) === undefined) : []
}

/** Keeps the versions that may have changed the field. The oldest one stands for those that Vault dropped. */
export function historyOfField(history: History, field: string): History | undefined {
  const versions = history.versions.flatMap((one, index, all): Version | [] => {
    if ((index === 0 && one.state !== 'there') || mayHaveChanged((one.origin ?? one).reported, field)) return one
    return index === all.length - 1 && one.number > 1 ? { ...one, by: undefined, origin: undefined, isOlder: true } : []
  })
  return versions[0] && { ...versions[0], versions, marks: history.marks }
}

/** Narrows the index's row of an entry to the uses of one of its variables. */
export function indexOfVariable(indexed: Indexed | undefined, { name }: EnvVar): Indexed | undefined {
  const row = indexed?.row
  const own = row?.envUses?.find((one) => one.name === name)
  if (indexed === undefined || row === undefined || own === undefined) return indexed && { ...indexed, row: undefined }
  const { uses, useTotals } = own
  return { ...indexed, computed: undefined, row: { ...row, uses, useTotals, isNeeded: undefined } }
}

export function changeNotes(entry: Entry, fields: readonly string[]): string[] {
  const changed = envVarsIn(entry).filter(({ field }) =>
    fields.some((one) => field === WHOLE_URL || overlap(one, field)),
  )
  const names = abridged(
    changed.map(({ name }) => name),
    20,
  )
  return changed.length === 0 ? [] : [`Running programs keep the old ${names}: ${restartText(changed)}`]
}

export function restartText(variables: readonly EnvVar[]): string {
  const services = [...new Set(variables.flatMap(containersOf))]
  const restart = `restart ${variables.some(isForAirflow) ? 'Airflow and ' : ''}what \`plenum exec\` started.`
  if (services.length === 0) return restart
  return `${restart} For ${services.join(', ')}, run \`plenum up\` on the host, then \`docker compose up -d\`.`
}
