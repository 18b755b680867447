/**
 * Opens the hub that an import goes into: the nearest plenum.yaml, or a new one. Nothing is written here; the text with
 * the new declarations is only written after the values are in Vault.
 */
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { AirflowVersionError, providerOf } from '../../airflow/index.ts'
import { type DeclaredAddition, declareEntries, setValue } from '../../hub/index.ts'
import { parseText } from '../../hub/document.ts'
import { type ChosenVersions, chooseVersions, type DetectedVersion } from '../../sources/read/index.ts'
import { requireNotLeftOut } from '../../core/entries/declarations.ts'
import { CommandError } from '../../base/findings/failure.ts'
import {
  type FoundHub,
  findHub,
  HUB_FILE,
  type OpenHub,
  openHubText,
  readHubFile,
  shown,
} from '../../core/runtime/open-hub.ts'
import type { ImportOptions } from './options.ts'
import { type Observer, silent } from '../../core/runtime/observer.ts'

export interface ImportHub {
  readonly found: FoundHub
  /** The text of plenum.yaml. Undefined if there is no such file yet. */
  readonly text: string | undefined
  /** The hub as it is without the import. Undefined if there is no plenum.yaml yet. */
  readonly current: OpenHub | undefined
  /** What had to be guessed for a new plenum.yaml. */
  readonly doubts: ChosenVersions['doubts']
  /** Declares these entries: returns the files that change by it, and the hub that they describe then. A trial gives no warning. `projects` are declared even without an entry. */
  declaring(additions: readonly DeclaredAddition[], how?: 'trial', projects?: readonly string[]): Declared
}

export interface Declared {
  /** The text of plenum.yaml, also when nothing was added to it. */
  readonly text: string
  readonly changed: readonly ChangedFile[]
  readonly hub: OpenHub
  /** The hub with another text for plenum.yaml. @throws {ProblemsError} */
  reopen(text: string): OpenHub
}

/** plenum.yaml, or a project's own file. */
export interface ChangedFile {
  readonly file: string
  /** The text that was read. Undefined if there is no such file yet. */
  readonly before: string | undefined
  readonly text: string
}

/** `said` has the versions of Airflow that the sources show, for a new plenum.yaml. */
export function openImportHub(options: ImportOptions, observer: Observer, said: readonly DetectedVersion[]): ImportHub {
  const found = locate(options)
  const { amend = (same: string): string => same } = options
  const written = existsSync(found.file) ? readHubFile(found.file) : undefined
  const text = written === undefined ? undefined : amend(written, false)
  const current = text === undefined ? undefined : openHubText(found, text, options, observer, 'unchecked')
  const projectFiles = new Map(
    current?.hub.projects.flatMap(({ name, file }) =>
      file === undefined ? [] : [[name, { file, text: readHubFile(file) }] as const],
    ),
  )
  // What only this environment declares must not be declared for all.
  const overridden = new Set(
    current?.hub.entries.flatMap(({ kind, id, override }) => (override === undefined ? [] : `${kind}:${id}`)),
  )
  const { airflow, provider, doubts } = versionsOf(options, said)
  const name = options.name ?? hubNameOf(basename(found.folder))
  const settings = { file: found.file, hub: { name, airflow, provider, isGuess: doubts.length > 0 } }
  return {
    found,
    text,
    current,
    doubts: text === undefined ? doubts : [],
    declaring(additions, how, projects = []) {
      if (current !== undefined)
        for (const one of additions) requireNotLeftOut(current, one, ', or add --except with its id')
      const entries = additions.filter(({ kind, id }) => !overridden.has(`${kind}:${id}`))
      // A new hub needs a project, even without an entry.
      const wanted = text === undefined && entries.length + projects.length === 0 ? [options.holding] : projects
      const base = wanted
        .filter((project) => !entries.some((one) => one.project === project))
        .filter((project) => current?.hub.projects.some((one) => one.name === project) !== true)
        .reduce(
          (old, project) =>
            setValue(declareEntries(old, { ...settings, entries: [] }).text, ['projects', project], {
              connections: {},
            }),
          text ?? amend(declareEntries(undefined, { ...settings, entries: [] }).text, true),
        )
      const declared = declareEntries(base, { ...settings, entries, projectFiles })
      const changed: ChangedFile[] =
        declared.text === written ? [] : [{ file: found.file, before: written, text: declared.text }]
      for (const { file, text: before } of projectFiles.values()) {
        const after = declared.projectTexts.get(file)
        if (after !== undefined) changed.push({ file, before, text: after.text })
      }
      // Warnings about an existing text were already given when it was opened above.
      const quiet = text === undefined && how !== 'trial' ? observer : silent
      const reopen = (other: string): OpenHub =>
        openHubText(found, { ...declared, parsed: parseText(other) }, options, silent, 'unchecked')
      return { text: declared.text, changed, reopen, hub: openHubText(found, declared, options, quiet, 'unchecked') }
    },
  }
}

function locate({ hub }: ImportOptions): FoundHub {
  try {
    return findHub(hub)
  } catch (error) {
    if (!(error instanceof CommandError) || error.code !== 'hub-not-found') throw error
    const folder = resolve(hub ?? '.')
    // A folder that does not exist is probably a typing error, which creating it would hide.
    if (!existsSync(folder) || basename(folder) === HUB_FILE) throw error
    return { folder, file: join(folder, HUB_FILE) }
  }
}

function versionsOf(
  { airflowVersion, provider, seenVersion, installedVersions = [] }: ImportOptions,
  said: readonly DetectedVersion[],
): ChosenVersions {
  const isSaid = said.some(({ of, versions }) => of === 'airflow' && versions.length > 0)
  const seen: DetectedVersion[] =
    isSaid || seenVersion === undefined ? [] : [{ of: 'airflow', versions: [seenVersion], where: 'the project' }]
  try {
    if (provider !== undefined) providerOf(provider)
    return chooseVersions([...installedVersions, ...said, ...seen], { airflow: airflowVersion, provider })
  } catch (cause) {
    if (!(cause instanceof AirflowVersionError)) throw cause
    throw new CommandError('call-wrong', cause.message, { status: 2, cause })
  }
}

/** A name for the hub that policies and roles can have in theirs: lower-case letters, digits, `-` and `_`. */
export function hubNameOf(folder: string): string {
  const name = folder
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-+|-+$/g, '')
    .slice(0, 40)
    .replace(/-+$/, '')
    // The names of its projects' policies have `-project-` in them.
    .replaceAll(/-project(?=-|$)/g, '_project')
  return /^[a-z]/.test(name) ? name : 'my-hub'
}

/** The hub that an earlier import has filled. @throws {CommandError} if there is no plenum.yaml yet. */
export function requireImported({ current, found }: ImportHub, option: 'check' | 'finish' | 'undo'): OpenHub {
  if (current !== undefined) return current
  throw new CommandError('hub-not-found', `there is no ${shown(found.file)}: nothing was imported yet`, {
    hint: `run it without --${option} first`,
  })
}
