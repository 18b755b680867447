/**
 * Finds a clone's own values for the entries that plenum.yaml declares.
 *
 * Invariant: if the folder has lost a store, its files and git history are not used, because the lost values may have
 * been newer.
 */
import { sensitive } from '../../../base/sensitive/index.ts'
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { interpolate } from '../../../sources/read/compose/interpolation.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import { findRecipients } from '../env/recipients.ts'
import type { Project } from '../project/project.ts'
import { findEmbeddedLoss } from '../../../core/runtime/embedded/missing-store.ts'
import { findServiceStore } from '../../../core/runtime/service/store.ts'
import {
  composeVariables,
  containerVariables,
  type EnvFile,
  envFilesOf,
  isEnvCopy,
  processVariables,
} from './clone-files.ts'
import { listedSecret } from './clone-listed.ts'
import { earlierVariables } from './earlier-sources.ts'
import { filesBeforeAdoption } from './history.ts'
import {
  type Found,
  givenValue,
  type IsUnusedLine,
  type Variables,
  withoutUnusedLines,
  addressOf,
  airflowName,
  imported,
} from './model/given-values.ts'
import { fromFiles } from './from-files.ts'
import { ImportError } from '../../../sources/read/index.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import { decodeText } from '../../../base/text/index.ts'
import { placeholderTest } from './placeholders.ts'

interface FindOptions extends OperationOptions {
  /** The file of `--from`. */
  readonly file?: EnvFile | undefined
  readonly isUnused: IsUnusedLine
}

/** Returns the clone's variables, in order of precedence. `files` are its own env files. */
export function suppliedVariables(
  project: Project,
  file: EnvFile | undefined,
  files: readonly Variables[],
  isUnused: IsUnusedLine = () => false,
): Variables[] {
  const [given, shell] = [file ? [{ ...file, isGiven: true }] : [], processVariables(project.env)]
  // Compose interpolates only with the shell and `.env`.
  const scope = [...given, shell, ...(files.length === 0 ? [] : envFilesOf(project, []))]
  const isPlaceholder = placeholderTest(project)
  const lookup = (name: string): string | undefined => scope.flatMap(({ get }) => get(name) ?? [])[0]?.reveal()
  const built = [...project.moveRecord()].flatMap(([name, template]): Variables | [] => {
    const result = interpolate(template, lookup, new ExpansionBudget())
    if (result.kind !== 'text' || result.hasUnset || result.text === '' || !template.includes('$')) return []
    const where = `its former compose line, with this clone's ${result.used.join(', ') || 'defaults'}`
    return {
      where,
      isDefault: result.used.length === 0,
      isGiven: result.used.some((one) => file?.get(one) !== undefined),
      get: (one) => (one === name ? sensitive(result.text) : undefined),
    }
  })
  // If Compose still uses a moved name, the file's line of that name may be another service's.
  const inCompose = file ? [...composeVariables(project)] : []
  const filled = built.filter((one) => !one.isDefault)
  const ahead = filled.filter(({ get }) => inCompose.some((name) => get(name) !== undefined))
  const usable = (source: Variables): Variables => withoutUnusedLines(source, isUnused)
  return [
    ...ahead,
    ...given.map(usable),
    ...filled.filter((one) => !ahead.includes(one)),
    ...[shell, ...files].map(usable),
    ...built.filter((one) => one.isDefault),
  ].map((source) => withoutUnusedLines(source, isPlaceholder))
}

/** What each service gets comes first, because two services may load different files. */
export function ownVariables(project: Project): Variables[] {
  const ofServices = findRecipients(project, project.code().code).map(
    ({ name, to = '', environment, keyFiles }): Variables => ({
      recipient: to,
      where: `the environment of ${name}`,
      get(one) {
        const text = keyFiles.get(one)?.path ?? environment.get(one)?.reveal()
        return text ? sensitive(text) : undefined
      },
    }),
  )
  return [...ofServices, ...envFilesOf(project)]
}

/** A folder's files have the development values, so no other embedded environment is filled from them. */
export const ownsFiles = ({ target, environment }: OpenHub): boolean =>
  target.kind === 'service' || environment === 'dev'

export async function findValues(
  hub: OpenHub,
  project: Project,
  wanted: readonly DeclaredEntry[],
  options: FindOptions,
): Promise<Found[]> {
  if (wanted.length === 0) return []
  const { file, isUnused, observer } = options
  const isLost = hub.target.kind === 'service' && hadOtherStore(hub)
  const skipsFiles = isLost || !ownsFiles(hub)
  const sources = suppliedVariables(project, file, skipsFiles ? [] : ownVariables(project), isUnused)
  const old = filesBeforeAdoption(project)
  const isPlaceholder = placeholderTest(project)
  const real = (source: Variables): Variables => withoutUnusedLines(source, isPlaceholder)
  const earlier = skipsFiles ? [] : earlierVariables(project, old).map(real)
  const [found, rest]: [Found[], DeclaredEntry[]] = [[], []]
  for (const entry of wanted) {
    const given =
      entry.kind === 'secret' && variablesOf(hub.hub, entry).length > 0
        ? listedSecret(project, hub.hub, entry, [...sources, ...earlier])
        : givenValue(
            entry,
            hub.hub.entries,
            isEnvCopy(entry) && ownsFiles(hub) ? [...sources, ...containerVariables(project).map(real)] : sources,
          )
    if (given === undefined) rest.push(entry)
    else if ('problem' in given) warn(observer, given.problem)
    else found.push(given)
  }
  if (rest.length > 0 && !skipsFiles)
    found.push(
      ...(await fromFiles(hub, project, { ...options, wanted: rest, old }).catch((error: unknown) => {
        if (!(error instanceof ImportError)) throw error
        warn(observer, `the project's files were not searched for values: ${error.message}`, error.hint)
        return []
      })),
    )
  if (rest.length > 0 && isLost)
    warn(
      observer,
      'this folder had another store, so the older values in .env and in git history were not used',
      'restore a backup, or pass `--from .env` if that file is current',
    )
  const taken = new Set(found.map(({ entry }) => addressOf(entry)))
  return [...found, ...(file ? blanksIn(file, rest) : []).filter(({ entry }) => !taken.has(addressOf(entry)))]
}

function hadOtherStore(hub: OpenHub): boolean {
  const lost = findEmbeddedLoss({ ...hub, target: { kind: 'embedded' } })
  return lost !== undefined || findServiceStore(hub)?.isReplacement === true
}

/** An Airflow variable may be empty on purpose, as in an export. */
function blanksIn({ text, where }: EnvFile, wanted: readonly DeclaredEntry[]): Found[] {
  const { values } = parseEnvTemplates(decodeText(text))
  return wanted
    .filter((entry) => entry.kind === 'variable' && values.get(airflowName(entry))?.value.reveal() === '')
    .map((entry) => ({ entry: imported(entry, sensitive({ value: '' })), from: `${where}, where it is empty` }))
}
