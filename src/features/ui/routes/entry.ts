/** The routes behind an entry's page: `plenum show` and `plenum history`. Only `settings` and `reveal` read a value. */
import * as z from 'zod'
import { type Action, ENTRY_NAME, type EntryName, NAME, type Warning, action, inVisit, named } from './action.ts'
import type { ComputedUses, IndexedUse, RotationState } from '../../../hub/formats/entry-index.ts'
import {
  type EntryVersion,
  type InspectedEntry,
  inspectEntry,
  requireUsableName,
  revealData,
  revealField,
  showEntry,
} from '../../entries/index.ts'
import { FORMATS, type Format, asYaml, formatted } from './formats.ts'
import { type Hub, type LoginState, type Reference, type RotationRule, URI_FIELD, textOf } from '../../../hub/index.ts'
import { type ListedEntry, type Written, authorText, describeEntry } from './describe.ts'
import { OMISSION_MARKER } from '../../../hub/connection-summary.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { PENDING_SET } from '../../../hub/formats/marks.ts'
import type { Visit } from '../visit.ts'
import type { Writer } from '../../../core/entries/writers.ts'
import { commandLine } from '../../../base/findings/command-line.ts'
import { describeFields, describeVia } from '../../../hub/formats/change-authors.ts'
import { editsFiles } from '../../../core/runtime/visitor.ts'
import { envVarIdChooser } from '../../../hub/env-var-entry.ts'
import { envVarsNamed } from '../../../hub/pages.ts'
import { isInSync, isLive } from '../../../core/entries/entry.ts'
import { isVaultOnly } from '../../../core/entries/sources.ts'
import { loginOf } from './rotation.ts'
import { mayShow } from '../../../core/entries/secrecy.ts'
import { nameOf } from '../../../core/entries/find.ts'
import { restartNotes } from '../../../core/entries/restart-notes.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { sourceOf } from '../../../core/entries/summary.ts'
import { usageCaveats, usesOf } from './usage.ts'
export type EntryRequest = EntryName | { readonly kind: 'env'; readonly id: string; readonly project: string }

export interface EntryView extends ListedEntry, Pick<InspectedEntry, 'may'> {
  readonly path: string
  readonly owner: string | undefined
  readonly isApart: boolean
  /** The version of Airflow's HashiCorp provider. */
  readonly provider: string
  /** The stored fields, or else the declared ones. */
  readonly fields: readonly FieldView[]
  /** Whether plenum.yaml defines the fields, so that none can be added or removed. */
  readonly isDefined: boolean
  readonly isFernetKey: boolean
  readonly history: readonly VersionView[]
  readonly uses: UsesView | undefined
  readonly rule: RuleView | undefined
  /** Why the entry cannot be added. */
  readonly refusal: Warning | undefined
  /** The command that declares it, if it was added in a UI and is not declared yet. */
  readonly declareCommand: string | undefined
  readonly restartNotes: readonly string[]
  /** Its declaration for plenum.yaml, without any secret. */
  readonly yaml: string
  readonly notices: readonly string[]
}

export interface FieldView {
  readonly name: string
  readonly isSet: boolean
  readonly isEditable: boolean
  /** Whether it may be shown as a setting, depending on its value. */
  readonly mayBeSetting: boolean
  /** What plenum.yaml says about it. */
  readonly source: string | undefined
  readonly literal: string | undefined
  readonly recipe: Extract<Reference, { kind: 'generate' }> | undefined
  /** Its value according to the entry's metadata or plenum.yaml, which may be wrong. A long host is shortened. */
  readonly reported: string | undefined
}

export interface VersionView extends Written, Pick<EntryVersion, 'version' | 'state'> {
  /** The command and the changed fields. Empty if they were not recorded. */
  readonly how: string
  /** The changed fields, if all of them were recorded. */
  readonly fields: readonly string[] | undefined
  readonly copied: (Written & { readonly how: string }) | undefined
  readonly deletion: (Written & { readonly how: string }) | undefined
}

interface UsesView {
  readonly places: readonly IndexedUse[]
  /** The number of places, if `places` is truncated. */
  readonly total: number | undefined
  readonly caveats: readonly string[]
  readonly computed: ComputedUses | undefined
  readonly scannedAt: number
}

interface RuleView extends Pick<RotationRule, 'by' | 'field' | 'everyMs'> {
  readonly state: RotationState | undefined
  readonly login: LoginState | undefined
  readonly command: string
}

export const ENTRY: Action<EntryView> = action(
  z.union([ENTRY_NAME, z.object({ kind: z.literal('env'), id: NAME, project: NAME })]),
  (visit, request) => {
    const name = request.kind === 'env' ? entryOfVariable(visit.open, request.id, request.project) : request
    return inVisit(visit, async (session) => viewOf(visit, await inspectEntry(session, name)), name.project)
  },
)

/** Returns the entry that has the variable's value, or would have it. @throws {CommandError} */
export function entryOfVariable(open: OpenHub, name: string, project: string): EntryName {
  const { hub } = open
  const [listed] = envVarsNamed(hub, hub.teams === 'apart' ? `${project}/${name}` : name)
  if (listed !== undefined) return { kind: listed.entry.kind, id: listed.entry.id, project: listed.entry.project }
  requireUsableName(open, name)
  return { kind: 'secret', id: envVarIdChooser(hub.entries)(project, { name }), project }
}

function viewOf({ open, hub, warnings }: Visit, inspected: InspectedEntry): EntryView {
  const { entry, summary, row, may, refusal, names, versions } = inspected
  const { declared } = entry
  const listed = describeEntry(hub, inspected, Date.now())
  const isDefined = declared?.external === false
  const isOwn = listed.sharedBy === undefined
  const fields = (isLive(entry.stored) ? names : [...(declared?.fields.keys() ?? [])]).map((name) =>
    fieldView(hub, inspected, name),
  )
  const uses = usesOf(inspected)
  const name = nameOf(open, entry)
  return {
    ...listed,
    path: entry.path,
    owner: hub.projects.find((one) => one.name === entry.project)?.owner,
    isApart: hub.teams === 'apart',
    provider: hub.airflow.provider,
    may: {
      read: may.read,
      write: may.write && isOwn && (isLive(entry.stored) || !isDefined),
      remove: may.remove && isOwn && (!isDefined || editsFiles(open)),
      undelete: may.undelete && isOwn,
    },
    fields,
    isDefined,
    isFernetKey: declared?.isFernetKey === true,
    history: versions.map((one) => versionView(hub, one)),
    uses: uses &&
      row && {
        places: uses.uses ?? [],
        total: uses.useTotals?.uses,
        caveats: usageCaveats(entry.kind, row.index),
        computed: entry.kind === 'secret' ? undefined : row.index.computed?.[entry.kind],
        scannedAt: row.index.usesAt ?? row.index.at,
      },
    rule: declared?.rotate && ruleView(declared.rotate, inspected, name),
    refusal: refusal && { text: refusal.message, hint: refusal.hint },
    declareCommand: summary.awaitsDeclaration && commandLine(`declare ${shellQuote(`${entry.kind}:${entry.id}`)}`),
    restartNotes: restartNotes(open, declared, declared?.envVars?.map(({ field }) => field) ?? []),
    yaml: asYaml(hub, entry, fields),
    notices: warnings,
  }
}

function fieldView(hub: Hub, { entry, connection }: InspectedEntry, name: string): FieldView {
  const { declared, stored } = entry
  const reference = declared?.fields.get(name)
  const literal = reference?.kind === 'literal' ? textOf(sensitive(reference.value)).reveal() : undefined
  // `plenum set` changes a value without publishing the declaration again.
  const isApplied = isInSync(stored) && stored?.customMetadata[PENDING_SET] === undefined
  const { type = '', host, port } = connection ?? {}
  const recorded = new Map([
    ['conn_type', type],
    ['host', host],
    ['port', port?.toString()],
  ]).get(name)
  const isDeclared = reference !== undefined || declared?.fields.has(URI_FIELD) === true
  return {
    name,
    isSet: isLive(stored),
    isEditable: isVaultOnly(declared, name),
    // A number never looks like a secret, so only the name and the source decide.
    mayBeSetting: entry.kind === 'connection' && mayShow(entry, type, name, sensitive(0)),
    source: isDeclared ? sourceOf(hub, entry, name) : undefined,
    literal,
    recipe: reference?.kind === 'generate' ? reference : undefined,
    reported: (recorded !== OMISSION_MARKER && recorded) || (isLive(stored) && isApplied ? literal : undefined),
  }
}

function versionView(hub: Hub, one: EntryVersion): VersionView {
  const { version, state, reported, copied, deletion } = one
  const event = (writer: Writer, at: string) => ({
    at: Date.parse(at),
    by: authorText(hub, writer),
    how: writer.reported ? describeVia(writer.reported) : '',
  })
  const { how, ...written } = event(one, one.writtenAt)
  return {
    version,
    state,
    ...written,
    how: [how, reported && describeFields(reported, 4)].filter(Boolean).join(': '),
    fields: reported?.moreFields ? undefined : reported?.fields,
    copied: copied && event(copied, copied.at),
    deletion: deletion && event(deletion, deletion.at),
  }
}

function ruleView({ by, field, everyMs }: RotationRule, { entry, row }: InspectedEntry, name: string): RuleView {
  const state = row?.rotation?.state
  const login = by === 'generate' ? undefined : (loginOf(entry) ?? (state?.login ? 'untested' : undefined))
  const needsCheck = !state?.stage && (login === 'untested' || login === 'stale')
  const flags = needsCheck ? ` --check${by === 'hand' ? ' --tested' : ''}` : ''
  return { by, field, everyMs, state, login, command: commandLine(`rotate ${name}${flags}`) }
}

/** Returns the values that `plenum show` does not mask. */
export const SETTINGS: Action<Readonly<Record<string, string>>> = action(ENTRY_NAME, async (visit, entry) => {
  const { fields } = await showEntry(visit.open, ...named(visit, entry))
  return Object.fromEntries(fields.flatMap(({ name, value }) => (value === null ? [] : [[name, value]])))
})

export interface RevealRequest {
  readonly entry: EntryName
  readonly what: { readonly field: string } | { readonly format: Format }
}

/** Reads the newest version, whichever the page shows. */
export const REVEAL: Action<string> = action(
  z.strictObject({
    entry: ENTRY_NAME,
    what: z.union([z.strictObject({ field: NAME }), z.strictObject({ format: z.enum(FORMATS) })]),
  }),
  async (visit, { entry, what }) => {
    const [name, options] = named(visit, entry)
    if ('field' in what) return (await revealField(visit.open, name, what.field, options)).reveal()
    return formatted(entry, (await revealData(visit.open, name, options)).reveal(), what.format)
  },
)
