/** The routes behind Entries and Overview: `plenum list`, and `plenum history` for the whole hub. */
import * as z from 'zod'
import { type Action, type EntryName, action, inVisit } from './action.ts'
import { type Browsed, type HubChange, browseEntries, hubHistory } from '../../entries/index.ts'
import { type Kind, isLive } from '../../../core/entries/entry.ts'
import { type ListedEntry, type Written, authorText, describeEntry } from './describe.ts'
import type { Session } from '../../../core/entries/find.ts'
import type { Visit } from '../visit.ts'
import { WHOLE_HUB } from '../../../hub/formats/entry-index.ts'
import type { WholeIndex } from '../../../core/entry-index/index.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { capabilitiesOn } from '../../../core/apply/index.ts'
import { dagUsage, usageCaveats, usersText } from './usage.ts'
import { defaultProject } from '../../../hub/default-project.ts'
import { describeFields, describeVia } from '../../../hub/formats/change-authors.ts'
import { hasCheckout } from '../../../core/runtime/visitor.ts'
import { newIdsOf, pathsOfObject, vaultNameOf } from '../../../hub/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'
export interface ListRequest {
  readonly isLive?: boolean | undefined
}

export interface Listing extends Pick<Browsed, 'asOf' | 'isWhole'>, Pick<Visit, 'hidesProjects'> {
  readonly projects: readonly ListedProject[]
  readonly entries: readonly ListedEntry[]
  readonly isApart: boolean
  /** True if the declarations are those of the last apply. */
  readonly isAsApplied: boolean
  /** When the oldest of the DAG usage and rotation states were published. */
  readonly publishedAt: number | undefined
  /** Why an entry of each kind may have more uses than the list shows. */
  readonly caveats: Readonly<Record<Kind, readonly string[]>>
  /** The IDs that DAGs need, but that are neither declared nor in Vault. */
  readonly needs: readonly Need[]
  /** What `needs` could not take into account. */
  readonly uncheckedNeeds: string | undefined
  readonly notices: readonly string[]
}

export interface ListedProject {
  readonly name: string
  readonly owner: string | undefined
  /** The start of the IDs that the visitor may add, which may be empty. Undefined if they may add none. */
  readonly newIds: string | undefined
}

interface Need extends EntryName {
  readonly users: string
  readonly isDeleted: boolean
  readonly scannedAt: number
}

export const LIST: Action<Listing> = action(
  z.strictObject({ isLive: z.boolean().optional() }),
  (visit, request) =>
    inVisit(visit, async (session) => {
      const { hub } = session
      const [browsed, projects] = await Promise.all([browseEntries(session, request), readProjects(session)])
      const { entries, indexes, asOf, isWhole } = browsed
      const all = [...indexes.byName.values()]
      const lacking = hub.projects.flatMap(({ name }) => (indexes.byName.has(vaultNameOf(hub, name)) ? [] : name))
      const unindexed = `DAG usage and rotation status are unknown for ${abridged(lacking, 3)}: run ${plenum('apply')}`
      const now = Date.now()
      return {
        projects,
        entries: entries.map((one) => describeEntry(hub, one, now)),
        asOf,
        isWhole,
        hidesProjects: visit.hidesProjects,
        isApart: hub.teams === 'apart',
        isAsApplied: !hasCheckout(session),
        publishedAt: all.length === 0 ? undefined : Math.min(now, ...all.map(({ usesAt, at }) => usesAt ?? at)),
        // Every project's index has the totals of the whole hub.
        caveats: {
          connection: usageCaveats('connection', all[0]),
          variable: usageCaveats('variable', all[0]),
          secret: usageCaveats('secret', all[0]),
        },
        needs: needsOf(browsed),
        uncheckedNeeds: uncheckedNeeds(indexes.byName.get(WHOLE_HUB), visit.hidesProjects),
        notices: [...visit.warnings, ...(lacking.length > 0 && entries.length > 0 ? [unindexed] : [])],
      }
    }),
  { isList: true },
)

/** Asks Vault about a made-up ID, which no policy mentions. */
async function readProjects({ hub, client, mount, signal }: Session): Promise<ListedProject[]> {
  const projects = hub.projects.length > 0 ? hub.projects : [{ name: defaultProject([]), owner: undefined }]
  const pathOf = (project: string, prefix: string): string =>
    `${mount}/data/${pathsOfObject(hub, 'connection', { id: `${prefix}~`, project }).path}`
  const prefixes = new Map(projects.map(({ name }) => [name, ['', newIdsOf(hub, name) ?? '']]))
  const paths = [...prefixes].flatMap(([name, all]) => all.map((prefix) => pathOf(name, prefix)))
  const may = await capabilitiesOn(client, paths, signal)
  return projects.map(({ name, owner }) => ({
    name,
    owner,
    newIds: prefixes.get(name)?.find((prefix) => may(pathOf(name, prefix), 'create') === true),
  }))
}

function needsOf({ entries, indexes }: Browsed): Need[] {
  const known = new Map(entries.map(({ entry }) => [`${entry.kind}:${entry.id}`, entry]))
  // A team can write its own index, so only the hub's may name IDs that have no entry.
  const ofHub = indexes.byName.get(WHOLE_HUB)
  const missing = ofHub?.missing?.ids.map((one) => ({ ...one, index: ofHub })) ?? []
  const needs = new Map<string, Need>()
  for (const one of [...missing, ...indexes.rows.values().filter(({ isNeeded }) => isNeeded)]) {
    const { kind, id, index } = one
    const entry = known.get(`${kind}:${id}`)
    if (entry?.declared || isLive(entry?.stored) || index.usesAt === null) continue
    const found = { users: usersText(dagUsage(one), 3), isDeleted: entry !== undefined, scannedAt: index.usesAt }
    needs.set(`${kind}:${id}`, { kind, id, project: entry?.project, ...found })
  }
  return [...needs.values()]
}

function uncheckedNeeds(index: WholeIndex | undefined, hidesProjects: boolean): string | undefined {
  const all = 'whether all connections and variables used by DAGs exist.'
  if (hidesProjects) return `${all} This check requires a role in all projects.`
  if (index?.missing === undefined)
    return `${all} The last ${plenum('apply')} found no DAG code, or covered only part of the hub.`
  const { missing, computed, unreadFiles = 0 } = index
  const lookups = (computed?.connection?.count ?? 0) + (computed?.variable?.count ?? 0)
  const more = missing.count - missing.ids.length
  const parts = [
    lookups > 0 && `${plural(lookups, 'lookup')} in DAG code with an id that is only known at run time`,
    unreadFiles > 0 && `${plural(unreadFiles, 'file')} of DAG code that could not be parsed`,
    more > 0 && `${plural(more, 'more id')} needed by DAGs but not found in Vault`,
  ].filter(Boolean)
  return parts.length > 0 ? `${parts.join('; ')}. Run ${plenum('uses')} to list them.` : undefined
}

export interface RecentChange extends EntryName, Written, Pick<HubChange, 'action' | 'envVar'> {
  /** The command that made the change, and the changed fields. Empty if they were not recorded. */
  readonly via: string
  readonly fields: string
}

const MAX_RECENT = 500

export const CHANGES: Action<readonly RecentChange[]> = action(
  z.strictObject({}),
  async (visit) => {
    const { changes } = await hubHistory(visit.open, { ...visit, limit: MAX_RECENT, usesIndexes: true })
    return changes.map((one) => {
      const { kind, id, envVar, action, project, reported } = one
      return {
        kind,
        id,
        ...(envVar && { envVar }),
        project: project ?? undefined,
        action,
        at: Date.parse(one.at),
        by: authorText(visit.hub, one),
        via: reported?.via === undefined ? '' : describeVia(reported),
        fields: action === 'updated' && reported?.fields?.length ? describeFields(reported, 4) : '',
      }
    })
  },
  { isList: true },
)
