/** Lists the lookups that an adoption must not change, and compares their results before and after. Pure. */
import {
  type AirflowProcess,
  caselessKey,
  computedNames,
  type LookupChange,
  lookupChanges,
  lookupOf,
  lookupsOf,
  readingCode,
} from '../../sources/clean-up/index.ts'
import type { CodeEdits } from '../../sources/dags/edits/index.ts'
import type { ImportedEntry } from '../../sources/read/index.ts'
import type { Survey } from './survey.ts'

interface Change {
  readonly entries: readonly ImportedEntry[]
  readonly edits: CodeEdits
  readonly before: readonly AirflowProcess[]
  readonly after: readonly AirflowProcess[]
}

/**
 * Returns the lookups whose results would change. `compared` is the number of connections and variables that were
 * checked.
 */
export function compareLookups(
  { readings, asked, facts, early, code, stores }: Survey,
  { entries, edits, before, after }: Change,
): { compared: number; changes: LookupChange[] } {
  const edited = new Set(edits.made.map(({ path, line, name }) => `${path}:${line}:${name}`))
  const lookups = [
    ...facts.dags.uses.filter(
      ({ kind, file, line, id }) => kind !== 'environment' || !edited.has(`${file}:${line}:${id}`),
    ),
    // Code can build IDs dynamically, so also check every ID that has a value now or will have one.
    ...lookupsOf(
      readings.flatMap(({ found }) => found.flatMap(lookupOf)),
      asked,
    ),
    ...[...entries, ...early.hub.entries].flatMap(lookupOf),
    ...[...stores.otherBackend.keys()].flatMap((key) =>
      lookupOf({ kind: key.replace(/:.*/, ''), id: key.replace(/^\w+:/, '') }),
    ),
    ...computedNames({ code: readingCode(code), uses: facts.dags.uses, processes: before }),
  ].filter(({ id }) => !id.includes('*'))
  // Some lookups are meant to fail before the adoption and succeed after it. These are the lookups of entries that are
  // already in plenum.yaml, and of entries that the edited code needs.
  const meant = new Set([...edits.needs, ...early.hub.entries].map(caselessKey))
  return {
    compared: new Set(lookups.flatMap(lookupOf).map(({ kind, id }) => `${kind}:${id}`)).size,
    changes: lookupChanges(lookups, before, after).filter(
      (one) => one.change !== 'gained' || !meant.has(caselessKey(one)),
    ),
  }
}
