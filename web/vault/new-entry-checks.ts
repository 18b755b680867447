/** The review dialog's checks for a new entry. They look at other entries and environments, but never read a value. */
import { idErrors, type Findings, similarIdWarnings } from '../model/checks.ts'
import { declaredEntries, type Entry, folderOf, nameOf } from '../model/entry.ts'
import { counterpart, type EntrySnapshot } from './catalogs.ts'
import { kv, readHistory } from './kv.ts'
import { readCatalogs } from './read-catalogs.ts'
import { expecting } from './request.ts'
import { list, signedIn } from './session.ts'
import { findSharer } from './sharing.ts'
import { ENVIRONMENTS } from './site.ts'

/** Finds conflicting and nearly identical ids when a batch of entries is saved. Lists each folder only once. */
export async function idFindings(batch: readonly EntrySnapshot[]): Promise<Map<EntrySnapshot, Findings>> {
  const listings = new Map<string, string[]>()
  const namesIn = async (env: string, folder: string) => {
    const key = `${env} ${folder}`
    if (!listings.has(key))
      listings.set(key, (await list(env, kv('metadata', folder)).catch(expecting('denied', 'refused'))) ?? [])
    return listings.get(key) ?? []
  }
  const found = new Map<EntrySnapshot, Findings>()
  for (const seen of batch) {
    const { env, entry } = seen
    const catalogs = await readCatalogs(env)
    const folder = folderOf(entry.catalog ?? catalogs[0], entry.kind)
    const isAround = (other: EntrySnapshot['entry']) =>
      other.kind === entry.kind && (entry.kind !== 'secret' || other.path.startsWith(`${folder}/`))
    const known = [...declaredEntries(catalogs), ...batch.map((one) => one.entry)].filter(isAround).map(nameOf)
    const similar = similarIdWarnings(nameOf(entry), known)
    // A listing also includes deleted entries, so check that a similar name still exists.
    for (const name of await namesIn(env, folder)) {
      const warnings = known.includes(name) ? [] : similarIdWarnings(nameOf(entry), [name])
      if (warnings.length > 0 && (await exists(env, `${folder}/${name}`))) similar.push(...warnings)
    }
    const errors = [...idErrors(entry, catalogs), ...(await sharedIdErrors(env, entry))]
    found.set(seen, { errors, warnings: errors.length > 0 ? [] : similar })
  }
  return found
}

async function exists(env: string, path: string): Promise<boolean> {
  return (await readHistory(env, path).catch(expecting('denied', 'refused')))?.state === 'there'
}

/**
 * Returns an error if a new entry has the same id as a shared entry. Airflow checks the team's folder first, so the new
 * entry would hide the shared entry. `plenum add` applies the same check.
 */
export async function sharedIdErrors(env: string, entry: Entry): Promise<string[]> {
  const owner = await findSharer(env, entry)
  return owner === undefined
    ? []
    : [`${owner} already shares a ${entry.kind} with this id. Use the shared entry, or choose another id.`]
}

/** Returns notes listing the other environments where the entry is missing or could not be checked. */
export async function environmentNotes({ env, entry }: EntrySnapshot): Promise<string[]> {
  const others = ENVIRONMENTS.filter((one) => one !== env)
  const states = await Promise.all(
    others.map(async (other) => {
      if (!signedIn().includes(other)) return 'unknown'
      const seen = await counterpart(other, entry).catch(expecting('denied', 'refused', 'unavailable', 'ended'))
      return seen === undefined ? 'unknown' : seen.history?.state === 'there' ? 'there' : 'missing'
    }),
  )
  const note = (state: string, start: string) => {
    const names = others.filter((_, index) => states[index] === state)
    return names.length === 0 ? [] : [`${start} ${names.join(', ')}.`]
  }
  return [...note('missing', 'Still missing in'), ...note('unknown', 'Other environments that were not checked:')]
}
