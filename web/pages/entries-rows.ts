/** Builds the rows of the entry list by merging the lists of all environments, and searches and filters them. */
import type { ListedEntry } from '../../src/features/ui/routes/describe.ts'
import { DAY, sentence } from '../format.ts'
import { KINDS, kindOf, sharingText, titleOf } from '../model/entry.ts'
import type { Loaded } from '../parts/hooks.ts'
import type { Inventory } from '../vault/listing.ts'
export const OLD_DAYS = 180

export interface Column extends Loaded<Inventory | undefined> {
  readonly env: string
}

type Variable = NonNullable<ListedEntry['variables']>[number]

export interface Item {
  readonly env: string
  readonly entry: ListedEntry
  /** Set in the row of an environment variable that points to `entry`. */
  readonly pointer?: Variable
}

export interface Row extends Omit<Item, 'env'> {
  readonly key: string
  readonly project: string
  readonly owner: string | undefined
  readonly items: Item[]
  /** The detail that matched the search, such as a host or a DAG. Not set if the name, type or project matched. */
  readonly match?: string
}

export function rowsOf(columns: readonly Column[]): Row[] {
  const rows = new Map<string, Row>()
  for (const { env, value } of columns) {
    const owners = new Map(value?.projects.map(({ name, owner }) => [name, owner]))
    for (const entry of value?.entries ?? []) {
      const { kind, id, envVar, project = '', sharedBy = '', variables = [] } = entry
      const add = (order: string, item: Item) => {
        // With `teams: apart`, several teams may have an entry with the same id, and a team may have deleted its own.
        const key = `${order} ${id} ${value?.isApart ? `${project} ${sharedBy}` : ''}`
        const row = rows.get(key) ?? { ...item, key, project, owner: owners.get(project), items: [] }
        row.items.push(item)
        rows.set(key, row)
      }
      // Environment variables are sorted between Airflow's variables and the service secrets.
      add(envVar === undefined ? String(KINDS.indexOf(kind)) : `1~ ${envVar}`, { env, entry })
      for (const pointer of variables.slice(envVar === undefined ? 0 : 1))
        add(`1~ ${pointer.name}`, { env, entry, pointer })
    }
  }
  return [...rows.values()].sort((a, b) =>
    (a.project === b.project ? a.key < b.key : (a.project || '~') < (b.project || '~')) ? -1 : 1,
  )
}

export const usageOf = ({ entry, pointer }: Item): ListedEntry['usage'] => (pointer ?? entry).usage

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
  const { entry, project, owner, items, pointer } = row
  const own = pointer ? [pointer.name, 'environment variable'] : [titleOf(entry), kindOf(entry)]
  const evident = [...own, project, owner, sharingText(entry)]
  const details: [string, string][] = []
  for (const item of items) {
    const { connection, written: { by } = { by: '' } } = item.entry
    const { type, host = '' } = (pointer ? undefined : connection) ?? {}
    evident.push(type)
    details.push([host.toLowerCase(), 'host'], [by.toLowerCase(), `changed by ${by}`])
    const { dags = [], possible = [] } = usageOf(item) ?? {}
    for (const dag of [...dags, ...possible]) details.push([dag.toLowerCase(), `DAG ${dag}`])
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

export interface Issue extends Item {
  readonly tone: 'warn' | 'bad'
  readonly text: string
}

/** Returns a row's issues in all environments, most severe first. A pointer leaves them to the row of its entry. */
export function issuesOf({ items, pointer }: Pick<Row, 'items' | 'pointer'>): Issue[] {
  const issues = (pointer ? [] : items).flatMap((item) => {
    const { issue, rotation: { tone, detail = '' } = {} } = item.entry
    const all = [issue ?? [], tone === 'warn' || tone === 'bad' ? { tone, text: detail } : []].flat()
    return all.map((one) => ({ ...item, tone: one.tone, text: sentence(one.text) }))
  })
  return issues.sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'))
}

function isDeleted({ entry: { state } }: Item): boolean {
  return state === 'deleted' || state === 'destroyed'
}

function isOld({ entry: { state, written } }: Item): boolean {
  return state === 'there' && written !== undefined && written.at < Date.now() - OLD_DAYS * DAY
}

/**
 * Returns the rows for each filter, keyed by the URL's `show` parameter. If a declared entry was deleted, it stays in
 * the default view and is shown as an issue.
 */
export function filtered(rows: readonly Row[]): Record<'' | 'issues' | 'old' | 'deleted', readonly Row[]> {
  return {
    '': rows.filter(({ items }) => items.some((item) => item.entry.isDeclared || !isDeleted(item))),
    issues: rows.filter((row) => issuesOf(row).length > 0),
    old: rows.filter(({ items }) => items.some(isOld)),
    deleted: rows.filter(({ items }) => items.some(isDeleted)),
  }
}

/** Whether the user cannot tell what the project has in this environment. */
export function isHidden({ hidesProjects, projects }: Inventory, project: string): boolean {
  return hidesProjects && !projects.some(({ name }) => name === project)
}
