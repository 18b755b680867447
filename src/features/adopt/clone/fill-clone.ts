/**
 * The first half of `plenum up` with a Vault on this machine: gives a clone the values and files that git does not have.
 *
 * Invariant: only an entry that never had a value in this store is filled, or a missing or empty field under `env_vars`.
 * Any other value is replaced only if the user confirms it.
 */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { shellQuote } from '../../../airflow/index.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { withLease } from '../../../core/lease/lease.ts'
import type { LeftAlone } from '../../../core/reconcile/up-report.ts'
import { type Observer, type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../../core/runtime/open-hub.ts'
import { openCheckout } from '../../../core/runtime/other-checkout.ts'
import { envSourceOf } from '../../../core/runtime/process-env.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { versionOf } from '../../../core/entries/entry.ts'
import { readInventory } from '../../../core/entries/inventory.ts'
import { unsetHint } from '../../../hub/external.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { promote } from '../../promote/index.ts'
import {
  containerVariables,
  envFilesOf,
  fileVariables,
  isEnvCopy,
  unsetForCompose,
  warnOfFallbacks,
  warnOfOwnVariables,
  warnOfUncopied,
  writeDotenv,
} from './clone-files.ts'
import { compareFilled } from './compare-filled.ts'
import {
  type Clone,
  findDiffering,
  fromOtherVault,
  fromOwnSources,
  type Source,
  sourcesOf,
  type Stored,
  warnOfUnusedValues,
} from './choose-values.ts'
import type { Differing } from './model/differences.ts'
import { unusedLines } from './unused-lines.ts'
import { replaceValues } from '../store/replace-values.ts'
import { warnOfOtherSettings } from './from-hub.ts'
import { filesBeforeAdoption } from './history.ts'
import { ownsFiles } from './find-values.ts'
import { createMissing, type StoreSession } from '../store/create-missing.ts'
import { readSavedKeys, restoreKeys, saveKeys } from './dotenv-keys.ts'
import { addressOf, type Found, type Held, namesToSet, type Variables } from './model/given-values.ts'
import { requireCurrentFiles } from '../project/old-files.ts'
import { projectOf } from '../project/project-of.ts'
import type { Project } from '../project/project.ts'
import { readEntryOrNothing } from '../store/own-vault.ts'
import { lackingVariables, ownsName } from './model/listed-values.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface FillOptions extends OperationOptions {
  /** Another environment, an env file, or the folder of another checkout. */
  readonly from?: string | undefined
  readonly port?: number | undefined
  readonly dryRun?: boolean | undefined
  /** Asks whether to take the values of `from` that differ from the clone's. Without it, they are only listed. */
  readonly approveTaking?: ((names: readonly string[]) => Promise<boolean>) | undefined
}

export interface FilledEntry {
  readonly address: string
  readonly from: string
}

export interface FilledClone {
  readonly filled: readonly FilledEntry[]
  /** The entries that still have no value, and how to supply each. */
  readonly missing: readonly {
    readonly address: string
    readonly variables: readonly string[]
    readonly hint: string
  }[]
  /** The variables without a value in secrets that have others. */
  readonly lacking: readonly string[]
  /** What else keeps Compose from starting. */
  readonly unset: readonly LeftAlone[]
  readonly files: readonly string[]
}

/** @throws {CommandError | VaultError} */
export async function fillClone(given: OpenHub, options: FillOptions): Promise<FilledClone> {
  const { observer, signal, port, dryRun = false } = options
  const source = openSource(given, options.from)
  // These variables are meant for the shared environment, and must not redirect the values.
  const processEnv = Object.fromEntries(Object.entries(given.env.all()).filter(([name]) => !name.startsWith('VAULT_')))
  const hub = { ...given, env: envSourceOf({ processEnv }) }
  const project = projectOf(hub)
  requireCurrentFiles(project, hub)
  const inStore = <T>(work: (session: StoreSession) => Promise<T>): Promise<T> =>
    withVault({
      hub,
      port,
      observer,
      signal,
      readOnly: dryRun,
      work: (endpoint, client) => work({ ...hub, endpoint, client, observer, signal }),
    })

  const filled: FilledEntry[] = []
  const { empty, held, files } = await inStore(async (session) => ({
    files: ownsFiles(hub) ? await supplyKeys(session, project, dryRun) : [],
    ...(await readExternal(session)),
  }))
  const { file } = source
  const withFile = file ? projectOf(hub, { interpolated: (name) => file.get(name)?.reveal() }) : project
  const isUnused = unusedLines(hub.hub, project, file && { file, project: withFile })
  const clone: Clone = { hub, project, withFile, source, held, isUnused, observer, signal }
  const unused = warnOfUnusedValues(clone)
  if (source.checkout !== undefined) warnOfOtherSettings(source.checkout, project, observer)
  if (file !== undefined && ownsFiles(hub)) warnOfUncopied(file, project, observer)

  const left = (): DeclaredEntry[] => {
    const done = new Set(filled.map(({ address }) => address))
    return empty.filter((entry) => !done.has(addressOf(entry)))
  }
  if (source.hub !== undefined && left().length > 0)
    filled.push(...(await promoteMissing(source.hub, hub, left(), options)))
  const shared = await fromOtherVault(clone, left())
  const own = await fromOwnSources(clone, left(), shared)
  const differing = await findDiffering(clone)
  const found = [...shared, ...own, ...((await mayTake(differing, options)) ? differing : [])]
  const written = dryRun || found.length === 0 ? found : await inStore((session) => write(session, found, held))
  filled.push(...written.map(({ entry, from }) => ({ address: addressOf(entry), from })))

  const missing = describeAllMissing(clone, left())
  const lacking = warnOfLackingFields(hub, [...held, ...written.map(asHeld)], observer)
  if (!dryRun && ownsFiles(hub)) {
    // Another Vault's values are newer than any file, so they may differ.
    await compareFilled(clone, own.filter((one) => written.includes(one)).map(asHeld))
    // A file may have the only copy of a secret's unused value.
    const kept = differing.filter((one) => file && !written.includes(one)).map(({ entry }) => addressOf(entry))
    const secrets = [...unused, ...kept].filter((address) => address.startsWith('secret:'))
    warnOfFallbacks(hub, project, new Set([...missing.map(({ address }) => address), ...secrets]), observer)
  }
  return { filled, missing, lacking, files, unset: unsetForCompose(project) }
}

function asHeld({ entry }: Found): Held {
  return { entry, data: entry.data }
}

async function mayTake(differing: readonly Differing[], options: FillOptions): Promise<boolean> {
  const { from, approveTaking, observer } = options
  const names = differing.flatMap((one) => one.names)
  if (names.length === 0) return false
  if (approveTaking !== undefined) return approveTaking(names)
  observer.tell({
    kind: 'warning',
    code: undefined,
    text: `kept the values that this clone already has for ${names.join(', ')}, although they differ in ${from}`,
    hint: `to take them, run this command in a terminal without --yes, or replace one with ${plenum('set')}`,
    isUrgent: true,
  })
  return false
}

/** Returns what was written, and warns of the rest. */
async function write(session: StoreSession, found: readonly Found[], held: readonly Stored[]): Promise<Found[]> {
  const versions = new Map(held.map(({ entry, version }) => [addressOf(entry), version]))
  // A secret may get a new field and a changed one at once.
  const entries = [...groupBy(found, ({ entry }) => addressOf(entry)).values()].map((parts) => ({
    ...parts[0].entry,
    data: sensitive(Object.fromEntries(parts.flatMap(({ entry }) => Object.entries(entry.data.reveal())))),
  }))
  const added = entries.filter((entry) => !versions.has(addressOf(entry)))
  const changed = entries.filter((entry) => versions.has(addressOf(entry)))
  const refused = await withLease(session, {}, async () => [
    ...(added.length === 0 ? [] : await createMissing(session, added)),
    ...(changed.length === 0 ? [] : await replaceValues(session, changed, versions)),
  ])
  return found.filter(({ entry, from }) => {
    const refusal = refused.find(({ address }) => address === addressOf(entry))
    if (refusal)
      warn(session.observer, `${refusal.address} was not taken from ${from}: ${refusal.message}`, refusal.hint)
    return refusal === undefined
  })
}

/** `values` may have several parts of one secret. Returns the variables that could supply the rest. */
function warnOfLackingFields(hub: OpenHub, values: readonly Held[], observer: Observer): string[] {
  return [...groupBy(values, ({ entry }) => addressOf(entry)).values()].flatMap((parts) => {
    const [{ entry }] = parts
    const data = sensitive(Object.fromEntries(parts.flatMap((one) => Object.entries(one.data.reveal()))))
    const lacking = lackingVariables(hub.hub, entry, data)
    const names = lacking.map(({ name }) => name)
    if (names.length > 0)
      warn(observer, `${entry.id} has no value for ${names.join(', ')}`, setHints(hub, entry, names))
    return lacking.flatMap((one) =>
      ownsName(hub.hub, one) && !one.isFile && data.reveal()[one.field] !== '' ? one.name : [],
    )
  })
}

function setHints({ hub }: OpenHub, { project }: Held['entry'], names: readonly string[]): string {
  return names.map((name) => unsetHint(hub, { name, project })).join('\n')
}

function openSource(hub: OpenHub, from: string | undefined): Source {
  if (from === undefined) return {}
  const others = [...hub.hub.environments.keys()].filter((name) => name !== hub.environment)
  if (others.includes(from)) return { hub: reopenHub({ ...hub, environment: from }, 'unchecked') }
  const checkout = openCheckout(hub, from)
  if (checkout !== undefined) return { checkout }
  const file = diskFilesWith(new Map()).read(resolve(from))
  if (file !== undefined) return { file: fileVariables(file, hub.env) }
  throw usageError(
    `--from ${from} is neither another environment nor a readable file`,
    'pass a file of NAME=value lines, the folder of another checkout, or the name of a shared development environment',
  )
}

async function supplyKeys(session: StoreSession, project: Project, dryRun: boolean): Promise<string[]> {
  if (!project.hasContainers) return []
  const saved = await readSavedKeys(session)
  restoreKeys(project, { saved, old: filesBeforeAdoption(project), isFresh: Object.keys(saved).length === 0 })
  if (dryRun) return writeDotenv(project, true)
  await createMissing(session, [], 'mount')
  await saveKeys(session, project)
  const isNew = !existsSync(project.at(project.draft.dotenv))
  const files = await writeDotenv(project, false)
  if (isNew) warnOfOwnVariables(session, project, session.observer)
  for (const { where, text } of project.draft.remarks) warn(session.observer, `${where}: ${text}`)
  return files
}

/** `empty` lists the entries that never had a value. */
async function readExternal({
  hub,
  client,
  signal,
}: StoreSession): Promise<{ empty: DeclaredEntry[]; held: Stored[] }> {
  const external = hub.entries.filter((entry) => entry.external)
  const read = await mapBounded(external, client.pace, ({ path }) =>
    readEntryOrNothing(client, hub.vault.mount, path, signal),
  )
  const absent = external.filter((_, index) => (read[index]?.kind ?? 'absent') === 'absent')
  const held = external.flatMap((entry, index) =>
    read[index]?.kind === 'found' ? { entry, data: read[index].data, version: read[index].version } : [],
  )
  if (absent.length === 0 || read.includes(undefined)) return { empty: absent, held }
  // An entry whose ID, project or layout has changed is still at its old path, from which the plan moves it.
  const stored = new Set(
    (await readInventory({ hub, client, signal })).filter((one) => versionOf(one) > 0).map(addressOf),
  )
  const isStored = ({ kind, id, formerIds = [] }: DeclaredEntry): boolean =>
    [id, ...formerIds].some((one) => stored.has(addressOf({ kind, id: one })))
  return { empty: absent.filter((entry) => !isStored(entry)), held }
}

async function promoteMissing(
  from: OpenHub,
  to: OpenHub,
  wanted: readonly DeclaredEntry[],
  options: FillOptions,
): Promise<FilledEntry[]> {
  const { observer, signal, dryRun } = options
  const how = {
    observer,
    signal,
    dryRun,
    ids: wanted.map(addressOf),
    newest: true,
    shareSecrets: true,
    skipsHidden: true,
    approve: async () => true,
  }
  const { plan, status, failed } = await promote(from, to, how)
  if (status === 'unfinished')
    throw new CommandError(
      'promotion-unfinished',
      failed.map(({ address, message }) => `${address}: ${message}`).join('; ') || 'interrupted',
    )
  for (const step of plan.steps)
    if (step.reason !== null)
      warn(observer, `${addressOf(step)} was not taken from ${from.environment}: ${step.reason}`)
  return plan.steps
    .filter(({ action }) => action === 'create')
    .map((step) => ({ address: addressOf(step), from: `environment ${from.environment}` }))
}

function describeAllMissing(clone: Clone, entries: readonly DeclaredEntry[]): FilledClone['missing'] {
  const { hub, project, source, isUnused, observer } = clone
  if (entries.length === 0) return []
  const known = [...sourcesOf(clone, isUnused), ...containerVariables(project)]
  const missing = entries.map((entry) => describeMissing(hub, entry, isEnvCopy(entry) ? known : []))
  const files = [...(source.file ? [source.file] : []), ...envFilesOf(project)]
  const skipped = missing
    .flatMap(({ variables }) => variables)
    .filter((name) => files.some(({ get }) => isUnused(name, get(name)?.reveal() ?? '')))
  if (skipped.length > 0)
    warn(
      observer,
      `did not use ${skipped.join(', ')} from an env file, because the containers got another value from the compose file`,
      `set the variables that its compose line used, or enter the value with ${plenum('add')}`,
    )
  return missing
}

function describeMissing(
  hub: OpenHub,
  entry: DeclaredEntry,
  known: readonly Variables[],
): FilledClone['missing'][number] {
  const listed = entry.kind === 'secret' ? variablesOf(hub.hub, entry) : []
  const names = listed.flatMap((one) => (ownsName(hub.hub, one) ? one.name : []))
  const variables = (listed.length > 0 ? names : namesToSet(entry, hub.hub.entries)).filter((name) =>
    known.every(({ get }) => get(name) === undefined),
  )
  const exported = entry.kind === 'secret' ? entry.envVars?.map(({ name }) => name) : undefined
  if (exported?.length) return { address: addressOf(entry), variables, hint: setHints(hub, entry, exported) }
  const add = `run ${plenum(`add ${entry.kind} ${shellQuote(entry.id)}`, hub.environment)}`
  const set = `set ${variables.join(', ')} and run ${plenum('up', hub.environment)} again, or `
  return { address: addressOf(entry), variables, hint: variables.length === 0 ? add : set + add }
}
