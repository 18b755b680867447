/**
 * Finds a clone's own values for the entries that plenum.yaml declares.
 *
 * Invariant: if the folder has lost a store, its files and git history are not used, because the lost values may have
 * been newer.
 */
import { relative } from 'node:path'
import { sensitive } from '../../../base/sensitive/index.ts'
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { caselessKey, isSameData } from '../../../sources/clean-up/index.ts'
import { interpolate } from '../../../sources/read/compose/interpolation.ts'
import type { FoundEntry, ImportedEntry, TextFile } from '../../../sources/read/index.ts'
import { readLocalSources } from '../../import/index.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import { findRecipients } from '../env/recipients.ts'
import { textOf } from '../model/compose.ts'
import type { Project } from '../project.ts'
import { hadOtherStore } from '../upgrade/old-store.ts'
import { containerVariables, type EnvFile, envFilesOf, isEnvCopy, processVariables } from './clone-files.ts'
import { earlierVariables, listedSecret } from './clone-listed.ts'
import { filesBeforeAdoption, HISTORY, rewrittenNames } from './history.ts'
import { givenValue, imported, type Variables } from './model/given-values.ts'
import { rewrittenEntry } from './model/rewritten.ts'
import { entryParts } from '../model/file-secrets.ts'

export interface Found {
  readonly entry: ImportedEntry
  readonly from: string
}

interface FindOptions extends OperationOptions {
  /** The file of `--from`. */
  readonly file?: EnvFile | undefined
}

/** Returns the clone's variables, in order of precedence. `files` are its own env files. */
export function suppliedVariables(
  project: Project,
  file: EnvFile | undefined,
  files: readonly Variables[],
): Variables[] {
  const [given, shell] = [file ? [file] : [], processVariables(project.env)]
  // Compose interpolates only with the shell and `.env`.
  const scope = [...given, shell, ...(files.length === 0 ? [] : envFilesOf(project, []))]
  const lookup = (name: string): string | undefined => scope.flatMap(({ get }) => get(name) ?? [])[0]?.reveal()
  const built = [...project.moveRecord()].flatMap(([name, template]): Variables | [] => {
    const result = interpolate(template, lookup, new ExpansionBudget())
    if (result.kind !== 'text' || result.hasUnset || result.text === '' || !template.includes('$')) return []
    const where = `its former compose line, with this clone's ${result.used.join(', ') || 'defaults'}`
    return {
      where,
      isDefault: result.used.length === 0,
      get: (one) => (one === name ? sensitive(result.text) : undefined),
    }
  })
  return [...given, ...built.filter((one) => !one.isDefault), shell, ...files, ...built.filter((one) => one.isDefault)]
}

/** What each service gets comes first, because two services may load different files. */
export function ownVariables(project: Project): Variables[] {
  const ofServices = findRecipients(project, project.code().code).map(
    ({ name, to = '', environment, keyFiles }): Variables => ({
      recipient: to,
      where: `the env files of ${name}`,
      get(one) {
        const text = keyFiles.get(one)?.path ?? environment.get(one)?.reveal()
        return text ? sensitive(text) : undefined
      },
    }),
  )
  return [...ofServices, ...envFilesOf(project)]
}

export async function findValues(
  hub: OpenHub,
  project: Project,
  wanted: readonly DeclaredEntry[],
  options: FindOptions,
): Promise<Found[]> {
  if (wanted.length === 0) return []
  const { file, observer } = options
  const isLost = hub.target.kind === 'service' && hadOtherStore(hub, project)
  const sources = suppliedVariables(project, file, isLost ? [] : ownVariables(project))
  const old = filesBeforeAdoption(project)
  const earlier = isLost ? [] : earlierVariables(project, old)
  const [found, rest]: [Found[], DeclaredEntry[]] = [[], []]
  for (const entry of wanted) {
    const given =
      entry.kind === 'secret' && variablesOf(hub.hub, entry).length > 0
        ? listedSecret(project, hub.hub, entry, [...sources, ...earlier])
        : givenValue(entry, hub.hub.entries, isEnvCopy(entry) ? [...sources, ...containerVariables(project)] : sources)
    if (given === undefined) rest.push(entry)
    else if ('problem' in given) warn(observer, given.problem)
    else found.push(given)
  }
  if (rest.length === 0) return found
  if (!isLost) return [...found, ...(await fromFiles(hub, project, { wanted: rest, old, sources }, options))]
  warn(
    observer,
    'this folder had another store, so the older values in .env and in git history were not used',
    'restore a backup, or pass `--from .env` if that file is current',
  )
  return found
}

interface Search {
  readonly wanted: readonly DeclaredEntry[]
  readonly old: ReadonlyMap<string, TextFile>
  readonly sources: readonly Variables[]
}

/** Reads the files as adopt did, with `old` in place of those that it changed. */
async function fromFiles(
  hub: OpenHub,
  project: Project,
  { wanted, old, sources }: Search,
  options: FindOptions,
): Promise<Found[]> {
  const { file, observer, signal } = options
  const home = project.at(project.deployment.home)
  const variables = Object.fromEntries((file?.names ?? []).map((name) => [name, file?.get(name)?.reveal()]))
  const processEnv = { ...hub.env.all(), ...variables }
  const composeFiles = project.composeFiles()?.map((one) => relative(home, one))
  const reading = {
    environment: hub.environment,
    hub: project.folder,
    processEnv,
    composeFiles,
    mayBeEmpty: true,
    withoutDatabase: true,
    holding: 'shared',
    names: 'secrets',
    spelling: 'lower',
  } as const
  const all = (await readLocalSources('folder', [home], reading, signal))
    .reread(old)
    .flatMap(({ found }) => found.filter(({ fromShell = [] }) => fromShell.every((name) => processEnv[name])))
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
      ) ?? envCopy(entry, all)
    if (rebuilt === undefined) fromGit.delete(entry.id)
    return rebuilt === undefined ? [] : { entry: rebuilt, from: 'the variables that adopt made it of' }
  })
  if (fromGit.size > 0)
    observer.tell({
      kind: 'warning',
      code: 'clone-old-value',
      text: `${[...fromGit].join(', ')}: taken in whole or in part from ${HISTORY}`,
      hint: 'if a teammate has changed a value since then, enter the current one with `plenum set`',
      isUrgent: true,
    })
  return found
}

/** Airflow prefers the environment to a file that is loaded into its database. Equal rivals must agree. */
function definitionOf(
  { kind, id }: Pick<FoundEntry, 'kind' | 'id'>,
  all: readonly FoundEntry[],
): FoundEntry | undefined {
  const inEnvironment = all.filter(
    (one) => one.environmentName !== undefined && caselessKey(one) === caselessKey({ kind, id }),
  )
  const [first, ...others] =
    inEnvironment.length > 0 ? inEnvironment : all.filter((one) => one.kind === kind && one.id === id)
  return others.every((one) => first !== undefined && isSameData(one.data, first.data)) ? first : undefined
}

/** The earliest releases did not record which secrets of the env files they copied. */
function envCopy(entry: DeclaredEntry, all: readonly FoundEntry[]): ImportedEntry | undefined {
  const secrets = all.filter((one) => one.kind === 'name' && entryParts(one, []).length > 0)
  if (!isEnvCopy(entry) || entry.shape !== undefined || secrets.length === 0) return undefined
  return imported(
    entry,
    sensitive(Object.fromEntries(secrets.map(({ id, data }) => [id, textOf(data.reveal()['value'])]))),
  )
}
