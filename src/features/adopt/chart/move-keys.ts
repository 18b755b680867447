/**
 * Moves the secrets that a chart's values and Secrets pass to Airflow as environment variables. The first step copies
 * them to Vault and lists them under `env_vars`.
 *
 * Invariant: only `--remove-old` takes a key out of the values, and only if the pods get that name from Vault already.
 */
import type { Json, Sensitive } from '../../../base/sensitive/index.ts'
import { isReadAtStart, isReservedName } from '../../../base/text/reserved-variables.ts'
import { deliversVariable } from '../../../core/kubernetes/generated-values.ts'
import { envVarsOf, reachesAllTeams, TO_AIRFLOW, isForAirflow } from '../../../hub/env-vars.ts'
import { edited } from '../../../sources/clean-up/dotenv-edit.ts'
import { editValues } from '../../../sources/clean-up/values-edit.ts'
import { isSelected } from '../../../sources/read/candidate.ts'
import { decodeText, readHelm } from '../../../sources/read/index.ts'
import { listedField, type PlacedMove, placeMoves, storedText } from '../env/model/env-entries.ts'
import { type EnvPlan, projectChooser } from '../env/move-env.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { otherKeyUser } from '../model/chart/key-users.ts'
import { AGAIN, type EnvMove, READ_AT_START, type HeldValue, planEnvMoves, type Reason } from '../model/env-moves.ts'
import { isStock, variableParts } from '../model/file-secrets.ts'
import type { Project } from '../project/project.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'
import type { PackageChoice } from './choose-package.ts'
import { refusedReader } from '../../../core/kubernetes/chart-sharing.ts'
import { teamsWithWorkers } from '../../../core/kubernetes/hub-pods.ts'
import { caseInsensitiveEntries, type Named } from '../../../hub/spellings.ts'
import { caselessKey, readingCode } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import type { Part } from '../../../sources/read/found.ts'
import { textOf } from '../model/compose.ts'
import { hasWord } from '../model/other-readers.ts'
import type { SecretVariable } from '../survey/secret-variables.ts'
import { codeOf } from './connect-chart.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { envVarsNamed } from '../../../hub/pages.ts'

interface KeyOptions extends Pick<SurveyOptions, 'except' | 'removeOld'> {
  readonly overwrite?: boolean | undefined
  readonly packaging: PackageChoice
  /** The keys that an earlier plan could not remove. */
  readonly refused: ReadonlyMap<string, Reason>
}

export function planKeys(project: Project, survey: Survey, options: KeyOptions): EnvPlan {
  const { hub } = survey.early
  const { holding } = survey.teams.rules
  const listed = envVarsOf(hub, { kind: 'airflow' })
  const keys = keysIn(project, survey)
  const written = new Map(
    [...keys].flatMap(([name, { value }]) => (objectOfName(name) ? [] : [[name, value] as const])),
  )
  // The pods' value counts, because the values may have a placeholder that `--set` overrides.
  const deployed = listed.flatMap(({ name }) =>
    inPods(survey, name)
      .slice(0, 1)
      .map((one) => [name, one] as const),
  )
  const environment = new Map([...written, ...deployed])
  // Such a variable has the path of the secret, which is in a volume.
  for (const { name } of listed.filter(({ isFile }) => isFile)) environment.delete(name)
  const whyNeeded = otherNeeds(project, survey, keys, options)
  const whyNotCopied = copyObstacles(survey, options)
  const { moves, held } = planEnvMoves({
    recipients: [{ name: 'the release', to: TO_AIRFLOW, environment, files: [], keyFiles: new Map() }],
    secrets: survey.secrets,
    leaving: new Set(),
    listed: new Set(listed.map(({ name }) => name)),
    needed: [],
    // Pods get a listed name only from Vault, so Vault needs its value even if the key stays.
    reasonToStay: (move) => whyNotCopied(move) ?? (listedField(hub, move) ? undefined : whyNeeded(move.name)),
  })
  const { placed, entries } = placeMoves(moves, {
    hub,
    vault: survey.stores.vault,
    entries: [],
    projectOf: projectChooser(survey),
    holding,
    areLinked: () => false,
  })
  const needed = placed.flatMap(({ name, value }): HeldValue | [] => {
    const isOther = written.has(name) && written.get(name)?.reveal() !== value.reveal()
    const reason = isOther ? OTHER_IN_PODS : whyNeeded(name)
    return reason === undefined ? [] : { name, value: written.get(name) ?? value, ...reason }
  })
  const served = [
    ...placed.flatMap(({ name, at }) =>
      written.has(name) && isDelivered(project, survey, name) && !needed.some((one) => one.name === name)
        ? { name, at }
        : [],
    ),
    ...replacedByEntries(survey).filter(({ name }) => whyNeeded(name) === undefined),
  ]
  const leaving = options.removeOld === true ? served : []
  return {
    moves: placed,
    entries,
    held: [...held, ...needed],
    record: new Map(),
    sources: [],
    leaving: leaving.map(({ name }) => name),
    remove: () => removeKeys(project, survey, leaving),
  }
}

type Served = Pick<PlacedMove, 'name'> & { readonly at: Named }

/** Returns the Secrets' connections and variables for which Vault answers every spelling, and that no code names. */
function replacedByEntries({ live, early, stores, code }: Survey): Served[] {
  if (live === undefined || stores.podsHaveBackend !== true) return []
  const [marked, reading] = [caseInsensitiveEntries(early.hub), readingCode(code)]
  return live.fromSecrets.flatMap(({ name }) => {
    const object = objectOfName(name)
    const at = object && marked.find((one) => caselessKey(one) === caselessKey(object))
    const isNamed = reading.some(({ text }) => hasWord(text, name))
    return at !== undefined && stores.vault.has(`${at.kind}:${at.id}`) && !isNamed ? { name, at } : []
  })
}

/** Whether the pods got the name before this run. */
export function isDelivered(project: Project, { early }: Survey, name: string): boolean {
  const { chartValues: file } = early.target
  const isListed = envVarsNamed(early.hub, name).some(isForAirflow)
  return file !== undefined && isListed && deliversVariable(decodeText(project.originalFile(file)), name)
}

interface Key {
  readonly value: Sensitive<string>
  /** The items that define it in the values. Undefined if adopt cannot remove them. */
  readonly parts: readonly Part[] | undefined
  /** Set if only the cluster has the value. */
  readonly inSecret?: SecretVariable
}

function keysIn(project: Project, { live }: Survey): Map<string, Key> {
  const files = project.deployment.files.map((path) => project.draftedFile(path))
  const { found, references } = readHelm(files, project.valuesLayers())
  const keys = new Map<string, Key>()
  for (const one of live?.fromSecrets ?? [])
    keys.set(one.name, { value: one.value, parts: references?.get(one.name) ?? [], inSecret: one })
  for (const { kind, id, data, origin } of found) {
    const parts = origin.place.kind === 'lines' ? (origin.place.parts ?? []) : undefined
    if (kind === 'name') keys.set(id, { value: data.map(({ value }) => textOf(value)), parts })
  }
  return keys
}

function inPods({ live }: Survey, name: string): Sensitive<string>[] {
  return [...(live?.variables.values() ?? [])].flatMap((one) => one.get(name) ?? [])
}

const ofAllTeams = (): Reason => ({
  why: 'every team gets it',
  todo: `give it to one with ${plenum('add env TEAM/NAME')}, ${AGAIN}`,
})

const OTHER_IN_PODS: Reason = { why: 'the running pods have another value for it' }

function copyObstacles(survey: Survey, options: KeyOptions): (move: EnvMove) => Reason | undefined {
  const { hub } = survey.early
  const { packaging, overwrite, removeOld } = options
  return (move) => {
    const { name, value } = move
    if (packaging.reason !== undefined) return packaging.reason
    if (value.reveal().includes('$(')) return { why: 'Kubernetes builds it from other variables' }
    if (isReadAtStart(name)) return READ_AT_START
    const listed = listedField(hub, move)
    if (listed !== undefined) {
      const stored = storedText(survey.stores.vault, listed)?.reveal()
      const isSame = (stored ?? value.reveal()) === value.reveal() || (overwrite === true && listed.kind === 'secret')
      const todo = removeOld === true ? 'delete it from the values, or pass --overwrite' : undefined
      return isSame ? undefined : { why: 'Vault has another value for it', todo }
    }
    if (isReservedName(name) || !/^[A-Za-z]\w*$/.test(name))
      return { why: 'its name affects how programs start, so Plenum does not set it' }
    if (isStock(variableParts(name, value.reveal(), survey.secrets))) return { why: 'it is a stock password' }
    if (hub.teams !== undefined) return ofAllTeams()
    return inPods(survey, name).some((one) => one.reveal() !== value.reveal()) ? OTHER_IN_PODS : undefined
  }
}

/** Returns a function that says why a key must stay in the values, even if Airflow gets it from Vault. */
function otherNeeds(
  project: Project,
  survey: Survey,
  keys: ReadonlyMap<string, Key>,
  options: KeyOptions,
): (name: string) => Reason | undefined {
  const { files, chart } = project.deployment
  const values = chartValues(project.draft, project.deployment)
  const code = survey.code.filter(({ path }) => !files.includes(path))
  const shared = chart?.shared.map((path) => project.at(path)) ?? []
  const filters = { only: [], except: options.except ?? [] }
  return (name) => {
    const key = keys.get(name)
    if (key === undefined) return undefined
    const { parts, inSecret } = key
    const isAccepted = survey.examination.silenced.some(
      ({ id, code: one }) => id === name && one.endsWith('-in-repository'),
    )
    if (isAccepted || !isSelected([name], 'name', filters))
      return { why: 'you excluded it, with --except or a comment' }
    if (parts === undefined) return { why: 'the values define it in a way that adopt cannot remove' }
    if (parts.some(({ file }) => shared.includes(file))) return { why: 'other releases use its file' }
    if (inSecret?.otherUser !== undefined) return { why: `${inSecret.otherUser} uses the same key of the Secret` }
    const held = inSecret === undefined ? parts : [{ holder: inSecret.secret, name: inSecret.key }]
    const why = otherKeyUser(name, held, values, code) ?? outsideItsTeam(name, survey, values)
    return why === undefined ? options.refused.get(name) : { why }
  }
}

function outsideItsTeam(name: string, survey: Survey, values: Json): string | undefined {
  const { hub } = survey.early
  const entry = envVarsOf(hub, { kind: 'airflow' }).find((one) => one.name === name)?.entry
  if (hub.teams === undefined || entry === undefined || reachesAllTeams(hub, entry)) return undefined
  const code = codeOf(survey, values, teamsWithWorkers(survey.early))
  const reader = refusedReader({ kind: 'environment', id: name, project: entry.project }, code)
  return reader && `${reader.why} needs it, but only team ${entry.project} gets it from Vault`
}

/** Returns the keys that cannot be removed, in which case the caller plans again. */
function removeKeys(project: Project, survey: Survey, moves: readonly Served[]): Map<string, Reason> {
  if (moves.length === 0) return new Map()
  const { entries, vault } = survey.early.hub
  const keys = keysIn(project, survey)
  const targets = moves.flatMap(({ name, at }) => {
    const parts = keys.get(name)?.parts ?? []
    const path = `${vault.mount}/${entries.find(({ kind, id }) => kind === at.kind && id === at.id)?.path}`
    return parts[0] === undefined ? [] : { name, path, file: parts[0].file, parts }
  })
  const files = project.deployment.files.map((path) => project.draftedFile(path))
  const results = [...editValues(files, targets, 'remove')]
  const kept = results.flatMap(([, result]) => result.kept)
  if (kept.length > 0) return new Map(kept.map(({ name, text }) => [name, { why: text }]))
  for (const [file, { edits }] of results) {
    project.draft.write(file.shown, edited(decodeText(file), edits))
    for (const { name, path } of targets.filter((one) => one.file === file.path))
      project.noteMove(file.shown, name, path)
  }
  return new Map()
}
