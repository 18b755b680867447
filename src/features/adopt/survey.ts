/** Reads everything that an adoption is planned from: the code, the sources, Airflow's database and the hub's Vault. */
import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { acceptedEntries } from './model/accepted.ts'
import type { Deployment } from './model/deployment.ts'
import { requireReachableVault } from './model/managed.ts'
import { type Teams, teamsOf } from './model/teams.ts'
import type { JsonObject } from '../../airflow/index.ts'
import { lookupOf, readingCode, spellingsAsked, type Store, storeOf } from '../../sources/clean-up/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import type { CodeFile } from '../../sources/dags/index.ts'
import { type Examination, examineWithFacts, type Facts } from '../doctor/index.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import { type FoundEntry, type Reading, type SpellingRules, versionsAt } from '../../sources/read/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError } from '../../vault/index.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import {
  type ImportHub,
  type ImportOptions,
  openImportHub,
  readLocalSources,
  type ReadSources,
} from '../import/index.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { findAirflow, type FoundAirflow } from '../../core/runtime/find-python.ts'
import { HUB_FILE, type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { amendHub, type ChartOptions, readRelease, type ReleaseFacts, requireFitting } from './chart-release.ts'
import {
  type Database,
  type DatabaseOptions,
  EXPORTS,
  exportCommands,
  isFreshExport,
  readProjectDatabase,
} from './database.ts'
import { NO_STORES, processesOf, type Stores } from './processes.ts'
import { Project } from './project.ts'

export type AdoptStep = 'secrets' | 'database' | 'wiring' | 'code' | 'proof'

export interface SurveyOptions
  extends DatabaseOptions,
    Omit<ChartOptions, 'airflowVersion'>,
    Pick<
      ImportOptions,
      'environment' | 'processEnv' | 'consent' | 'except' | 'prefer' | 'airflowVersion' | 'provider'
    > {
  /** The compose files that start Airflow, or a chart's values files, in the order of `-f`. Default: they are searched for. */
  readonly file?: readonly string[] | undefined
  readonly skip?: readonly AdoptStep[] | undefined
  /** Airflow reads this hub's Vault already, by settings that adopt need not touch. */
  readonly wired?: boolean | undefined
  readonly observer: Observer
}

export interface Survey {
  /** A project with a new draft. */
  readonly open: () => Project
  readonly examination: Examination
  readonly facts: Facts
  /** The Airflow on PATH or in the active virtualenv, unless the project has its own in containers. */
  readonly installed: FoundAirflow | undefined
  readonly code: readonly CodeFile[]
  /** Code that Airflow gets, and Plenum could not read. */
  readonly unseen: readonly string[]
  readonly sources: ReadSources
  readonly database: Database
  /** Those of the files, and that of the database. */
  readonly readings: readonly Reading[]
  readonly importOptions: ImportOptions
  readonly hub: ImportHub
  /** The hub before anything is declared. */
  readonly early: OpenHub
  /** What Airflow's lookups find today. */
  readonly stores: Stores
  /** The external entries of plenum.yaml that have no value in this Vault, as in a fresh clone. */
  readonly valueless: readonly DeclaredEntry[]
  /** Those that had one, by `kind:id`. */
  readonly deleted: ReadonlySet<string>
  readonly asked: SpellingRules['asked']
  readonly teams: Teams
  /** Set if Helm deploys the Airflow. */
  readonly release: ReleaseFacts | undefined
}

/** Stands for a value that exists, and that Plenum has not read. It equals no other. */
export const UNKNOWN: Sensitive<JsonObject> = sensitive({ unknown: true })

export async function surveyProject(path: string, deployment: Deployment, options: SurveyOptions): Promise<Survey> {
  const { observer, signal, skip = [] } = options
  const { examination, facts } = await examineWithFacts({ folder: path, processEnv: options.processEnv })
  const first = new Project(path, deployment, options)
  if (options.wired === true && !existsSync(first.at(HUB_FILE)))
    throw wrongCall(
      `there is no ${HUB_FILE} yet, so Airflow cannot be reading its Vault`,
      'run `plenum adopt --skip wiring`, give Airflow what `plenum airflow config` prints, and then use --wired',
    )
  const isOnHost = ['cfg', 'elsewhere'].includes(deployment.kind) && !facts.hasAirflowImage
  const installed = isOnHost ? await findAirflow(first.folder, first.env.all(), signal) : undefined
  const accepted = acceptedEntries(examination.silenced, first.settings).map(({ pattern }) => pattern)
  const isChart = deployment.kind === 'helm'
  const asGiven: ImportOptions = {
    ...options,
    ...(isChart && { amend: amendHub(options) }),
    hub: path,
    seenVersion: facts.airflow,
    installedVersions: versionsAt(shown(installed?.python ?? ''), installed),
    except: [
      ...(options.except ?? []),
      ...accepted,
      'name:VAULT_DEV_*',
      'name:BAO_DEV_*',
      ...(isChart ? ['name:*'] : []),
    ],
    // A repository for Composer or MWAA has DAGs alone.
    mayBeEmpty: true,
    composeFiles: first.composeFiles()?.map((file) => relative(first.at(deployment.home), file)),
    withoutDatabase: true,
    holding: options.teams === undefined ? 'shared' : 'common',
    names: 'secrets',
    spelling: 'lower',
  }
  const database = await readProjectDatabase(first, options, {
    skips: skip.includes('database'),
    isInstalled: installed !== undefined,
  })
  const exports = database.state === 'exported' ? EXPORTS.map((file) => join(path, file)) : []
  // An `.env` beside a chart has the values of somebody's laptop.
  const given = (isChart ? deployment.files : [deployment.home]).map((one) => join(path, one))
  const sources = await readLocalSources(isChart ? 'helm' : 'folder', given, { ...asGiven, exports }, signal)
  const rows = database.state === 'read' ? [database.reading] : []
  const hub = openImportHub(asGiven, observer, [...sources.versions, ...rows.flatMap((one) => one.versions ?? [])])
  const early = hub.declaring([], 'trial').hub
  if (isChart) requireFitting(first, early, hub, options)
  requireOwnVault(early)
  if (options.wired === true) requireReachableVault(deployment, { facts, early })
  const open = (): Project =>
    new Project(path, deployment, options, options.airflowVersion ?? early.hub.airflow.version)
  const project = open()
  const { code, unseen } = project.code()
  const readings = [...rows, ...sources.readings]
  const found = readings.flatMap((one) => one.found)
  const { uses } = facts.dags
  const processes = processesOf(project, NO_STORES)
  const asked = spellingsAsked(found.flatMap(lookupOf), { code: readingCode(code), uses, processes })
  const { vault, deleted } = await readStored(hub.current, options)
  const { target } = early
  const release = isChart ? await readRelease(project, early, vault, options) : undefined
  const teams = teamsOf({
    hub: early.hub.name,
    isApart: early.hub.teams !== undefined,
    addsTeams: options.teams !== undefined,
    declared: hub.current?.hub.projects.map(({ name }) => name),
    code: readingCode(code),
    ids: [
      ...[...found, ...uses, ...facts.definitions].map(({ id }) => id),
      ...[...asked.values()].flatMap((spellings) => [...spellings.keys()]),
      ...processes.flatMap((one) => [...one.environment.keys()]),
    ],
  })
  if (options.teams !== undefined && teams.rules.projects.length < 2)
    throw wrongCall('--teams needs two teams or more', "put each team's DAGs into dags/TEAM, or leave out --teams")
  return {
    open,
    examination,
    facts,
    installed,
    code,
    unseen,
    sources,
    release,
    database:
      database.state === 'unread' && isChart ? { ...database, exports: exportCommands(project, release) } : database,
    readings,
    hub,
    early,
    asked,
    teams,
    deleted,
    importOptions: asGiven,
    valueless: early.hub.entries.filter(({ kind, id, external }) => external && !vault.has(`${kind}:${id}`)),
    stores: {
      vault,
      place:
        target.kind === 'remote'
          ? { address: target.airflowAddress ?? target.address, vault: early.hub.vault }
          : undefined,
      // Once such an entry was imported, the old backend is taken to have the same value.
      otherBackend: new Map(
        seededIds(
          facts,
          [...found, ...uses],
          [...readingCode(code), ...project.containers().map(({ command: text }) => ({ text }))],
        ).map((key) => [key, vault.get(key) ?? UNKNOWN]),
      ),
      database: storeOf(inDatabase(sources.readings, rows)),
      isWired: options.wired === true,
    },
  }
}

const WRITES_VAULT = /\/v1\/\S*data\/|\b(?:vault|bao) +(?:kv +put|write)\b|create_or_update_secret/

/** By `kind:id`, what scripts write to a Vault. Where doctor cannot follow a script, any id in it may be meant. */
function seededIds(
  { definitions }: Facts,
  known: readonly { readonly kind: string; readonly id: string }[],
  scripts: readonly { readonly text: string }[],
): string[] {
  const words = new Set(scripts.flatMap(({ text }) => (WRITES_VAULT.test(text) ? (text.match(/[\w.-]+/g) ?? []) : [])))
  const mentioned = known.flatMap(lookupOf).filter(({ id }) => words.has(id))
  return [...definitions.filter(({ store }) => store === 'vault'), ...mentioned].map(({ kind, id }) => `${kind}:${id}`)
}

/**
 * Exports and airflow_settings.yaml are made to be loaded into the database, so they stand for it. The later one wins:
 * an export that was made for adopt, and then the rows themselves.
 */
function inDatabase(files: readonly Reading[], rows: readonly Reading[]): FoundEntry[] {
  const found = files.flatMap((one) => (one.source === 'env-file' || one.source === 'compose' ? [] : one.found))
  return [...found, ...found.filter(isFreshExport), ...rows.flatMap((one) => one.found)]
}

/** The values of the declared entries. */
async function readStored(
  hub: OpenHub | undefined,
  { observer, signal }: SurveyOptions,
): Promise<{ vault: Store; deleted: Set<string> }> {
  if (hub === undefined || hub.hub.entries.length === 0) return { vault: new Map(), deleted: new Set() }
  const deleted = new Set<string>()
  requireOwnVault(hub)
  const { entries, vault } = hub.hub
  const read = await withVault({
    hub,
    port: 0,
    observer,
    isLook: true,
    work: (_, client) =>
      mapBounded(entries, client.pace, async ({ kind, id, path }) => {
        const secret = await readEntryOrNothing(client, vault.mount, path, signal)
        if (secret?.kind === 'deleted') deleted.add(`${kind}:${id}`)
        return secret?.kind === 'found' ? [{ kind, id, data: secret.data }] : []
      }),
  })
  return { vault: storeOf(read.flat()), deleted }
}

/** Undefined if there is no mount yet. */
export async function readEntryOrNothing(
  client: VaultClient,
  mount: string,
  path: string,
  signal: AbortSignal,
): Promise<Awaited<ReturnType<typeof readSecret>> | undefined> {
  try {
    return await readSecret(client, mount, path, { signal })
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-not-found') return undefined
    throw error
  }
}

/** In such a project VAULT_ADDR mostly names the dev server, which would take the secrets and the undo record with it. */
export function requireOwnVault({ target, env }: OpenHub): void {
  if (target.kind === 'remote' || (env.get('VAULT_ADDR') ?? '') === '') return
  throw wrongCall(
    'VAULT_ADDR is set, and plenum.yaml does not name that Vault',
    'unset VAULT_ADDR, or add its Vault to the environments of plenum.yaml and choose it with -e',
  )
}
