/** Lists the entries that a folder's DAG code uses, and where each is declared or stored. Read-only. */
import { nearestWord } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { gatherFacts, hasAirflow, projectFiles } from '../doctor/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { ENV_PREFIX, findEnvVars, splitEnvVarName } from '../../hub/env-var-name.ts'
import { objectOfName } from '../../sources/dags/index.ts'
import { secretEnvVars } from '../../hub/env-vars.ts'
import { assembleData, type Hub } from '../../hub/index.ts'
import { entryForSpelling } from '../../hub/spellings.ts'
import { duplicatesOf } from '../../sources/read/duplicates.ts'
import { fingerprintKey, visible } from '../../base/sensitive/index.ts'
import { VaultError } from '../../vault/index.ts'
import { readContent } from '../../core/entries/content.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { type EntryOptions, inSession, parseName, type Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import { type HubOptions, nearestHub, type OpenHub, openHub } from '../../core/runtime/open-hub.ts'
import { asDefinitions, readableEnvVars, sortByValue } from './env-vars.ts'
import { type Defined, hiddenWrites, joinUses, mayMatchId, type Needed, withEntryIds } from './join.ts'
import { withoutSamples } from './samples.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { denied } from '../../core/entries/refusals.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UsesOptions extends HubOptions {
  readonly id?: string | undefined
  /** The folder with the DAG code. Default: the hub's folder, or else the current folder. */
  readonly dags?: string | undefined
  readonly offline?: boolean | undefined
  /** Whether to read the values in Vault and compare them to find duplicates. */
  readonly duplicates?: boolean | undefined
}

export interface UsesReport {
  readonly entries: readonly Needed[]
  readonly isVaultAsked: boolean
  /** The reason that Vault was not queried. Set if the user has not trusted Vault's address. */
  readonly unchecked?: string
  /** Groups of entry names that store the same credential. Null if values were not compared. */
  readonly duplicates: readonly (readonly string[])[] | null
}

/** @throws {CommandError | VaultError} */
export async function listUses(options: UsesOptions & EntryOptions): Promise<UsesReport> {
  const { observer } = options
  const file = options.hub ?? (nearestHub(options.dags) ?? nearestHub())?.file
  const hub =
    file === undefined && !options.duplicates ? undefined : openHub({ ...options, hub: file }, observer, 'unchecked')
  const folder = options.dags ?? hub?.hub.folder ?? '.'
  const files = projectFiles(folder, processEnvOf(options))
  const facts = await withStep(observer, 'DAG code', (onProgress) => gatherFacts(files, onProgress))
  const hint =
    options.dags === undefined ? 'specify the DAG folder with --dags' : 'pass a folder with a file that defines a DAG'
  if (!hasAirflow(facts) && facts.dags.uses.length === 0)
    throw new CommandError('doctor-no-airflow', `no Airflow project found in ${files.folder}`, {
      hint,
      status: 2,
    })
  if (facts.dags.files.length + facts.dags.uses.length === 0)
    warn(observer, `no DAG code found in ${files.folder}`, hint)
  for (const [path, why] of files.unread) warn(observer, `skipped ${visible(path)}: ${why}`)
  for (const { at } of facts.unread)
    warn(observer, `cannot parse ${visible(at.file)}:${at.line}, so the list may be incomplete`)

  const asked = hub === undefined || options.offline ? undefined : await queryVault(hub, options)
  const [vault, unchecked] = typeof asked === 'string' ? [undefined, asked] : [asked, undefined]
  const stored = vault?.entries ?? []
  const live = stored.filter((one) => isLive(one.stored))
  const entries = joinUses(hub ? withEntryIds(facts.dags.uses, hub.hub, live) : facts.dags.uses, {
    hasHub: hub !== undefined,
    envVars: hub && secretEnvVars(hub.hub),
    isUnchecked: unchecked !== undefined,
    asked: options.id && splitEnvVarName(options.id).name,
    definitions: [
      ...definedBy(hub?.hub.entries ?? [], 'hub'),
      ...definedBy(live, 'vault'),
      ...asDefinitions(hub ? readableEnvVars(hub.hub) : [], 'hub'),
      ...asDefinitions(vault?.envVars.live ?? [], 'vault'),
      ...withoutSamples(facts, folder, hub?.hub.envFiles ?? []).filter(
        ({ store }) => (store === 'hub' ? hub : store === 'vault' ? vault : undefined) === undefined,
      ),
    ],
    valueless: [
      ...stored.filter((one) => !isLive(one.stored)).flatMap((one) => definedBy([one], 'hub')),
      ...asDefinitions(vault?.envVars.valueless ?? [], 'hub'),
    ],
  })
  const report = {
    entries,
    isVaultAsked: vault !== undefined,
    duplicates: vault?.duplicates ?? null,
    ...(unchecked === undefined ? {} : { unchecked }),
  }
  const shown = options.id === undefined ? report : narrowed(report, options.id, hub?.hub)
  for (const one of shown.entries) {
    const places = hiddenWrites(one).map(({ file: path, line }) => `${path}:${line}`)
    if (places.length > 0)
      warn(
        observer,
        visible(
          `variable ${one.id} is written at ${abridged(places, 3)}, but tasks get Vault's value, so the write fails or has no effect`,
        ),
        `to let DAGs own it, run ${plenum(`remove variable:${visible(one.id)} --to-database`)}`,
      )
  }
  return shown
}

function definedBy(entries: readonly Pick<Entry, 'kind' | 'id'>[], store: Defined['store']): Defined[] {
  return entries.flatMap(({ kind, id }) => (kind === 'secret' ? [] : { kind, id, store }))
}

/** Reads the stored entries from Vault. Returns the error message instead if Vault's address is not trusted. */
async function queryVault(hub: OpenHub, options: UsesOptions & EntryOptions) {
  try {
    return await inSession(hub, options, 'look', async (session) => {
      const entries = await readInventory(session)
      const envVars = await sortByValue(session)
      return { entries, envVars, duplicates: options.duplicates ? await sameValues(session, entries) : null }
    })
  } catch (error) {
    if (error instanceof CommandError && error.code === 'address-untrusted') return error.message
    if (error instanceof CommandError || error instanceof VaultError)
      warn(options.observer, 'could not query Vault', 'pass --offline to compare the code with local files only')
    throw error
  }
}

async function sameValues(session: Session, entries: readonly Entry[]): Promise<UsesReport['duplicates']> {
  const named = await mapBounded(entries, session.client.pace, async (entry) => {
    const content = await readContent(session, entry)
    if (content === undefined) return []
    if (content.data === undefined) throw await denied(session, entry, 'read')
    return [{ kind: entry.kind, id: entry.id, data: assembleData(entry.kind, content.fields) }]
  })
  return duplicatesOf(named.flat(), fingerprintKey()).map(({ names }) => names)
}

/**
 * Filters the report to the specified entry. Also keeps any id that is built at run time and could match that entry.
 */
function narrowed(report: UsesReport, name: string, hub: Hub | undefined): UsesReport {
  const parsed = parseName(name)
  const [listed] = findEnvVars(hub?.entries ?? [], name)
  const isEnvVar = name.startsWith(ENV_PREFIX) || (listed !== undefined && listed.name !== name)
  const asEnvVar = { kind: 'environment', id: splitEnvVarName(name).name }
  const { kind, id } = isEnvVar ? asEnvVar : parsed
  const defined = listed && objectOfName(listed.name)
  const isDefined = (one: Needed): boolean => one.kind === defined?.kind && one.id.toLowerCase() === defined.id
  const isSpelling = (one: Needed): boolean => hub !== undefined && entryForSpelling(hub, { ...one, id })?.id === one.id
  const entries = report.entries.filter(
    (one) =>
      isDefined(one) ||
      ((kind ?? one.kind) === one.kind && (one.id === id || isSpelling(one) || mayMatchId(one.id, id))),
  )
  if (entries.length === 0 && listed !== undefined) {
    const unused = { kind: 'environment', id: listed.name, state: 'unused', definedIn: ['hub'], uses: [] } as const
    return { ...report, entries: [unused], duplicates: report.duplicates && [] }
  }
  if (entries.length === 0) {
    const nearest = nearestWord(
      id,
      report.entries.map((one) => one.id),
    )
    throw new CommandError('entry-unknown', `no connection or variable named ${visible(name)} is used or defined`, {
      hint: nearest === undefined ? `run ${plenum('uses')} to list all ids` : `did you mean ${visible(nearest)}?`,
    })
  }
  const isMeant = (text: string): boolean => entries.some((one) => `${text}:`.startsWith(`${one.kind} ${one.id}:`))
  return { ...report, entries, duplicates: report.duplicates?.filter((names) => names.some(isMeant)) ?? null }
}
