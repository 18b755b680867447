/** Chooses the connections and variables to adopt. */
import { groupBy } from '../../../base/collections/groups.ts'
import { caselessKey, type LookupChange, readingCode } from '../../../sources/clean-up/index.ts'
import type { Hub } from '../../../hub/index.ts'
import type { FoundEntry, ImportedEntry, Selection } from '../../../sources/read/index.ts'
import { selectWith } from '../../import/index.ts'
import { rowUsesOf } from '../../doctor/index.ts'
import { isSetting } from '../../../sources/read/setting-variables.ts'
import { isFreshExport } from './database.ts'
import { entryParts, isStock } from '../model/file-secrets.ts'
import { movableOf, type UnmovedEntry } from '../model/movable.ts'
import type { Process } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from './survey.ts'
import { findStandIn } from '../../../airflow/detect/index.ts'
import { textOf } from '../model/compose.ts'

/** Returns the names of the environment variables that an entry comes from. */
export function namesOf({ origins }: ImportedEntry): string[] {
  return origins.flatMap(({ place }) => (place.kind === 'lines' ? place.name : []))
}

export function selectEntries(
  { readings, hub, importOptions, asked, teams }: Survey,
  isWanted: (found: FoundEntry) => boolean,
): Selection {
  const wanted = readings.map((one) => ({ ...one, found: one.found.filter(isWanted) }))
  return selectWith(wanted, hub, importOptions, { asked, rules: teams.rules })
}

/** With Plenum's backend, one marked entry answers every spelling. An unmarked declaration answers only its own. */
export function withOneSpelling(survey: Survey): Survey {
  const declared = groupBy(survey.early.hub.entries, ({ id }) => id.toUpperCase())
  const asked = [...survey.asked].map(([key, spellings]) => {
    const entries = declared.get(key)
    if (entries === undefined) return [key, new Map([...spellings].slice(0, 1))] as const
    return [key, entries.every((one) => one.isCaseInsensitive) ? new Map<string, string>() : spellings] as const
  })
  return { ...survey, asked: new Map(asked) }
}

/** `kept` has the lookups that an earlier plan would have changed. */
export function chooseMovable(
  survey: Survey,
  project: Project,
  processes: readonly Process[],
  kept: readonly LookupChange[],
): { movable: Set<FoundEntry>; held: UnmovedEntry[] } {
  const { facts, database, code, early, asked, secrets } = survey
  const declared = new Map(early.hub.entries.map((one) => [caselessKey(one), one.id]))
  const found = withoutSettings(survey, declared)
  const inEnvFiles = secrets.filter(({ file }) => file === project.draft.dotenv).flatMap(({ parts }) => parts.reveal())
  const { movable, held } = movableOf(found, {
    processes,
    uses: rowUsesOf(facts),
    scripts: [
      ...readingCode(code),
      ...project.containers().map(({ name, command }) => ({ path: name, text: command })),
    ],
    isOnlyDefault: (one) =>
      (one.fromShell ?? []).some((name) => !early.env.get(name)) &&
      !entryParts(one, secrets).some((part) => inEnvFiles.includes(part)),
    isUnchecked: (one) => database.state === 'unread' && one.origin.source === 'airflow-export',
    declaredId: (one) => (one.environmentName === undefined ? undefined : declared.get(caselessKey(one))),
    newSpellings: (one) =>
      one.environmentName === undefined || declared.has(caselessKey(one))
        ? []
        : [...(asked.get(one.id.toUpperCase())?.keys() ?? [])],
  })
  for (const { kind, id, text } of kept) {
    const own = found.filter((one) =>
      kind === 'environment'
        ? [one.id, one.environmentName].includes(id)
        : caselessKey(one) === caselessKey({ kind, id }),
    )
    const [first] = own.filter((one) => movable.delete(one))
    if (first !== undefined)
      held.push({ kind, id, where: first.origin.where, reason: kind === 'environment' ? kind : 'differs', text })
  }
  return { movable, held }
}

const isRow = (one: FoundEntry): boolean => one.origin.place.kind === 'row' || isFreshExport(one)

/** Returns the variables that stay in Airflow's database because they are no secrets. */
export function settingRows({ readings }: Survey, { entries }: Hub): FoundEntry[] {
  const declared = new Set(entries.map(caselessKey))
  const rows = readings.flatMap(({ found }) => found.filter(isRow))
  return rows.filter((one) => isSetting(one) && !declared.has(caselessKey(one)))
}

/** Leaves out what has no secret. With teams apart, no entry may stay in the shared environment. */
function withoutSettings({ readings, secrets, early }: Survey, declared: ReadonlyMap<string, string>): FoundEntry[] {
  const all = readings.flatMap(({ found }) =>
    found.filter((one) => !isRow(one) || !isSetting(one) || declared.has(caselessKey(one))),
  )
  if (early.hub.teams !== undefined) return all
  const isEntry = ({ kind }: FoundEntry): boolean => kind === 'connection' || kind === 'variable'
  // The import reports ciphertext, and references to other stores.
  const mayBeSecret = (one: FoundEntry): boolean =>
    !isStock(entryParts(one, secrets)) || findStandIn(textOf(one.data.reveal()['value'])) !== undefined
  // In Vault, a row would override the variable that hides it today.
  const inEnvironment = new Set(all.filter((one) => one.environmentName !== undefined).map(caselessKey))
  const wanted = new Set(
    all.filter((one) => (isRow(one) ? !inEnvironment.has(caselessKey(one)) : mayBeSecret(one))).map(caselessKey),
  )
  return all.filter((one) => !isEntry(one) || wanted.has(caselessKey(one)) || declared.has(caselessKey(one)))
}
