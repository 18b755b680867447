/** Finds the reasons for which a secret in Airflow's environment stays in its file. */
import { posix } from 'node:path'
import { getsEnvVars } from '../../../airflow/env-vars.ts'
import { caselessKey, readingCode } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { isSelected } from '../../../sources/read/candidate.ts'
import { replacerOfPythonPath } from './env-limits.ts'
import { listedField, storedText } from './model/env-entries.ts'
import { type EnvMove, KEEP, type Reason } from './model/env-moves.ts'
import type { UnmovedEntry } from '../model/movable.ts'
import { objection } from '../trial/model/observed.ts'
import type { Project } from '../project.ts'
import { hasOtherEnvFile } from '../fix/safe-edits.ts'
import type { Survey } from '../survey.ts'
import { isForAirflow } from '../../../hub/env-vars.ts'

export interface EnvOptions {
  /** Whether adopt itself connects this Airflow to Vault, and can therefore run the trial. */
  readonly isConnected: boolean
  readonly writesEnvFiles?: boolean | undefined
  readonly overwrite?: boolean | undefined
}

const AGAIN = 'then run adopt again'
const BY_HAND = 'list it under env_vars yourself (docs/guides/environment-variables.md)'

/** Returns why Plenum cannot give this Airflow any variable that plenum.yaml does not list yet. */
export function whyNoDelivery(project: Project, survey: Survey, { isConnected }: EnvOptions): Reason | undefined {
  const { kind } = project.deployment
  if (kind === 'helm') return { why: 'Plenum sets no environment variables in pods', todo: 'use a Kubernetes Secret' }
  if (kind === 'cfg' || !isConnected) return { why: 'adopt cannot change how this Airflow is started', todo: BY_HAND }
  if (kind === 'elsewhere') return undefined
  if (!getsEnvVars(survey.early.hub.airflow.version))
    return { why: 'Airflow before 2.6.2 cannot get variables from Vault', todo: `upgrade Airflow, ${AGAIN}` }
  const script = replacerOfPythonPath(project, readingCode(survey.code))
  if (script !== undefined)
    return { why: `${script.path} replaces PYTHONPATH`, todo: `append to $PYTHONPATH there, ${AGAIN}`, couldMove: true }
  const { unasked } = survey.observed
  const why = `Airflow could not be asked whether it would get the value (${unasked?.why})`
  return unasked && { why, todo: unasked.todo, couldMove: true }
}

export interface Origins {
  /** The connections and variables that are not imported. */
  readonly held: readonly UnmovedEntry[]
  /** Returns the variables that a variable is built from. */
  readonly sourcesOf: (name: string) => readonly string[]
  /** The variables of Airflow's env files. */
  readonly inFiles: ReadonlyMap<string, string>
}

/** Returns a function that finds the reasons in the variable itself: where its value comes from, and who wants it. */
export function ownReasons(
  project: Project,
  survey: Survey,
  { held, sourcesOf, inFiles }: Origins,
  { overwrite }: EnvOptions,
): (move: EnvMove) => Reason | undefined {
  const { early, stores, importOptions, examination } = survey
  const services = project.airflow()
  const code = readingCode(survey.code)
  const starter = code.find(({ text }) => hasOtherEnvFile(text))
  // In a chart, `name:*` is adopt's own exclusion.
  const except = (importOptions.except ?? []).filter((one) => survey.release === undefined || one !== 'name:*')
  const filters = { only: [], except }
  return (move) => {
    const { name, option, keyFile, value } = move
    const object = objectOfName(name)
    const sources = sourcesOf(name)
    const isSilenced = examination.silenced.some(({ id, code: rule }) => id === name && rule.endsWith('-in-repository'))
    const isExcluded =
      ![name, ...sources].every((one) => isSelected([one], 'name', filters)) ||
      (object !== undefined && !isSelected([object.id, object.id.toUpperCase()], object.kind, filters))
    if (isExcluded || isSilenced) return { why: 'you excluded it, with --except or a comment', todo: KEEP }
    const entry = object && held.find((one) => [caselessKey(object), `environment:${name}`].includes(caselessKey(one)))
    if (object !== undefined && entry?.reason !== 'environment' && entry?.reason !== 'spelling')
      return { why: entry?.text ?? `the ${object.kind} was not imported`, todo: KEEP }
    if (option !== undefined && !project.hasContainers)
      return { why: 'Airflow needs it to start', todo: 'map it under airflow.options in plenum.yaml' }
    const fromShell = sources.find(
      (one) => !inFiles.has(one) || (project.env.get(one) ?? inFiles.get(one)) !== inFiles.get(one),
    )
    if (fromShell !== undefined)
      return {
        why: `its value depends on ${fromShell} in the shell that starts ${isForAirflow(move) ? 'Airflow' : 'the containers'}`,
        todo: `set ${fromShell} only in ${project.draft.dotenv}, ${AGAIN}`,
      }
    if (starter !== undefined && sources.length > 0)
      return { why: `${starter.path} starts Airflow with another env file`, todo: KEEP }
    const opener = keyFile && code.find(({ path, text }) => path !== keyFile && text.includes(posix.basename(keyFile)))
    if (opener)
      return {
        why: `${opener.path} names the file itself`,
        todo: `take its path from ${name} there, ${AGAIN}`,
        couldMove: true,
      }
    const listed = listedField(early.hub, move)
    const stored = listed && storedText(stores.vault, listed)?.reveal()
    if (stored !== undefined && stored !== value.reveal() && (overwrite !== true || listed?.kind !== 'secret'))
      return { why: 'Vault has another value for it', todo: 'delete it from the file, or pass --overwrite' }
    return listed === undefined && isForAirflow(move) ? objection(survey.observed, move, services) : undefined
  }
}
