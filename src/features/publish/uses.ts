/** Finds the DAG code in a hub's folder that uses each connection and variable, as `plenum uses` does. */
import { groupBy } from '../../base/collections/groups.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import type { Survey } from '../../core/entries/inventory.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import type { EntryIndex, IndexedEntry } from '../../hub/formats/entry-index.ts'
import { isCodeFile } from '../../sources/dags/index.ts'
import { gatherFacts } from '../doctor/index.ts'
import {
  filesBesideHub,
  isWhollyComputed,
  mayMatchId,
  type Needed,
  neededFromHub,
  withEntryIds,
} from '../uses/index.ts'
import { boundComputed, boundMissing, boundUses, OF_ENV_VAR } from './bound-uses.ts'
import { ownEnvVar } from '../../hub/env-var-entry.ts'

export interface Usage {
  readonly of: (entry: Entry) => Pick<IndexedEntry, 'uses' | 'useTotals' | 'isNeeded' | 'envUses'>
  /** Returns the usage fields for the header of a project's index. Pass undefined for the hub-wide index. */
  readonly headOf: (project: string | undefined) => Pick<EntryIndex, 'unreadFiles' | 'computed' | 'missing'>
}

const keyOf = ({ kind, id }: { readonly kind: string; readonly id: string }): string => `${kind} ${id}`

const placesOf = (one: Pick<Needed, 'uses'> | undefined) =>
  one?.uses.map(({ file, line, dags }) => ({ file, line, dags })) ?? []

/**
 * Finds where the DAG code uses each entry. If the folder has no DAG code, returns undefined rather than reporting
 * every entry as unused.
 */
export async function findUses(open: OpenHub, { entries, hidden }: Survey): Promise<Usage | undefined> {
  const { hub } = open
  const files = filesBesideHub(open)
  const facts = await gatherFacts(files)
  const { dags } = facts
  if (dags.files.length + dags.uses.length === 0) return undefined
  const uses = withEntryIds(
    dags.uses,
    hub,
    entries.filter(({ stored }) => isLive(stored)),
  )
  const needed = neededFromHub(open, { ...facts, dags: { ...dags, uses } })
  const exact = new Map(needed.map((one) => [keyOf(one), one]))
  const patterns = needed.filter(({ state }) => state === 'dynamic')
  const unseen = new Set(hidden)
  const live = groupBy(
    entries.filter(({ path, stored }) => isLive(stored) || unseen.has(path)),
    keyOf,
  )
  const missing = boundMissing(
    needed.flatMap((one) =>
      one.state === 'missing' && one.kind !== 'environment' && !live.has(keyOf(one))
        ? { kind: one.kind, id: one.id, uses: placesOf(one) }
        : [],
    ),
  )
  const ofEnvVars = groupBy(
    dags.uses.filter(({ kind }) => kind === 'environment'),
    ({ id }) => id,
  )
  const unread = [...files.unread.keys()].filter((path) => isCodeFile(path) || !files.paths.includes(path))
  return {
    of(entry) {
      const one = exact.get(keyOf(entry))
      const possible = patterns.filter(({ kind, id }) => kind === entry.kind && mayMatchId(id, entry.id))
      const isOnlySource = (live.get(keyOf(entry)) ?? []).every(({ path }) => path === entry.path)
      const own = entry.declared && ownEnvVar(entry.declared)
      const places = placesOf(own && isForAirflow(own) ? { uses: ofEnvVars.get(own.name) ?? [] } : one)
      return {
        ...boundUses(places, possible.flatMap(placesOf)),
        isNeeded: (one?.state === 'missing' && isOnlySource) || undefined,
        envUses: entry.declared?.envVars
          ?.filter((variable) => variable !== own && isForAirflow(variable))
          .map(({ name }) => ({ name, ...boundUses(placesOf({ uses: ofEnvVars.get(name) ?? [] }), [], OF_ENV_VAR) })),
      }
    },
    headOf(project) {
      const computed = (kind: Needed['kind']) =>
        boundComputed(
          patterns.filter((one) => one.kind === kind && isWhollyComputed(one.id)).flatMap(placesOf),
          // If teams are isolated, only the hub-wide index lists file locations. A team must not see other teams'
          // files, and Plenum cannot tell who owns a file.
          project === undefined || hub.teams === undefined,
        )
      return {
        unreadFiles: new Set([...unread, ...dags.unparsed.map(({ file }) => file)]).size || undefined,
        computed: { connection: computed('connection'), variable: computed('variable') },
        missing: project === undefined ? missing : undefined,
      }
    },
  }
}
