/** Chooses what `plenum up` writes to a clone's store, and reports the supplied values that it does not use. */
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import type { Project } from '../project/project.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { type EnvFile, envFilesOf } from './clone-files.ts'
import { listedSecret } from './clone-listed.ts'
import { findValues, ownsFiles, ownVariables, suppliedVariables } from './find-values.ts'
import { valuesFrom } from './from-hub.ts'
import { type Differing, differenceFrom } from './model/differences.ts'
import {
  addressOf,
  type Found,
  givenValue,
  type Held,
  isBlank,
  type IsUnusedLine,
  unusedValues,
  type Variables,
} from './model/given-values.ts'
import { lackingVariables } from './model/listed-values.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** What `--from` names: another environment, another checkout, or a file. */
export interface Source {
  readonly hub?: OpenHub
  readonly checkout?: OpenHub
  readonly file?: EnvFile
}

export interface Stored extends Held {
  readonly version: number
}

export interface Clone extends OperationOptions {
  readonly hub: OpenHub
  readonly project: Project
  /** The project with the variables of `source.file`. Otherwise a compose line's default would take their place. */
  readonly withFile: Project
  readonly source: Source
  readonly held: readonly Stored[]
  readonly isUnused: IsUnusedLine
}

/** A variable that was emptied on purpose has a later version, and stays empty. */
function awaitsValue({ entry, data, version }: Stored): boolean {
  return version === 1 && isBlank({ kind: entry.kind, data })
}

function lacksFields({ hub }: Clone, { entry, data }: Held): boolean {
  return lackingVariables(hub.hub, entry, data).length > 0
}

/** Returns the file of `--from`, the shell's variables and the env files, in order of precedence. */
export function sourcesOf({ hub, project, source }: Clone, isUnused?: IsUnusedLine): Variables[] {
  return suppliedVariables(project, source.file, ownsFiles(hub) ? envFilesOf(project) : [], isUnused)
}

/** Returns what the other Vault has for the clone's gaps. Those of `empty` that an environment has are promoted instead. */
export async function fromOtherVault(clone: Clone, empty: readonly DeclaredEntry[]): Promise<Found[]> {
  const { source, held } = clone
  const absent = source.checkout ? empty.map((entry) => ({ entry })) : []
  const partial = held.filter((one) => lacksFields(clone, one))
  const blank = held.filter(awaitsValue).map(({ entry }) => ({ entry }))
  return [
    ...(await readOtherVault(clone, [...absent, ...partial])),
    ...(await readOtherVault(clone, blank)).filter(({ entry }) => !isBlank(entry)),
  ]
}

async function readOtherVault(clone: Clone, wanted: Parameters<typeof valuesFrom>[2]): Promise<Found[]> {
  const other = clone.source.hub ?? clone.source.checkout
  return other === undefined || wanted.length === 0 ? [] : valuesFrom(other, clone.hub, wanted, clone)
}

/** Returns what variables, files and git history have for the gaps that `shared` leaves. */
export async function fromOwnSources(
  clone: Clone,
  empty: readonly DeclaredEntry[],
  shared: readonly Found[],
): Promise<Found[]> {
  const { hub, project, withFile, source, isUnused } = clone
  const isOpen = (entry: Held['entry']): boolean => !shared.some((one) => addressOf(one.entry) === addressOf(entry))
  const held = clone.held.filter(({ entry }) => isOpen(entry))
  const partial = held.filter((one) => lacksFields(clone, one))
  const ofServices = partial.length > 0 && ownsFiles(hub) ? ownVariables(withFile) : []
  const sources = suppliedVariables(project, source.file, ofServices, isUnused)
  const blank = held.filter(awaitsValue)
  return [
    ...(await findValues(hub, withFile, empty.filter(isOpen), { ...clone, file: source.file })),
    ...partial.flatMap(({ entry, data }) => listedSecret(project, hub.hub, entry, sources, data) ?? []),
    ...(blank.length === 0 ? [] : valuesIn(clone, blank, sourcesOf(clone, isUnused))),
  ]
}

/** Skips invalid values, which `warnOfUnusedValues` reports. */
function valuesIn({ hub: { hub }, project }: Clone, held: readonly Held[], sources: readonly Variables[]): Found[] {
  return held.flatMap(({ entry }) => {
    const isListed = entry.kind === 'secret' && variablesOf(hub, entry).length > 0
    const given = isListed ? listedSecret(project, hub, entry, sources) : givenValue(entry, hub.entries, sources)
    return given === undefined || 'problem' in given ? [] : given
  })
}

/** Returns the values of `--from` that differ from the clone's. */
export async function findDiffering(clone: Clone): Promise<Differing[]> {
  const { hub, source, isUnused } = clone
  if (source.checkout?.run.home === hub.run.home) return []
  const held = clone.held.filter((one) => !awaitsValue(one))
  const given = sourcesOf(clone, isUnused).filter(({ isGiven }) => isGiven)
  const theirs = source.file
    ? valuesIn(clone, held, given)
    : await readOtherVault(
        clone,
        held.map(({ entry }) => ({ entry })),
      )
  const byAddress = new Map(theirs.map((one) => [addressOf(one.entry), one]))
  return held.flatMap((ours) => {
    const other = byAddress.get(addressOf(ours.entry))
    return (other && differenceFrom(hub.hub, ours, other)) ?? []
  })
}

/** Returns the addresses of the entries that have another value in the shell or an env file. */
export function warnOfUnusedValues(clone: Clone): string[] {
  const { hub, held, isUnused, observer } = clone
  const [all, meant] = [sourcesOf(clone), sourcesOf(clone, isUnused)]
  const unused = held
    // Only a value that differs is worth reading git history for.
    .filter((one) => !awaitsValue(one) && unusedValues(one, hub.hub.entries, all).length > 0)
    .flatMap((one) => unusedValues(one, hub.hub.entries, meant).map((text) => ({ ...one, text })))
  const hint = `to replace it, use ${plenum('set')} or ${plenum('edit')}`
  for (const { text } of unused) observer.tell({ kind: 'warning', code: undefined, text, hint, isUrgent: true })
  return unused.map(({ entry }) => addressOf(entry))
}
