/** What the web UI says about the variables under `env_vars`. Pure. */
import { abridged } from '../../src/base/text/plural.ts'
import { isReservedName } from '../../src/base/text/reserved-variables.ts'
import type { Catalog } from '../../src/hub/formats/catalog-format.ts'
import { findEnvVars, type ListedEnvVar } from '../../src/hub/env-var-name.ts'
import { containersOf, isForAirflow } from '../../src/hub/env-vars.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import { declaredEntries, type Entry, entryIn, nameOf } from './entry.ts'
import { overlap } from './fields.ts'
import type { Indexed } from './published.ts'
import { WHOLE_URL } from '../../src/base/text/whole-url.ts'
import { envVarIdChooser } from '../../src/hub/env-var-entry.ts'

export type Listed = ListedEnvVar<Entry & { readonly project: string }>

export const envVarsIn = ({ declared }: Entry): readonly EnvVar[] => declared?.envVars ?? []

export function envVarFinder(catalogs: readonly Catalog[]): (name: string) => Listed[] {
  const entries = declaredEntries(catalogs)
    .filter((entry) => envVarsIn(entry).length > 0)
    .map((entry) => ({ ...entry, project: entry.catalog?.project ?? '', envVars: envVarsIn(entry) }))
  return (name) => findEnvVars(entries, name)
}

export function envVarNameProblem(name: string): string | undefined {
  if (!/^[a-z_]\w*$/i.test(name)) return 'The name of an environment variable has only letters, digits and underscores.'
  return isReservedName(name) ? 'This name is reserved, because it affects how programs run.' : undefined
}

/** Returns a function that gives the entry for a project's new variable. */
export function newEnvVarEntry(catalog: Catalog): (name: string) => Entry {
  const idOf = envVarIdChooser(catalog.entries)
  return (name) => entryIn(catalog, 'secret', nameOf({ kind: 'secret', id: idOf(catalog.project, { name }) }))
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
