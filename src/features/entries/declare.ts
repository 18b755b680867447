/**
 * Adds entries that already exist in Vault to plenum.yaml, with `external: true`, as `plenum add` does. No values are
 * read or written.
 *
 * Invariant: declaring an entry never changes its Vault path, so the entry cannot move to another team.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { declareExternal, requireNotExcluded } from '../../core/entries/declarations.ts'
import { type Entry, isLive, type Kind, titleOf } from '../../core/entries/entry.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type EntryOptions, findEntry, inSession, entryMissingError, type Session } from '../../core/entries/find.ts'
import { policyNotes, requireChangeable } from '../../core/entries/review.ts'
import { declarationIn } from '../../core/entries/sources.ts'
import { awaitingDeclaration } from '../../core/entries/undeclared.ts'
import { publishHub, publishAddedNames } from '../../core/reconcile/publish.ts'
import { type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { isCopy, objectPath, vaultNameOf } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { readNames } from '../../core/entries/content.ts'
import { isNewShape, recordShape, shapeOfFields } from '../../core/entries/shapes.ts'
import { readSummaryRecord } from '../../hub/connection-summary.ts'
import type { DeclaredEntry, Shape } from '../../hub/hub.ts'
import { warn } from '../../core/runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { isDevelopment } from '../../hub/local-vault.ts'

export interface DeclarationReview {
  readonly entries: readonly { readonly kind: Kind; readonly id: string; readonly project: string }[]
  readonly files: readonly string[]
  readonly notes: readonly string[]
}

export interface DeclareOptions extends EntryOptions {
  /** The project to declare the entries in. Defaults to the project given by each entry's path or metadata. */
  readonly project?: string | undefined
  /** Asks for confirmation. Called only if something would change. */
  readonly approve: (review: DeclarationReview) => Promise<boolean>
}

export interface EntriesDeclared extends DeclarationReview {
  readonly status: 'saved' | 'unchanged' | 'declined'
}

/**
 * Declares the named entries or, if `names` is empty, those that a UI has created, or adopt has found on a host.
 * @throws {CommandError | ProblemsError | VaultError}
 */
export function declareEntries(
  hub: OpenHub,
  names: readonly string[],
  options: DeclareOptions,
): Promise<EntriesDeclared> {
  const { project, approve } = options
  if (project !== undefined) requireProject(hub.hub, project)
  return inSession(hub, options, 'change', async (session) => {
    const others = [...hub.hub.environments].flatMap(([name, { kind }]) =>
      name !== hub.environment && (name !== 'dev' || kind === 'remote') ? name : [],
    )
    const entries =
      names.length > 0
        ? []
        : (await awaitingDeclaration(session, hub.target.kind === 'remote'))
            .map((one) => ({ ...one, project: one.project ?? project }))
            .filter((one) => (project ?? one.project) === one.project)
    for (const name of new Set(names)) {
      const entry = await findEntry(session, name)
      if (!isLive(entry.stored)) throw entryMissingError(session, entry)
      await requireNoDuplicateId(session, entry)
      if (entry.declared !== undefined && (project ?? entry.declared.project) !== entry.declared.project)
        throw new CommandError(
          'entry-exists',
          `${titleOf(entry)} is already declared in project ${entry.declared.project}`,
          {
            hint: 'to give it to another project, move its declaration',
          },
        )
      entries.push({ ...entry, project: project ?? entry.project })
    }
    const isNew = entries.some(({ declared }) => declared === undefined)
    const isOwn = hub.target.kind === 'remote' && !isDevelopment(hub.environment)
    const notes = (isNew && !isOwn ? others : []).map(
      (other) =>
        `environment ${other} will also need a value: run \`plenum promote --from ${hub.environment} --to ${other}\` to copy it`,
    )
    return declareIn(session, entries, (review) => approve({ ...review, notes: [...notes, ...review.notes] }))
  })
}

/**
 * Fails if `entry` is already declared and another project has a second entry with the same id in Vault. The second
 * entry cannot be declared, because ids must be unique across all projects.
 */
async function requireNoDuplicateId({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || kind === 'secret' || declared === undefined) return
  for (const { name } of hub.projects.filter((one) => one.name !== declared.project)) {
    const path = objectPath(hub.vault, kind, id, vaultNameOf(hub, name))
    const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
    if (stored === 'hidden' || stored === undefined || !isLive(stored) || isCopy(stored.customMetadata)) continue
    throw new CommandError(
      'entry-exists',
      `cannot declare the entry of project ${name} at ${visible(path)}: ${titleOf(entry)} is already declared in project ${declared.project}`,
      { hint: `in project ${name}, save the entry under another id, then delete the old entry in the web UI` },
    )
  }
}

/**
 * Declares the entries and records their shapes. For an entry that is already declared, only the shape is updated. The
 * token needs write access to each entry that it declares.
 */
export async function declareIn(
  session: Session,
  all: readonly (Entry & { readonly isSetting?: boolean | undefined })[],
  approve: DeclareOptions['approve'],
  { updatesPolicies = false }: { readonly updatesPolicies?: boolean } = {},
): Promise<EntriesDeclared> {
  const entries = all.filter(({ declared }) => declared === undefined).map((entry) => withProject(session, entry))
  const edits = new FileEdits(session)
  for (const entry of entries) {
    requireNotExcluded(session, entry)
    await requireChangeable(session, entry)
    declareExternal(session, edits, entry)
  }
  const declared = edits.result()
  const misplaced = entries.find((entry) => declarationIn(declared, entry)?.path !== entry.path)
  if (misplaced !== undefined)
    throw new CommandError(
      'entry-decided-elsewhere',
      `${titleOf(misplaced)} is stored at ${visible(misplaced.path)}, which is outside the folders of project ${misplaced.project}`,
      { hint: `choose the project that owns this path, or run ${plenum('apply')} first` },
    )
  const notes = updatesPolicies ? [] : policyNotes(session, edits)
  const updated: DeclaredEntry[] = []
  for (const entry of all) {
    const declaration = declarationIn(declared, entry)
    if (declaration?.external !== true) continue
    const shape = await storedShape(session, entry, declaration)
    if (!isNewShape(declaration, shape)) continue
    const problems = recordShape(edits, declaration, shape)
    for (const problem of problems) warn(session.observer, problem)
    if (problems.length > 0) continue
    if (entry.declared !== undefined) updated.push(declaration)
    if (entry.kind === 'connection' && shape.type === undefined)
      notes.push(`the type of ${titleOf(entry)} is unknown: write it in place of "connection" in the entry's comment`)
  }
  const review: DeclarationReview = {
    entries: [...entries, ...updated].map(({ kind, id, project }) => ({ kind, id, project })),
    files: edits.paths.map((path) => shown(path)),
    notes,
  }
  if (review.entries.length === 0) return { ...review, status: 'unchanged' }
  if (!(await approve(review))) return { ...review, status: 'declined' }
  session.signal.throwIfAborted()
  edits.write()
  for (const project of new Set(entries.map((one) => one.project)))
    await publishHub(declared.hub, { ...session, project })
  if (entries.some(isEnvVarEntry)) await publishAddedNames(declared.hub, session.hub, session)
  return { ...review, status: 'saved' }
}

/** Returns an entry's shape from its key names and metadata, or undefined if they do not show its fields. */
async function storedShape(session: Session, entry: Entry, declared: DeclaredEntry): Promise<Shape | undefined> {
  const { kind, stored } = entry
  const newest = stored?.versions.at(-1)
  if (kind === 'variable' || stored === undefined || newest === undefined) return undefined
  const names = await readNames(session, entry)
  if (names === undefined || names === 'hidden') return undefined
  // A URI hides all field names, and an `extra` that is stored as a string hides its keys.
  const opaque = ['conn_uri', 'uri', ...(declared.shape === undefined ? [] : ['extra'])]
  if (kind === 'connection' && opaque.some((name) => names.fields.has(name))) return undefined
  const summary = readSummaryRecord(stored.customMetadata, { version: newest.version, at: newest.createdAt })
  return shapeOfFields(declared, names.fields, summary?.type ?? declared.shape?.type)
}

function withProject({ hub }: Session, entry: Entry): Entry & { readonly project: string } {
  const names = hub.projects.map(({ name }) => name)
  const project = entry.project ?? (names.length <= 1 ? defaultProject(names) : undefined)
  if (project === undefined)
    throw usageError(`no project specified for ${titleOf(entry)}`, `pass --project with one of: ${names.join(', ')}`)
  return { ...entry, project }
}
