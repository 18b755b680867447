/**
 * Opens the hub to import into: the nearest plenum.yaml, or a new one. This module writes nothing. The new declarations
 * are written only after the values are in Vault.
 */
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { AirflowVersionError, providerOf } from '../../airflow/index.ts'
import { type DeclaredAddition, declareEntries, setValue } from '../../hub/index.ts'
import { parseText } from '../../hub/document.ts'
import { type ChosenVersions, chooseVersions, type DetectedVersion } from '../../sources/read/index.ts'
import { requireNotExcluded } from '../../core/entries/declarations.ts'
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
import type { SourceOptions } from './options.ts'
import { type Observer, silent } from '../../core/runtime/observer.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { defaultProject } from '../../hub/default-project.ts'

export interface ImportHub {
  readonly found: FoundHub
  /** The contents of plenum.yaml, or undefined if it does not exist yet. */
  readonly text: string | undefined
  /** The hub before the import, or undefined if plenum.yaml does not exist yet. */
  readonly current: OpenHub | undefined
  /** Warnings about versions that had to be guessed for a new plenum.yaml. */
  readonly warnings: ChosenVersions['warnings']
  /**
   * Adds declarations for `additions` in memory, and returns the changed files and the resulting hub. Set `how` to
   * `'trial'` to suppress warnings. Each project in `projects` is declared even if it has no entries.
   */
  declaring(additions: readonly DeclaredAddition[], how?: 'trial', projects?: readonly string[]): Declared
}

export interface Declared {
  /** The contents of plenum.yaml, even if it did not change. */
  readonly text: string
  readonly changed: readonly ChangedFile[]
  readonly hub: OpenHub
  /** Opens the hub with different contents for plenum.yaml, and for project files by path. @throws {ProblemsError} */
  reopen(text: string, files?: ReadonlyMap<string, string>): OpenHub
}

/** A change to plenum.yaml or to a project's own file. */
export interface ChangedFile {
  readonly file: string
  /** The original contents, or undefined if the file does not exist yet. */
  readonly before: string | undefined
  readonly text: string
}

/**
 * Opens the hub to import into. `detected` lists the versions detected in the sources, which are used for a new
 * plenum.yaml.
 */
export function openImportHub(
  options: SourceOptions,
  observer: Observer,
  detected: readonly DetectedVersion[],
): ImportHub {
  const found = locateHub(options)
  const amend = (text: string, isNew: boolean): string => {
    const amended = options.amend?.(text, isNew) ?? text
    return options.backend === undefined ? amended : setValue(amended, ['airflow', 'backend'], options.backend)
  }
  const written = existsSync(found.file) ? readHubFile(found.file) : undefined
  const text = written === undefined ? undefined : amend(written, false)
  const current = text === undefined ? undefined : openHubText(found, text, options, observer, 'unchecked')
  const projectFiles = new Map(
    current?.hub.projects.flatMap(({ name, file }) =>
      file === undefined ? [] : [[name, { file, text: readHubFile(file) }] as const],
    ),
  )
  // Do not declare an entry again if plenum.yaml already lists it in this environment's overrides. A new declaration
  // under `projects` would add the entry to all environments.
  const overridden = new Set(
    current?.hub.entries.flatMap(({ kind, id, override }) => (override === undefined ? [] : `${kind}:${id}`)),
  )
  const { airflow, provider, warnings } = versionsOf(options, detected)
  const name = options.name ?? hubNameOf(basename(found.folder))
  const settings = { file: found.file, hub: { name, airflow, provider, isGuess: warnings.length > 0 } }
  return {
    found,
    text,
    current,
    warnings: text === undefined ? warnings : [],
    declaring(additions, how, projects = []) {
      if (current !== undefined)
        for (const one of additions) requireNotExcluded(current, one, ', or skip it with --except ID')
      const entries = additions.filter(({ kind, id }) => !overridden.has(`${kind}:${id}`))
      // A new hub needs at least one project, even if there are no entries.
      const wanted =
        text === undefined && entries.length + projects.length === 0
          ? [options.holding ?? defaultProject([])]
          : projects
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
      // Warnings about an existing plenum.yaml were already reported when it was opened above.
      const quiet = text === undefined && how !== 'trial' ? observer : silent
      const reopen: Declared['reopen'] = (other, files) => {
        const projectTexts = new Map(declared.projectTexts)
        for (const { file } of projectFiles.values())
          if (files?.has(file)) projectTexts.set(file, parseText(files.get(file) ?? ''))
        return openHubText(found, { projectTexts, parsed: parseText(other) }, options, silent, 'unchecked')
      }
      return { text: declared.text, changed, reopen, hub: openHubText(found, declared, options, quiet, 'unchecked') }
    },
  }
}

/** Returns the nearest plenum.yaml, or the place for a new one. */
export function locateHub({ hub }: SourceOptions): FoundHub {
  try {
    return findHub(hub)
  } catch (error) {
    if (!(error instanceof CommandError) || error.code !== 'hub-not-found') throw error
    const folder = resolve(hub ?? '.')
    // Fail if the folder is missing, instead of creating it. The path is probably a typo.
    if (!existsSync(folder) || basename(folder) === HUB_FILE) throw error
    return { folder, file: join(folder, HUB_FILE) }
  }
}

function versionsOf(
  { airflowVersion, provider, seenVersion, installedVersions = [] }: SourceOptions,
  detected: readonly DetectedVersion[],
): ChosenVersions {
  const isDetected = detected.some(({ of, versions }) => of === 'airflow' && versions.length > 0)
  const seen: DetectedVersion[] =
    isDetected || seenVersion === undefined ? [] : [{ of: 'airflow', versions: [seenVersion], where: 'the project' }]
  try {
    if (provider !== undefined) providerOf(provider)
    return chooseVersions([...installedVersions, ...detected, ...seen], { airflow: airflowVersion, provider })
  } catch (cause) {
    if (!(cause instanceof AirflowVersionError)) throw cause
    throw new CommandError('call-wrong', cause.message, { status: 2, cause })
  }
}

/**
 * Derives a hub name from a folder name. The hub name is used in policy and role names, so it may contain only
 * lowercase letters, digits, `-` and `_`.
 */
export function hubNameOf(folder: string): string {
  const name = folder
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, '-')
    .replaceAll(/^-+|-+$/g, '')
    .slice(0, 40)
    .replace(/-+$/, '')
    // Avoid `-project-`, which is the separator in the names of project policies.
    .replaceAll(/-project(?=-|$)/g, '_project')
  return /^[a-z]/.test(name) ? name : 'my-hub'
}

/**
 * Returns the hub from an earlier import.
 * @throws {CommandError} if plenum.yaml does not exist yet.
 */
export function requireImported({ current, found }: ImportHub): OpenHub {
  if (current !== undefined) return current
  throw new CommandError('hub-not-found', `${shown(found.file)} not found: nothing has been imported yet`, {
    hint: `run ${plenum('import')} first`,
  })
}
