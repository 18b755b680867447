/** Builds the rows of the entry list by merging the inventories of all environments, and searches and filters them. */
import type { EnvVar } from '../../src/hub/hub.ts'
import { type Attention, declaredType, type Entry, hasOwnFolder, KINDS, kindOf, titleOf } from '../model/entry.ts'
import { dagsOf, nextRotation, summaryOf } from '../model/published.ts'
import type { Loaded } from '../parts/hooks.ts'
import { attentionTo, type Inventory, isOriginal, type Item } from '../vault/inventory.ts'
import { DAY } from '../format.ts'
import { envNameOf } from '../../src/hub/env-var-entry.ts'

export const OLD_DAYS = 180

export interface Column extends Loaded<Inventory | undefined> {
  readonly env: string
}

export interface Row {
  readonly key: string
  readonly entry: Entry
  readonly project: string
  readonly items: Item[]
  /** Set for the row of an environment variable that points to `entry`. */
  readonly variable?: EnvVar
  /** The detail that matched the search, such as a host or a DAG. Not set if the name, type or project matched. */
  readonly match?: string
}

export function rowsOf(columns: readonly Column[]): Row[] {
  const rows = new Map<string, Row>()
  for (const item of columns.flatMap(({ value }) => value?.items.filter(isShown) ?? [])) {
    const { entry } = item
    const { kind, id, catalog } = entry
    const project = catalog?.project ?? ''
    const variable = envNameOf(entry)
    const common = `${variable === undefined ? KINDS.indexOf(kind) : `1~ ${variable}`} ${id}${entry.sharedBy === undefined ? '' : ' (shared)'}`
    // With `teams: apart`, several teams may have an entry with the same id.
    const isOther = catalog && hasOwnFolder(catalog, kind) && (rows.get(common)?.project ?? project) !== project
    const key = isOther ? `${common} ${project}` : common
    const row = rows.get(key) ?? { key, entry, project, items: [] }
    row.items.push(item)
    rows.set(key, row)
  }
  return inListOrder([...rows.values()])
}

export function inListOrder(rows: Row[]): Row[] {
  return rows.sort((a, b) =>
    (a.project === b.project ? a.key < b.key : (a.project || '~') < (b.project || '~')) ? -1 : 1,
  )
}

/**
 * Returns whether to show the item in the list. This filters out undeclared entries that no longer exist but still
 * appear in a project's index or change list.
 */
function isShown(item: Item): boolean {
  if (item.entry.sharedBy !== undefined) return item.history ? item.history.state === 'there' : item.lacks !== undefined
  return isOriginal(item) && (item.entry.declared ?? item.history ?? item.lacks) !== undefined
}

export function isKnown({ lacks }: Item): boolean {
  return lacks !== 'history' && lacks !== 'right'
}

/** Returns the details that the list shows for an entry in one environment, other than its age. */
export function detailsOf(item: Item, now: number) {
  const { entry, history, indexed, whole = item } = item
  const version = history?.origin ?? history
  return {
    // Show the type, host and port only if the entry's current version is known. Otherwise they would come from
    // plenum.yaml, which may not match Vault.
    summary: isKnown(item) && !item.whole ? summaryOf(entry, history, indexed?.row) : undefined,
    by: history?.state === 'there' ? version?.by : undefined,
    rotation: isKnown(item) ? nextRotation(whole.indexed?.row, whole.history, now) : undefined,
    usage: dagsOf(indexed),
  }
}

/** Returns the "Shared by" or "Shared with" label, or undefined if the entry is not shared. */
export function sharingText({ sharedBy, declared }: Entry): string | undefined {
  if (sharedBy !== undefined) return `Shared by ${sharedBy || 'another project'}`
  const teams = declared?.sharedWith ?? []
  return teams.length === 0 ? undefined : `Shared with ${teams === 'all' ? 'all teams' : teams.join(', ')}`
}

interface Searchable {
  /** The row's main searchable text, in lowercase. It comes from the columns that stay visible in a narrow window. */
  readonly evident: string
  /** Other searchable strings, in lowercase, each with the label to show when it matches. */
  readonly details: readonly (readonly [text: string, label: string])[]
}

const searchables = new WeakMap<Row, Searchable>()

/** Returns the searchable text of a row. It is built on the first search, so that the list renders sooner. */
function searchableOf(row: Row): Searchable {
  const known = searchables.get(row)
  if (known !== undefined) return known
  const { entry, project, items, variable } = row
  const own = variable ? [variable.name, 'environment variable'] : [titleOf(entry), kindOf(entry)]
  const evident = [...own, project, entry.catalog?.owner, sharingText(entry)]
  const details: [string, string][] = []
  for (const item of items) {
    const { summary, by = '', usage } = detailsOf(item, 0)
    evident.push(isKnown(item) || variable ? summary?.type : declaredType(item.entry))
    details.push([summary?.host?.toLowerCase() ?? '', 'host'], [by.toLowerCase(), `changed by ${by}`])
    for (const dag of [...(usage?.dags ?? []), ...(usage?.possible ?? [])])
      details.push([dag.toLowerCase(), `DAG ${dag}`])
  }
  const searchable = { evident: evident.join(' ').toLowerCase(), details }
  searchables.set(row, searchable)
  return searchable
}

/**
 * Returns the rows that match every word of the query, in any environment. Some rows match only in a detail, such as
 * the host or a DAG. These rows come last, and their `match` property contains the detail.
 */
export function search(rows: readonly Row[], query: string): readonly Row[] {
  const words = query.toLowerCase().split(' ').filter(Boolean)
  if (words.length === 0) return rows
  const found = rows.flatMap((row): Row | [] => {
    const { evident, details } = searchableOf(row)
    const labels = words.flatMap((word) =>
      evident.includes(word) ? [] : [details.find(([text]) => text.includes(word))?.[1]],
    )
    if (labels.includes(undefined)) return []
    return labels.length === 0 ? row : { ...row, match: [...new Set(labels)].join(', ') }
  })
  return found.sort(({ match: a = '' }, { match: b = '' }) => Number(a > b) - Number(a < b))
}

/** Returns a row's issues in all environments, most severe first. */
export function issuesOf({ items }: Row): (Pick<Attention, 'tone' | 'text'> & { readonly env: string })[] {
  const issues = items.flatMap((item) => {
    // The row of the variable's entry has the issues.
    if (item.whole) return []
    const { tone, detail } = (isKnown(item) && nextRotation(item.indexed?.row, item.history, Date.now())) || {}
    const rotation = tone === 'warn' || tone === 'bad' ? { tone, text: `In ${item.env}: ${detail}` } : []
    return [attentionTo(item) ?? [], rotation].flat().map((issue) => ({ ...issue, env: item.env }))
  })
  return issues.sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'))
}

function isDeleted({ history }: Item): boolean {
  return history !== undefined && history.state !== 'there'
}

function isOld({ history }: Item): boolean {
  return history?.state === 'there' && (history.origin ?? history).at < Date.now() - OLD_DAYS * DAY
}

/**
 * Returns the rows for each filter, keyed by the URL's `show` parameter. If a declared entry was deleted, it stays in
 * the default view and is shown as an issue.
 */
export function filtered(rows: readonly Row[]): Record<'' | 'issues' | 'old' | 'deleted', readonly Row[]> {
  return {
    '': rows.filter(({ items }) => items.some((item) => item.entry.declared || !isDeleted(item))),
    issues: rows.filter((row) => issuesOf(row).length > 0),
    old: rows.filter(({ items }) => items.some(isOld)),
    deleted: rows.filter(({ items }) => items.some(isDeleted)),
  }
}
