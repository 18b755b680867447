/**
 * Plans all steps of `plenum adopt` in memory: the entries for Vault, and the draft of every file.
 *
 * Invariant: every lookup in every Airflow service has the same result before and after the adoption. If a lookup would
 * change, Plenum plans again and leaves that value where it is. If that is not enough, it plans again without
 * connecting Airflow to Vault.
 */
import { acceptedEntries } from '../model/accepted.ts'
import type { Snapshot } from '../model/draft.ts'
import { type UnmovedEntry } from '../model/movable.ts'
import { NotWirable, rerunAdopt } from '../model/step.ts'
import { ignoreInBuilds, importVaultCommands } from '../model/wiring.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { caselessKey, type LookupChange, readingCode, storeOf } from '../../../sources/clean-up/index.ts'
import type { NotEditable } from '../../../hub/index.ts'
import { caseInsensitiveEntries } from '../../../hub/spellings.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import { type OpenedImport, variablesIn } from '../../import/index.ts'
import type { ConsentRequest } from '../../../core/runtime/consent.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { type AuthMethodProblem, findAuthMethodProblem } from '../project/chart-release.ts'
import { compareLookups } from './compare.ts'
import { connect, type Connection, type ConnectOptions } from '../wiring/connect.ts'
import { connectChart, withSharing } from '../chart/connect-chart.ts'
import { chooseMovable, namesOf, selectEntries, withOneSpelling } from '../survey/entries.ts'
import { emptyFreshExports, removeLeftovers, supersededEntries } from './leftovers.ts'
import { type Process, processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import { draftLocation, type LocationOptions } from '../wiring/record-location.ts'
import { caFileOf } from '../wiring/record-vault.ts'
import { draftShapes } from '../clone/record-shapes.ts'
import { type Survey, type SurveyOptions, UNKNOWN } from '../survey/survey.ts'
import { unappliedIds } from '../chart/unapplied.ts'
import { type UndefinedEntry, undefinedIds } from '../survey/undefined-ids.ts'
import type { EnvMove, Reason } from '../model/env-moves.ts'
import { type EnvPlan, NO_ENV_PLAN, planEnv } from '../env/move-env.ts'
import { NO_OPTIONS, type OptionsPlan, planOptions } from '../chart/move-options.ts'
import { declare, draftOldValues } from './declare.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { choosePackage, NO_PACKAGE, type PackageChoice } from '../chart/choose-package.ts'
import { planKeys } from '../chart/move-keys.ts'
import { commandLine } from '../../../base/findings/command-line.ts'
import { acceptsName } from '../../../core/switch-over/require-same.ts'

export interface PlanOptions extends ConnectOptions, SurveyOptions, LocationOptions {
  readonly overwrite?: boolean | undefined
  /** For a chart: the entries that Vault already has stay as they are, even if the pods have other values today. */
  readonly acceptVault?: readonly string[] | undefined
  /** Deletes the replaced rows even where adopt does not do that by itself (`rows.ts`). */
  readonly removeRows?: boolean | undefined
}

export interface Planned {
  readonly survey: Survey
  readonly project: Project
  /** The draft after Airflow is connected to Vault, and before any value is removed. */
  readonly wired: Snapshot
  readonly opened: OpenedImport
  /** The hub, including the new entries. */
  readonly hub: OpenHub
  /** The absolute paths of plenum.yaml and its project files. */
  readonly hubFiles: readonly string[]
  readonly connection: Connection | undefined
  /** The consent to ask Airflow, which the user gives by confirming. */
  readonly probeConsent: ConsentRequest | undefined
  /** The reason why Airflow could not be connected to Vault. Set only if the plan tried to connect it. */
  readonly refusal: NotEditable | undefined
  readonly unready: AuthMethodProblem | undefined
  /** Whether this run is to connect Airflow for the first time. It then finishes, or changes nothing. */
  readonly isFirst: boolean
  /**
   * The IDs of the entries that `plenum apply` still has to write. Set only for Helm projects. In other projects, the
   * user's next command is `plenum up`, which writes the entries anyway.
   */
  readonly unapplied: readonly string[]
  readonly before: readonly Process[]
  readonly after: readonly Process[]
  /** The number of lookups that were compared. Each was checked in every service. */
  readonly compared: number
  readonly held: readonly UnmovedEntry[]
  /** The IDs of entries that are in Vault but whose values also remain in a file. */
  readonly copies: readonly string[]
  readonly undefinedIds: readonly UndefinedEntry[]
  /** The secrets that arrive as environment variables or options, and those that stay. */
  readonly env: Omit<EnvPlan, 'remove'>
  readonly options: OptionsPlan
  readonly packaging: PackageChoice
}

/** The changes that earlier planning attempts found to be unsafe. */
interface Limits {
  readonly kept: readonly LookupChange[]
  readonly refused: ReadonlyMap<string, Reason>
  readonly refusal: NotEditable | undefined
}

const NO_LIMITS: Limits = { kept: [], refused: new Map(), refusal: undefined }

export async function planAdoption(survey: Survey, options: PlanOptions): Promise<Planned> {
  let limits: Limits = NO_LIMITS
  for (;;) {
    const { planned, changes, failed } = await attempt(survey, options, limits)
    const [change] = changes
    const { refusal } = planned
    // Without the new wiring, the baseline would leave Airflow with none.
    if (refusal !== undefined && options.baseline !== undefined) throw refusal
    // Airflow cannot be connected to Vault. Plan again, to discard the edits that assumed it could.
    if (refusal !== limits.refusal) {
      limits = { ...NO_LIMITS, refusal }
      continue
    }
    if (failed.size > 0) {
      limits = { ...limits, refused: new Map([...limits.refused, ...failed]) }
      continue
    }
    if (change === undefined) return planned
    const known = new Set(limits.kept.map(caselessKey))
    const fresh = changes.filter((one) => !known.has(caselessKey(one)))
    if (fresh.length > 0) limits = { ...limits, kept: [...limits.kept, ...fresh] }
    else if (limits.refusal === undefined) limits = { ...NO_LIMITS, refusal: refusalFor(change, survey) }
    else throw new Error(`a lookup would change even though Airflow is not being connected to Vault: ${change.text}`)
  }
}

function refusalFor({ id, change, text }: LookupChange, { oldKwargs, stores }: Survey): NotWirable {
  const fix =
    change === 'lost' || stores.otherBackend.size > 0
      ? importVaultCommands(oldKwargs)
      : [commandLine(`why ${shellQuote(id)}`)]
  return new NotWirable(text, [...fix, rerunAdopt()])
}

async function attempt(
  survey: Survey,
  options: PlanOptions,
  limits: Limits,
): Promise<{ planned: Planned; changes: LookupChange[]; failed: ReadonlyMap<string, Reason> }> {
  const { skip } = survey
  const stores = options.overwrite === true ? { ...survey.stores, fromBackend: new Map() } : survey.stores
  const project = survey.open()
  const { draft } = project
  // If Airflow is started with `plenum run`, it may already be reading from Vault even though no file configures that.
  const isRun = project.deployment.kind === 'elsewhere' && limits.refusal === undefined && !skip.includes('wiring')
  const marked = caseInsensitiveEntries(survey.early.hub)
  const before = processesOf(project, {
    ...stores,
    caseInsensitive: marked,
    isWired: stores.isWired || (isRun && stores.vault.size > 0),
    // With --overwrite, the files are authoritative and the values in Vault are ignored.
    vault: options.overwrite === true ? new Map() : stores.vault,
  })
  const wasWired = before.every(({ readsHub }) => readsHub)
  const takesValues = !skip.includes('secrets')
  for (const { where, pattern } of acceptedEntries(survey.examination.silenced, project.settings))
    draft.remarks.push({
      where,
      text: `${pattern} was not moved, because a comment suppresses its \`plenum doctor\` finding`,
    })

  const { release } = survey
  const wires = !skip.includes('wiring') && options.wired !== true
  // A Helm chart is connected to Vault at the end of planning. If an earlier attempt failed to connect it
  // (`limits.refusal`), do not try again.
  const wiresChart = wires && release !== undefined && limits.refusal === undefined
  const first = wires && !wiresChart ? await draftWiring(project, survey, options, limits.refusal) : NOT_WIRED
  // Do not assume that a Helm release with Vault settings is already connected. It may inherit those settings from
  // another environment.
  const isWired = first.connection !== undefined || wiresChart || (wasWired && (release === undefined || !wires))
  const moves = isWired && takesValues
  const { acceptVault = [] } = options
  const inVault = new Set(
    wiresChart && acceptVault.length > 0 ? [...stores.vault.keys()].map((key) => key.toLowerCase()) : [],
  )
  const isAccepted = ({ kind, id }: { readonly kind: string; readonly id: string }): boolean =>
    inVault.has(`${kind}:${id}`.toLowerCase()) && acceptsName(acceptVault, { kind, id })
  const packaging = wiresChart ? choosePackage(project, survey) : NO_PACKAGE
  const hasPlenumBackend =
    first.connection?.hasPlenumBackend === true ||
    packaging.setsBackend ||
    (packaging.file !== undefined && survey.early.hub.airflow.backend === 'plenum')
  const spelled = hasPlenumBackend ? withOneSpelling(survey) : survey
  const { movable, held } = chooseMovable(spelled, project, before, limits.kept)
  const selection = selectEntries(spelled, (one) => takesValues && movable.has(one) && !isAccepted(one))
  const imported = toImport(project, survey, selection.entries, wasWired)
  const objects = imported.filter(({ kind }) => kind !== 'secret')
  const delivery = { isConnected: first.connection !== undefined, writesEnvFiles: first.connection?.writesEnvFiles }
  const { refused } = limits
  const env = !moves
    ? NO_ENV_PLAN
    : release === undefined
      ? planEnv(project, survey, { ...options, ...delivery, entries: objects, held, refused })
      : planKeys(project, survey, { ...options, packaging, refused })
  const ofChart = wiresChart && moves ? planOptions(project, survey, options) : NO_OPTIONS
  const entries = withSecrets(imported, [...env.entries, ...ofChart.entries])
  const wired = draft.snapshot()
  const opened: OpenedImport = {
    ...survey.sources,
    readings: survey.readings,
    hub: survey.hub,
    history: new Map(),
    selection: { ...selection, entries },
    dags: () => [],
  }

  // Values defined in plenum.yaml are written to Vault by the next `plenum up`.
  const toApply = survey.early.hub.entries.flatMap((one) => (one.external ? [] : { ...one, data: UNKNOWN }))
  const vault = new Map([...storeOf(toApply), ...stores.vault, ...storeOf(entries)])
  const storesAfter = {
    ...stores,
    vault,
    isWired: stores.isWired || (isWired && !project.hasContainers),
    podsHaveBackend: wiresChart ? hasPlenumBackend : stores.podsHaveBackend,
  }
  const missing = undefinedIds(
    survey,
    processesOf(project, {
      ...storesAfter,
      caseInsensitive: [...marked, ...entries.filter((one) => hasPlenumBackend && one.isCaseInsensitive)],
    }),
  )
  const declared = declare(project, survey, {
    ...options,
    connection: first.connection,
    entries,
    missing,
    wires,
    packaging,
    record: env.record,
    moves: [...env.moves, ...ofChart.moves],
  })
  if (declared.hub.target.kind === 'service') draftShapes(project, declared.hub, vault)
  const removes = moves && (release === undefined || options.removeOld === true)
  if (moves && !removes) emptyFreshExports(project, opened)
  const superseded = removes && release !== undefined ? await supersededEntries(survey, held, options) : []
  const leaving = [...env.moves.map(({ name }) => name), ...env.sources]
  const copies = removes
    ? removeLeftovers(project, opened, declared.hub, { code: survey.code, superseded, leaving })
    : []
  const failed = env.remove()
  const { connection, refusal } = wiresChart
    ? outcomeOf(await connectChart(project, survey, release, declared.hub, { ...options, moved: ofChart, packaging }))
    : first
  const isMoving =
    !wasWired ||
    entries.some(
      ({ kind, id, origins }) =>
        !stores.vault.has(`${kind}:${id}`) && (kind === 'secret' || origins.some(({ source }) => source === 'helm')),
    )
  if (release !== undefined && moves && refusal === undefined)
    draftOldValues(project, declared.hub, { ...options, isMoving })
  const isLocated = connection !== undefined || survey.inPlace?.keepsLogin === true
  const probeConsent = isLocated ? draftLocation(project, declared.hub, wasWired, options) : undefined
  const isContext = project.containers().some(({ build }) => build?.context === project.folder)
  ignoreInBuilds(draft, projectFiles(project.folder, project.env.all()).paths, isContext)

  const after = processesOf(project, { ...storesAfter, caseInsensitive: caseInsensitiveEntries(declared.hub.hub) })
  const { compared, changes } = compareLookups(survey, {
    entries,
    before,
    after: withDelivered(before, after, env.moves),
  })
  const planned: Planned = {
    survey,
    project,
    wired,
    connection,
    refusal,
    probeConsent,
    isFirst: wires && isFirstAdoption(survey, wasWired),
    unready: release === undefined ? undefined : await findAuthMethodProblem(declared.hub, options),
    unapplied:
      release !== undefined && connection !== undefined
        ? await unappliedIds(declared.hub, survey, entries, options)
        : [],
    before,
    after,
    // In place, the entries were never compared with what Airflow gets. With --overwrite, Vault's values were ignored.
    compared: survey.inPlace?.keepsLogin === true || (wasWired && options.overwrite === true) ? 0 : compared,
    held: held.filter((one) => !superseded.some((other) => caselessKey(other) === caselessKey(one))),
    options: ofChart,
    packaging,
    copies,
    undefinedIds: missing,
    env,
    hub: declared.hub,
    hubFiles: [project.at(HUB_FILE), project.at(caFileOf(declared.hub)), ...declared.changed.map(({ file }) => file)],
    // Keep the import from writing plenum.yaml and the project files. Adopt writes them with its other edits, so that
    // `--undo` reverts them too.
    opened: { ...opened, hub: { ...opened.hub, declaring: () => ({ ...declared, changed: [] }) } },
  }
  const direct = moves ? neededAsVariables(survey, objects, env) : []
  return { planned, changes: [...changes.filter((one) => !isAccepted(one)), ...direct], failed }
}

/** A chart takes two runs, and a clone of an adopted project lacks values. In place, Airflow gets a new login. */
function isFirstAdoption({ release, valueless, inPlace }: Survey, wasWired: boolean): boolean {
  return (!wasWired || inPlace !== undefined) && release === undefined && valueless.length === 0
}

const isDeclared = ({ hub }: Survey, id: string): boolean =>
  hub.current?.hub.entries.some((one) => one.id === id) === true

function toImport(
  project: Project,
  survey: Survey,
  own: readonly ImportedEntry[],
  wasWired: boolean,
): readonly ImportedEntry[] {
  const isChart = survey.release !== undefined
  // Only a chart's secrets are copied. Any other stays in its file, unless `plenum import` has declared it.
  const wanted = own.filter(({ kind, id }) => kind !== 'secret' || (isChart && !wasWired) || isDeclared(survey, id))
  const distinct = [...new Map(wanted.map((one) => [`${one.kind}:${one.id}`, one])).values()]
  return isChart ? withSharing(project, survey, distinct) : distinct
}

/** Returns the AIRFLOW_CONN_ and AIRFLOW_VAR_ variables that must remain variables, and so get no entry of their own. */
function neededAsVariables(survey: Survey, entries: readonly ImportedEntry[], { held }: EnvPlan): LookupChange[] {
  const read = variablesIn(survey.release === undefined ? readingCode(survey.code) : [])
  const [unseen] = survey.unseen
  return entries.flatMap((entry) =>
    namesOf(entry).flatMap((id): LookupChange | [] => {
      const inCode = read.has(id)
        ? `${read.get(id)} reads ${id}`
        : unseen && `Plenum cannot read ${unseen}, which may need ${id}`
      const text = held.find(({ name }) => name === id)?.why ?? (isDeclared(survey, entry.id) ? undefined : inCode)
      return text === undefined || objectOfName(id) === undefined
        ? []
        : { kind: 'environment', id, change: 'lost', text }
    }),
  )
}

/** Merges the fields of a secret that is both imported and listed under `env_vars`. */
function withSecrets(entries: readonly ImportedEntry[], secrets: readonly ImportedEntry[]): ImportedEntry[] {
  const merged = secrets.map((secret) => {
    const old = entries.find(({ kind, id }) => kind === 'secret' && id === secret.id)?.data.reveal()
    return { ...secret, data: secret.data.map((fields) => ({ ...old, ...fields })) }
  })
  return [...entries.filter(({ kind, id }) => kind !== 'secret' || !secrets.some((one) => one.id === id)), ...merged]
}

/** A delivered variable has the value that it had before. */
export function withDelivered(
  before: readonly Process[],
  after: readonly Process[],
  moves: readonly EnvMove[],
): Process[] {
  const names = new Set(moves.map(({ name }) => name))
  return after.map((one) => {
    const old = [...(before.find(({ name }) => name === one.name)?.environment ?? [])]
    return { ...one, environment: new Map([...one.environment, ...old.filter(([name]) => names.has(name))]) }
  })
}

/** Drafts the edits that connect Airflow to Vault. `known` is the error from an earlier planning attempt, if any. */
async function draftWiring(
  project: Project,
  survey: Survey,
  options: PlanOptions,
  known: NotEditable | undefined,
): Promise<Wired> {
  if (known !== undefined) {
    project.draft.remarks.push({ where: 'wiring', text: `not edited: ${known.message}` })
    return { connection: undefined, refusal: known }
  }
  return outcomeOf(await connect(project, survey, options))
}

type Wired = Pick<Planned, 'connection' | 'refusal'>

const NOT_WIRED: Wired = { connection: undefined, refusal: undefined }

function outcomeOf(result: Connection | NotEditable): Wired {
  return result instanceof Error
    ? { connection: undefined, refusal: result }
    : { connection: result, refusal: undefined }
}
