/** Builds a clone's entries from its files, with those that the adoption changed taken from git history. */
import { relative } from 'node:path'
import { sensitive } from '../../../base/sensitive/index.ts'
import { type OperationOptions } from '../../../core/runtime/observer.ts'
import { withoutDelivered } from '../../../core/runtime/delivered.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { caselessKey, isSameData, readingCode } from '../../../sources/clean-up/index.ts'
import { type FoundEntry, type ImportedEntry, projectAssigner, type TextFile } from '../../../sources/read/index.ts'
import { readLocalSources } from '../../import/index.ts'
import { textOf } from '../model/compose.ts'
import type { Project } from '../project/project.ts'
import { type EnvFile, envFilesOf, isEnvCopy } from './clone-files.ts'
import { historySource, rewrittenNames } from './history.ts'
import { type Found, imported, isBlank, type IsUnusedLine, type Variables } from './model/given-values.ts'
import { rewrittenEntry } from './model/rewritten.ts'
import { entryParts } from '../model/file-secrets.ts'
import { teamsOf } from '../model/teams.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { placeholderTest } from './placeholders.ts'

interface Search extends OperationOptions {
  readonly file?: EnvFile | undefined
  readonly wanted: readonly DeclaredEntry[]
  readonly old: ReadonlyMap<string, TextFile>
  readonly sources: readonly Variables[]
  readonly isUnused: IsUnusedLine
}

/** @throws {ImportError} */
export async function fromFiles(hub: OpenHub, project: Project, search: Search): Promise<Found[]> {
  const { wanted, old, sources, file, isUnused, observer, signal } = search
  const home = project.at(project.deployment.home)
  const variables = Object.fromEntries((file?.names ?? []).map((name) => [name, file?.get(name)?.reveal()]))
  const processEnv = { ...withoutDelivered(project.env.all()), ...variables }
  const composeFiles = project.composeFiles()?.map((one) => relative(home, one))
  const reading = {
    environment: hub.environment,
    hub: project.folder,
    processEnv,
    composeFiles,
    mayBeEmpty: true,
    withoutDatabase: true,
    names: 'secrets',
    spelling: 'lower',
  } as const
  const envFiles = envFilesOf(project, project.containers())
  const isUnusedLine = ({ environmentName: name, origin: { place } }: FoundEntry): boolean => {
    const envFile = envFiles.find(({ text }) => 'file' in place && place.file === text.path && !old.has(text.path))
    const value = name === undefined ? undefined : envFile?.get(name)
    return name !== undefined && value !== undefined && isUnused(name, value.reveal())
  }
  const isPlaceholder = placeholderTest(project)
  const all = (await readLocalSources('folder', [home], reading, signal))
    .reread(old)
    .flatMap(({ found }) => found.filter(({ fromShell = [] }) => fromShell.every((name) => processEnv[name])))
    .filter((one) => !isUnusedLine(one))
    .filter(
      ({ kind, id, data }) =>
        !isPlaceholder(id, kind === 'connection' ? data.reveal() : textOf(data.reveal()['value'])),
    )
  const isOld = ({ origin: { place } }: FoundEntry): boolean => 'file' in place && old.has(place.file)
  const names = rewrittenNames(project, old)
  const fromGit = new Set<string>()
  const found = wanted.flatMap((entry): Found | [] => {
    const take = (kind: FoundEntry['kind'], id: string): FoundEntry | undefined => {
      const one = definitionOf({ kind, id }, all)
      if (one !== undefined && isOld(one)) fromGit.add(entry.id)
      return one
    }
    const whole = take(entry.kind, entry.id)
    if (whole !== undefined)
      return {
        entry: imported(entry, whole.data),
        from: isOld(whole) ? "git history (with this clone's variables)" : whole.origin.where,
      }
    const valueOf = (name: string): string | undefined =>
      sources.flatMap(({ get }) => get(name) ?? [])[0]?.reveal() ??
      (textOf((take('name', name) ?? take('variable', name))?.data.reveal()['value']) || undefined)
    // A name that became a variable of its own is no part of a connection.
    const isOwn = (name: string): boolean =>
      /[A-Z]/.test(name) && hub.hub.entries.some(({ id }) => id !== entry.id && id === name.toLowerCase())
    const rebuilt =
      rewrittenEntry(
        entry,
        names.filter((name) => !isOwn(name)),
        valueOf,
      ) ?? (isEnvCopy(entry) && old.size > 0 ? envCopy(hub, project, entry, all) : undefined)
    if (rebuilt === undefined) fromGit.delete(entry.id)
    return rebuilt === undefined ? [] : { entry: rebuilt, from: 'the variables that adopt made it of' }
  })
  if (fromGit.size > 0)
    observer.tell({
      kind: 'warning',
      code: 'clone-old-value',
      text: `${[...fromGit].join(', ')}: taken in whole or in part from ${historySource()}`,
      hint: `if a teammate has changed a value since then, enter the current one with ${plenum('set')}`,
      isUrgent: true,
    })
  return found
}

/** Airflow prefers the environment to a file that is loaded into its database. Equal rivals must agree, unless blank. */
function definitionOf(
  { kind, id }: Pick<FoundEntry, 'kind' | 'id'>,
  all: readonly FoundEntry[],
): FoundEntry | undefined {
  const inEnvironment = all.filter(
    (one) => one.environmentName !== undefined && caselessKey(one) === caselessKey({ kind, id }),
  )
  const rivals = inEnvironment.length > 0 ? inEnvironment : all.filter((one) => one.kind === kind && one.id === id)
  const withValue = rivals.filter(({ data }) => kind !== 'variable' || !isBlank({ kind, data }))
  const [first, ...others] = withValue.length > 0 ? withValue : rivals
  return others.every((one) => first !== undefined && isSameData(one.data, first.data)) ? first : undefined
}

/** The earliest releases did not record which secrets of the env files they copied. */
function envCopy(
  { hub }: OpenHub,
  project: Project,
  entry: DeclaredEntry,
  all: readonly FoundEntry[],
): ImportedEntry | undefined {
  const [declared, ids] = [hub.projects.map(({ name }) => name), all.map(({ id }) => id)]
  const assign = projectAssigner(
    teamsOf({ hub: hub.name, declared, ids, code: readingCode(project.code().code) }).rules,
  )
  const secrets = all.filter(
    (one) => one.kind === 'name' && entryParts(one, []).length > 0 && assign(one.id, 'name').project === entry.project,
  )
  if (entry.shape !== undefined || secrets.length === 0) return undefined
  return imported(
    entry,
    sensitive(Object.fromEntries(secrets.map(({ id, data }) => [id, textOf(data.reveal()['value'])]))),
  )
}
