/** Reads everything needed to plan an adoption: the code, the sources, Airflow's database and the hub's Vault. */
import { existsSync } from 'node:fs'
import { join, relative, basename } from 'node:path'
import { acceptedEntries } from '../model/accepted.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Reason } from '../model/env-moves.ts'
import { type FileSecret, secretsInFiles } from '../model/file-secrets.ts'
import type { Observed } from '../model/observed.ts'
import { requireReachableVault } from '../model/managed.ts'
import { stillNeeded } from '../model/step.ts'
import { type Teams, teamsOf } from '../model/teams.ts'
import type { JsonObject } from '../../../airflow/index.ts'
import { lookupOf, readingCode, requestedSpellings, type Store, storeOf } from '../../../sources/clean-up/index.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { type Examination, examineWithFacts, type Facts } from '../../doctor/index.ts'
import { FROM_BACKEND } from '../../../hub/formats/marks.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { type FoundEntry, type Reading, type SpellingRules, versionsAt } from '../../../sources/read/index.ts'
import { fingerprintKey, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import {
  type ImportHub,
  type ImportOptions,
  openImportHub,
  readLocalSources,
  type ReadSources,
  hubNameOf,
} from '../../import/index.ts'
import { type Observer, silent, withStep } from '../../../core/runtime/observer.ts'
import { findAirflow, type FoundAirflow } from '../../../core/runtime/find-python.ts'
import { HUB_FILE, type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { type ReleaseFacts, releaseNames } from './chart-names.ts'
import { amendHub, type ChartOptions, validateChartOptions, validateVaultAddress } from '../project/chart-release.ts'
import { chooseVault } from './choose-vault.ts'
import {
  type Database,
  type DatabaseOptions,
  EXPORTS,
  isFreshExport,
  readProjectDatabase,
  readReleaseDatabase,
} from './database.ts'
import { type LiveRelease, readLiveRelease } from './live-release.ts'
import { readClosedConfigs } from '../project/closed-config.ts'
import { requireAccess } from '../project/permissions.ts'
import { NO_STORES, processesOf, type Stores } from '../project/processes.ts'
import { Project } from '../project/project.ts'
import { withoutSavedRows } from './saved-rows.ts'
import { decodeLossy } from '../../../base/text/index.ts'
import { mountedFromOutside } from '../project/container-files.ts'
import type { Kwargs } from '../../../sources/clean-up/backend-reach.ts'
import { type DeclaredInPlace, declareInPlace } from '../in-place/declare-entries.ts'
import { backendsOf, findInPlace } from './find-in-place.ts'
import { withInPlace } from '../in-place/model/choice.ts'
import { readEntryOrNothing, requireOwnVault } from '../store/own-vault.ts'
import { requireNoCopiedBackend } from '../../../core/runtime/backend-choice.ts'
import { homesIn, hasStore, locateStores, newStoreName } from '../../../core/runtime/store-location.ts'
import { processEnvOf } from '../../../core/runtime/process-env.ts'
import { configFolder } from '../../../core/runtime/config-folder.ts'
import { readingOfSecrets } from './secret-variables.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { requireCurrentFiles } from '../project/old-files.ts'

export type AdoptStep = 'secrets' | 'database' | 'wiring' | 'code' | 'proof'

export interface SurveyOptions
  extends DatabaseOptions,
    Omit<ChartOptions, 'airflowVersion'>,
    Pick<
      ImportOptions,
      | 'environment'
      | 'processEnv'
      | 'consent'
      | 'except'
      | 'prefer'
      | 'airflowVersion'
      | 'provider'
      | 'backend'
      | 'isUpgrading'
    > {
  /** The compose files or chart values files that start Airflow, in `-f` order. Default: detected automatically. */
  readonly file?: readonly string[] | undefined
  /** The compose services that run Airflow. Default: detected automatically. */
  readonly airflowService?: readonly string[] | undefined
  readonly skip?: readonly AdoptStep[] | undefined
  /** Whether Airflow already uses this hub's Vault, so that adopt does not need to change its settings. */
  readonly wired?: boolean | undefined
  /** Removes a chart's old values and database rows, if the probe sees its pods read from Vault. Implies `kubectl`. */
  readonly removeOld?: boolean | undefined
  readonly observer: Observer
  /** Edits that come before adopt's own, and are written with them. */
  readonly baseline?: Baseline | undefined
}

export interface Baseline {
  readonly hub: (text: string) => string
  /** @throws {NotEditable} */
  readonly files: (project: Project) => void
}

export interface Survey {
  /** Opens the project with a fresh draft. */
  readonly open: () => Project
  readonly examination: Examination
  readonly facts: Facts
  /** The Airflow on PATH or in the active virtualenv. Undefined if the project runs Airflow in containers. */
  readonly installed: FoundAirflow | undefined
  readonly code: readonly CodeFile[]
  /** Code that Airflow loads but Plenum could not read. */
  readonly unseen: readonly string[]
  readonly sources: ReadSources
  readonly database: Database
  /** The values read from the files and from the database. */
  readonly readings: readonly Reading[]
  readonly importOptions: ImportOptions
  readonly hub: ImportHub
  /** The hub before adopt declares any entries. */
  readonly early: OpenHub
  /** Set if Airflow already reads the hub's Vault with settings of its own. */
  readonly inPlace: DeclaredInPlace | undefined
  /** The kwargs of Airflow's own Vault backend, if the files show them. */
  readonly oldKwargs: Kwargs | undefined
  /** The steps that this run leaves out. */
  readonly skip: readonly AdoptStep[]
  /** The stores that Airflow's lookups currently read from. */
  readonly stores: Stores
  /** The entries that plenum.yaml declares as `external` and that have no value in this Vault, as in a fresh clone. */
  readonly valueless: readonly DeclaredEntry[]
  readonly asked: SpellingRules['asked']
  readonly teams: Teams
  /** Set if Airflow is deployed with Helm. */
  readonly release: ReleaseFacts | undefined
  /** Set if the user allowed kubectl, and the release is installed. */
  readonly live: LiveRelease | undefined
  /** The secrets that are written in the project's files. */
  readonly secrets: readonly FileSecret[]
  readonly observed: Observed
}

/** A placeholder for a value that exists but that Plenum has not read. It never equals a real value. */
export const UNKNOWN: Sensitive<JsonObject> = sensitive({ unknown: true })

const SKIPPED: Reason = { why: 'you passed --skip proof', todo: 'run adopt again without it' }
const WITH_WHEEL =
  'install the wheel plenum-airflow for every Airflow process, and add --backend wheel (docs/reference/secrets-backend.md)'
const UNCHANGED: Reason = { why: 'its settings do not change' }

/** An Airflow that keeps its login is left as it is. Only plenum.yaml and the hub's policies and roles are written. */
const ALL_STEPS: readonly AdoptStep[] = ['secrets', 'database', 'wiring', 'code', 'proof']

export async function surveyProject(path: string, deployment: Deployment, options: SurveyOptions): Promise<Survey> {
  const { observer, signal, baseline } = options
  if (options.removeOld === true && deployment.kind !== 'helm')
    throw usageError('--remove-old applies only to a Helm chart', "for another project's database, use --remove-rows")
  const first = new Project(path, deployment, options)
  requireServices(first, options.airflowService ?? [])
  const { examination, facts: inFiles } = await examineWithFacts({ folder: path, processEnv: options.processEnv })
  if (options.wired === true && !existsSync(first.at(HUB_FILE)))
    throw usageError(
      `cannot use --wired: ${HUB_FILE} does not exist yet, so Airflow cannot already be using the hub's Vault`,
      `run ${plenum('adopt --skip wiring')}, apply the settings that ${plenum('airflow config')} prints, then use --wired`,
    )
  const closed = await readClosedConfigs(first, signal)
  const settings = options.skip?.includes('wiring') ? [] : first.settings.filter((one) => !closed.has(one))
  requireAccess({ read: settings.map((one) => first.at(one)) })
  first.supply(closed)
  const amendForFlags = amendHub(options)
  const chosen = baseline === undefined ? findInPlace(first, options) : undefined
  const skip = chosen?.keepsLogin === true ? ALL_STEPS : (options.skip ?? [])
  const isOnHost = ['cfg', 'elsewhere'].includes(deployment.kind) && !inFiles.hasAirflowImage
  const installed = isOnHost ? await findAirflow(first.folder, first.env.all(), signal) : undefined
  const accepted = acceptedEntries(examination.silenced, first.settings).map(({ pattern }) => pattern)
  const isChart = deployment.kind === 'helm'
  const asGiven: ImportOptions = {
    ...options,
    ...(isChart && { amend: amendForFlags }),
    ...(chosen && {
      amend: (text, isNew) => withInPlace(amendForFlags(text, isNew), chosen, options.environment, isNew),
    }),
    ...(!isChart && !chosen && { amend: namingStore(first, processEnvOf(options)) }),
    ...(baseline && { amend: baseline.hub }),
    hub: path,
    processEnv: first.env.all(),
    seenVersion: inFiles.airflow,
    installedVersions: versionsAt(shown(installed?.python ?? ''), installed),
    except: [
      ...(options.except ?? []),
      ...accepted,
      'name:VAULT_DEV_*',
      'name:BAO_DEV_*',
      ...(isChart ? ['name:*'] : []),
    ],
    // A Composer or MWAA repository may contain only DAGs.
    mayBeEmpty: true,
    composeFiles: first.composeFiles()?.map((file) => relative(first.at(deployment.home), file)),
    valuesLayers: first.valuesLayers(),
    withoutDatabase: true,
    names: 'secrets',
    spelling: 'lower',
  }
  const local = await readProjectDatabase(first, options, {
    skips: skip.includes('database'),
    isInstalled: installed !== undefined,
  })
  const exports = local.state === 'exported' ? EXPORTS.map((file) => join(path, file)) : []
  // For a chart, read only the values files. Any `.env` next to them holds a developer's local values, which the
  // release does not use.
  const given = (isChart ? deployment.files : [deployment.home]).map((one) => join(path, one))
  const sources = await readLocalSources(isChart ? 'helm' : 'folder', given, { ...asGiven, exports }, signal)
  const versions = [...sources.versions, ...(local.state === 'read' ? (local.reading.versions ?? []) : [])]
  const opened = openImportHub(asGiven, observer, versions)
  if (isChart || chosen !== undefined) validateVaultAddress(opened.declaring([], 'trial').hub, options)
  const inPlace = chosen && (await declareInPlace(first, opened, chosen, { ...asGiven, observer, signal }))
  const written = inPlace?.hub ?? opened
  const isNew = written.current === undefined
  const amend = await chooseVault(first, written.declaring([], 'trial').hub, { ...options, isNew })
  const hub = amend === undefined ? written : openImportHub({ ...asGiven, amend }, silent, versions)
  const early = hub.declaring([], 'trial').hub
  if (isChart) validateChartOptions(first, early, hub, options)
  requireOwnVault(early)
  if (inPlace?.keepsLogin === true && inPlace.isNewHub)
    requireNoCopiedBackend(early, 'an Airflow that keeps its own settings', WITH_WHEEL)
  if (options.wired === true) requireReachableVault(deployment, { facts: inFiles, early })
  const open = (): Project => {
    const version = options.airflowVersion ?? early.hub.airflow.version
    const fresh = new Project(path, deployment, options, version).supply(closed)
    baseline?.files(fresh)
    return fresh
  }
  const project = open()
  requireCurrentFiles(project, early)
  const { code: own, unseen } = project.code()
  const release = isChart ? releaseNames(project, early, options) : undefined
  if (options.removeOld === true && release?.isGuess === true)
    throw stillNeeded("the release's name or namespace is a guess", 'pass both --release and --namespace')
  const inRepository = { code: own, written: sources.readings.flatMap((one) => [...(one.environment?.keys() ?? [])]) }
  const live =
    release && usesKubectl(options)
      ? await withStep(observer, 'read the release', () => readLiveRelease(early, release, inRepository, options))
      : undefined
  const inCluster =
    release && live && !skip.includes('database') ? await readReleaseDatabase(project, release, live, options) : local
  const database = inCluster.state === 'unread' && local.state === 'exported' ? local : inCluster
  const rows = database.state === 'read' ? [database.reading] : []
  const code = [...own, ...(live?.code ?? [])]
  const uses = [...inFiles.dags.uses, ...(live?.uses ?? [])]
  const launches = [...inFiles.dags.launches, ...(live?.launches ?? [])]
  const facts = { ...inFiles, dags: { ...inFiles.dags, uses, launches } }
  const unsaved = database.state === 'read' ? [await withoutSavedRows(hub.current, database.reading, options)] : []
  // The second step imports nothing from them, because Vault's values have been in use since the first.
  const inSecrets = live === undefined || options.removeOld === true ? [] : [readingOfSecrets(live.fromSecrets)]
  const readings = [...unsaved, ...sources.readings, ...inSecrets]
  const found = [...rows, ...sources.readings, ...inSecrets].flatMap((one) => one.found)
  const processes = processesOf(project, NO_STORES)
  const asked = requestedSpellings(found.flatMap(lookupOf), { code: readingCode(code), uses, processes })
  const { vault, fromBackend } = await readStored(hub.current, options)
  const { target } = early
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
    throw usageError('--teams requires at least two teams', "put each team's DAGs in dags/TEAM, or omit --teams")
  const skipped = skip.includes('proof') ? SKIPPED : undefined
  const unasked = inPlace?.keepsLogin === true ? UNCHANGED : skipped
  const textAt = (file: string): CodeFile => {
    const path = project.pathOf(file)
    return { path, text: decodeLossy(project.originalFile(path)) }
  }
  return {
    open,
    examination,
    facts,
    installed,
    code,
    unseen,
    sources,
    release,
    live,
    database,
    readings,
    hub,
    early,
    inPlace,
    oldKwargs: backendsOf(project).find(({ kwargs }) => kwargs !== undefined)?.kwargs,
    skip,
    asked,
    teams,
    secrets: secretsInFiles({
      facts,
      code: own,
      mounted: mountedFromOutside(project).map(textAt),
      starters: (project.composeFiles() ?? []).map(textAt),
      envFiles: [...new Set([project, ...project.containers()].flatMap(({ envFiles }) => envFiles))].map(textAt),
      entries: sources.readings.flatMap(({ found: listed }) =>
        listed.flatMap((one) => {
          const { place } = one.origin
          const isListed = one.kind !== 'name' && one.environmentName === undefined && 'file' in place
          return isListed && !isFreshExport(one) ? [[project.pathOf(place.file), one] as const] : []
        }),
      ),
    }),
    observed: { key: fingerprintKey(), answers: new Map(), unasked },
    importOptions: asGiven,
    valueless: early.hub.entries.filter(({ kind, id, external }) => external && !vault.has(`${kind}:${id}`)),
    stores: {
      vault,
      place:
        target.kind === 'remote'
          ? { address: inPlace?.url ?? target.airflowAddress ?? target.address, vault: early.hub.vault }
          : undefined,
      // Plenum has not read the values in Airflow's previous secrets backend. If an entry is also in the hub's Vault,
      // assume that it has the same value in both.
      otherBackend: new Map(
        seededIds(
          facts,
          [...found, ...uses],
          [...readingCode(code), ...project.containers().map(({ command: text }) => ({ text }))],
        ).map((key) => [key, vault.get(key) ?? UNKNOWN]),
      ),
      fromBackend,
      database: storeOf(inDatabase(sources.readings, rows)),
      isWired: options.wired === true || inPlace?.keepsLogin === true,
      podsHaveBackend: target.chartValues !== undefined && early.hub.airflow.backend === 'plenum',
      inPods: live?.variables,
    },
  }
}

/** @throws {CommandError} */
function requireServices(project: Project, named: readonly string[]): void {
  const known = project.containers().map(({ name }) => name)
  const unknown = named.find((name) => !known.includes(name))
  if (unknown !== undefined)
    throw usageError(
      `invalid --airflow-service: found no compose service named ${JSON.stringify(unknown)}`,
      known.length > 0 ? `valid services: ${known.join(', ')}` : 'check the name, or pass the compose file with --file',
    )
}

/** A new hub without containers names its store, unless the folder still has one of its own. */
function namingStore(
  { folder, hasContainers }: Project,
  env: NodeJS.ProcessEnv,
): (text: string, isNew: boolean) => string {
  const own = locateStores({ hub: { folder }, config: configFolder({ env }) })
  const isNamed = !hasContainers && !homesIn(own.folder).some(hasStore)
  const name = newStoreName(hubNameOf(basename(folder)))
  return (text, isNew) => (isNew && isNamed ? text.replace(/^hub: .*\n/m, `$&store: ${name}\n`) : text)
}

export function usesKubectl({ kubectl, kubeContext, removeOld }: SurveyOptions): boolean {
  return kubectl === true || kubeContext !== undefined || removeOld === true
}

const WRITES_VAULT = /\/v1\/\S*data\/|\b(?:vault|bao) +(?:kv +put|write)\b|create_or_update_secret/

/**
 * Returns the entries that the project's scripts write to a Vault, as `kind:id`. `plenum doctor` cannot analyse every
 * script. So if a script writes to Vault, every known ID in its text counts as written.
 */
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
 * Returns the entries assumed to be in Airflow's database. Export files and airflow_settings.yaml count, because they
 * are meant to be loaded into the database.
 *
 * Later items take precedence. The order is: entries from any of those files, entries that the user exported for
 * `plenum adopt`, and actual database rows.
 */
function inDatabase(files: readonly Reading[], rows: readonly Reading[]): FoundEntry[] {
  const found = files.flatMap((one) => (one.source === 'env-file' || one.source === 'compose' ? [] : one.found))
  return [...found, ...found.filter(isFreshExport), ...rows.flatMap((one) => one.found)]
}

/** Reads the values of the declared entries from Vault. */
async function readStored(
  hub: OpenHub | undefined,
  { observer, signal }: SurveyOptions,
): Promise<{ vault: Store; fromBackend: Store }> {
  if (hub === undefined || hub.hub.entries.length === 0) return { vault: new Map(), fromBackend: new Map() }
  requireOwnVault(hub)
  const { entries, vault } = hub.hub
  const read = await withVault({
    hub,
    port: 0,
    observer,
    readOnly: true,
    work: (_, client) =>
      mapBounded(entries, client.pace, async ({ kind, id, path }) => {
        const secret = await readEntryOrNothing(client, vault.mount, path, signal)
        return secret?.kind === 'found' ? [{ kind, id, data: secret.data, marks: secret.customMetadata }] : []
      }),
  })
  const fromBackend = storeOf(read.flat().filter(({ marks }) => FROM_BACKEND in marks))
  return { vault: storeOf(read.flat()), fromBackend }
}
