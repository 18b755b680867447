/** Builds a clone's entries from its files, with those that the adoption changed taken from git history. */
import { relative } from 'node:path'
import { type OperationOptions } from '../../../core/runtime/observer.ts'
import { withoutDelivered } from '../../../core/runtime/delivered.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { caselessKey, isSameData } from '../../../sources/clean-up/index.ts'
import { type FoundEntry, type TextFile } from '../../../sources/read/index.ts'
import { readLocalSources } from '../../import/index.ts'
import { textOf } from '../model/compose.ts'
import type { Project } from '../project/project.ts'
import { type EnvFile, envFilesOf } from './clone-files.ts'
import { historySource } from './history.ts'
import { type Found, imported, isBlank, type IsUnusedLine } from './model/given-values.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { placeholderTest } from './placeholders.ts'

interface Search extends OperationOptions {
  readonly file?: EnvFile | undefined
  readonly wanted: readonly DeclaredEntry[]
  readonly old: ReadonlyMap<string, TextFile>
  readonly isUnused: IsUnusedLine
}

/** @throws {ImportError} */
export async function fromFiles(hub: OpenHub, project: Project, search: Search): Promise<Found[]> {
  const { wanted, old, file, isUnused, observer, signal } = search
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
  const fromGit = new Set<string>()
  const found = wanted.flatMap((entry): Found | [] => {
    const one = definitionOf(entry, all)
    if (one === undefined) return []
    if (isOld(one)) fromGit.add(entry.id)
    const from = isOld(one) ? "git history (with this clone's variables)" : one.origin.where
    return { entry: imported(entry, one.data), from }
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
