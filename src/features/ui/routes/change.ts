/**
 * The route for every change of entries: `plenum add`, `set`, `remove`, `restore` and `promote`. A request without a
 * confirmation returns the reviews. The same request with one makes the changes whose reviews are still the same.
 */
import * as z from 'zod'
import {
  type Action,
  CONFIRMATION,
  type Confirmation,
  ENTRY_NAME,
  type EntryName,
  NAME,
  action,
  inVisit,
  named,
  refusalOf,
} from './action.ts'
import {
  type AddedEntry,
  type EnteredEntry,
  declareAdded,
  removeEntry,
  restoreEntry,
  saveFields,
} from '../../entries/index.ts'
import type { ChangeOptions, EntryChanged } from '../../../core/entries/review.ts'
import { type CopyRequest, copyEntries } from './environments.ts'
import { type OpenHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { PASTE_REQUEST, type PasteRequest, readPasted } from './paste.ts'
import { type Reviewed, reviewed } from './reviewed.ts'
import type { Visit } from '../visit.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'
import { declarationIn } from '../../../core/entries/sources.ts'
import { deletionNotes } from './usage.ts'
import { looksLikeSetting } from '../../../hub/env-var-values.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { projectByPrefix } from '../../../hub/access/people-policies.ts'
import { readIndexes } from '../../../core/entry-index/index.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { storedEnvName } from '../../../hub/env-var-entry.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { withoutEdits } from '../../../core/runtime/visitor.ts'
export type EntryChange =
  | {
      readonly action: 'save'
      readonly entry: EntryName
      /** The version whose value the form shows, or 0 if it shows none. */
      readonly version: number
      /** Null removes the field. */
      readonly fields: Readonly<Record<string, { readonly text: string; readonly isJson?: boolean | undefined } | null>>
    }
  | ({ readonly action: 'paste' } & PasteRequest)
  | { readonly action: 'remove'; readonly entries: readonly EntryName[] }
  | { readonly action: 'restore'; readonly entries: readonly (EntryName & { readonly version: number })[] }
  | ({ readonly action: 'copy' } & CopyRequest)

export interface ChangeRequest {
  readonly change: EntryChange
  readonly confirm?: Confirmation | undefined
  /** The IDs of the new environment variables that are not secret. */
  readonly settings?: readonly string[] | undefined
}

export interface ChangeResult {
  readonly entries: readonly Reviewed[]
  /** What happens to plenum.yaml for the new entries. */
  readonly declaration?: Declaration | undefined
}

/** Has the edited files, or else the command that declares the entries. */
type Declaration = { readonly notes: readonly string[] } & (
  | { readonly files: readonly string[] }
  | { readonly command: string }
)

const MAX_ENTRIES = 2000
const VERSION = z.int().min(0)
const ENTRIES = z.array(ENTRY_NAME).max(MAX_ENTRIES)
const FIELD = z.strictObject({ text: z.string(), isJson: z.boolean().optional() }).nullable()

const REQUEST: z.ZodType<ChangeRequest> = z.strictObject({
  change: z.union([
    z.object({ action: z.literal('save'), entry: ENTRY_NAME, version: VERSION, fields: z.record(NAME, FIELD) }),
    z.object({ action: z.literal('paste') }).and(PASTE_REQUEST),
    z.object({ action: z.literal('remove'), entries: ENTRIES }),
    z.object({
      action: z.literal('restore'),
      entries: z.array(z.object({ version: VERSION }).and(ENTRY_NAME)).max(MAX_ENTRIES),
    }),
    z.object({ action: z.literal('copy'), entries: ENTRIES, from: NAME, token: NAME, shareSecrets: z.boolean() }),
  ]),
  confirm: CONFIRMATION.optional(),
  settings: z.array(NAME).optional(),
})

export const CHANGE: Action<ChangeResult> = action(REQUEST, async (visit, request) => {
  const { change, confirm } = request
  switch (change.action) {
    case 'save': {
      const { entry, version } = change
      const fields = Object.entries(change.fields).map(
        ([name, one]) => [name, one && { text: sensitive(one.text), isJson: one.isJson }] as const,
      )
      return save(visit, [{ ...entry, version, fields: new Map(fields) }], request)
    }
    case 'paste':
      return save(visit, readPasted(visit.open, change).entries, request)
    case 'remove': {
      const entries = await each(visit, change.entries, confirm, (hub, entry, options) =>
        removeEntry(hub, named(visit, entry)[0], options),
      )
      return { entries: confirm === undefined ? await withUsage(visit, entries) : entries }
    }
    case 'restore':
      return {
        entries: await each(visit, change.entries, confirm, (hub, entry, options) =>
          restoreEntry(hub, named(visit, entry)[0], entry.version, options),
        ),
      }
    case 'copy':
      return { entries: await copyEntries(visit, change, confirm) }
  }
})

const PARALLEL_REVIEWS = 8

/** Makes confirmed changes one after the other, because each may edit plenum.yaml or a project's records. */
function each<One extends EntryName>(
  visit: Visit,
  entries: readonly One[],
  confirm: Confirmation | undefined,
  operation: (hub: OpenHub, entry: One, options: ChangeOptions) => Promise<EntryChanged>,
): Promise<Reviewed[]> {
  let { open } = visit
  return mapBounded(entries, confirm === undefined ? PARALLEL_REVIEWS : 1, async (entry) => {
    const result = await reviewed(visit, entry, confirm, (options) => operation(open, entry, options))
    if (result.status === 'saved' && result.files?.length) open = reopenHub(open, 'unchecked')
    return result
  })
}

async function save(visit: Visit, all: readonly EnteredEntry[], request: ChangeRequest): Promise<ChangeResult> {
  const { confirm, settings = [] } = request
  if (all.length > MAX_ENTRIES) throw usageError(`more than ${MAX_ENTRIES} entries`, `use ${plenum('import')}`)
  const isNew = (entry: EntryName): boolean => declarationIn(visit.open, entry) === undefined
  // New entries are declared afterwards, with one edit for all of them.
  const results = await each(visit, all, confirm, (hub, entry, options) =>
    saveFields(isNew(entry) ? withoutEdits(hub) : hub, entry, options),
  )
  const entries = results.map((one, index) => {
    const [name, value] = [storedEnvName(one), all[index]?.fields.get('value')?.text]
    const isVariable = one.action === 'add' && isNew(one) && name !== undefined && value !== undefined
    return isVariable ? { ...one, isSetting: looksLikeSetting(name, value) } : one
  })
  const due = entries.flatMap((one) =>
    one.action === 'add' && isNew(one) && one.status === (confirm ? 'saved' : 'ready') && one.project !== undefined
      ? { kind: one.kind, id: one.id, project: one.project, isSetting: settings.includes(one.id) }
      : [],
  )
  return { entries, declaration: due.length === 0 ? undefined : await declare(visit, due, confirm === undefined) }
}

async function declare(visit: Visit, added: readonly AddedEntry[], isDryRun: boolean): Promise<Declaration> {
  const { checkout, hidesProjects, signal } = visit
  const names = added.length > 3 ? [] : added.map(({ kind, id }) => shellQuote(`${kind}:${id}`))
  const byHand = (...notes: string[]): Declaration => ({
    command: commandLine(['declare', ...names].join(' ')),
    notes: [...notes, ...(added.some(({ kind }) => kind === 'secret') ? [SECRETS_WAIT] : [])],
  })
  if (checkout === undefined) return byHand()
  // What the checkout has to say may concern any project.
  const observer = hidesProjects ? silent : visit.observer
  try {
    const { files, notes } = await declareAdded(reopenHub(checkout, 'unchecked'), added, { observer, signal, isDryRun })
    return { files, notes: hidesProjects ? [] : notes }
  } catch (error) {
    const { text } = refusalOf(error)
    return byHand(`plenum.yaml could not be edited${hidesProjects ? '' : `: ${text}`}`)
  }
}

const SECRETS_WAIT = 'programs get an environment variable or a service secret only once it is declared'

async function withUsage(visit: Visit, entries: readonly Reviewed[]): Promise<Reviewed[]> {
  const byPrefix = projectByPrefix(visit.hub)
  const indexedIn = new Set(entries.map(({ id, project }) => project ?? byPrefix(id)))
  const projects = visit.hub.projects.filter(({ name }) => indexedIn.has(name))
  const { rows } = await inVisit(visit, (session) => readIndexes(session, projects))
  const byName = new Map(rows.values().map((row) => [`${row.kind}:${row.id}`, row]))
  return entries.map((one) => {
    const notes = one.status === 'ready' ? deletionNotes(one, byName.get(`${one.kind}:${one.id}`), Date.now()) : []
    return { ...one, notes: [...notes, ...(one.notes ?? [])] }
  })
}
