/** Finds the reasons for which a secret variable stays in its file. */
import { posix } from 'node:path'
import { getsEnvVars } from '../../../airflow/env-vars.ts'
import { isReadAtStart, isReservedName } from '../../../base/text/reserved-variables.ts'
import { fitsFormat } from '../../../core/env-files/env-text.ts'
import { containersOf, isForAirflow } from '../../../hub/env-vars.ts'
import { caselessKey, readingCode } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { isSelected } from '../../../sources/read/candidate.ts'
import { componentOf } from '../../import/index.ts'
import { isStock, SECRET_OPTION, variableParts } from '../model/file-secrets.ts'
import { localSecrets } from '../model/local-secrets.ts'
import type { UnmovedEntry } from '../model/movable.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { hasOfficialEntryPoint, objection } from '../model/observed.ts'
import { filesIn } from '../project/container-files.ts'
import { hasModule } from './env-edits.ts'
import { listedField, storedText } from './model/env-entries.ts'
import { AGAIN, type EnvMove, READ_AT_START, type Reason } from '../model/env-moves.ts'
import { hasWord } from '../model/other-readers.ts'
import type { Origins } from './origins.ts'
import { airflowStartScripts } from './other-uses.ts'

export interface EnvOptions {
  /** Whether adopt itself connects this Airflow to Vault, and can therefore run the trial. */
  readonly isConnected: boolean
  readonly writesEnvFiles?: boolean | undefined
  readonly overwrite?: boolean | undefined
  /** The connections and variables that are not imported. */
  readonly held: readonly UnmovedEntry[]
}

type Check = (move: EnvMove) => Reason | undefined

interface Context extends EnvOptions, Origins {
  readonly project: Project
  readonly survey: Survey
  readonly otherValues: Check
  readonly otherUse: (name: string) => Reason | undefined
}

/** The first check that objects gives the reason. */
export function reasonsToStay(context: Context): Check {
  const inUse: Check = ({ name }) => context.otherUse(name)
  const checks = [excluded(context), ofKind(context), ofSource(context), inUse, ofKeyFile(context), ofDelivery(context)]
  return (move) => checks.reduce<Reason | undefined>((reason, check) => reason ?? check(move), undefined)
}

function excluded({ survey, sourcesOf, held }: Context): Check {
  const filters = { only: [], except: survey.importOptions.except ?? [] }
  return (move) => {
    const { name, keyFile = name } = move
    const object = objectOfName(name)
    if (/^(?:VAULT|BAO)_DEV_/.test(name)) return { why: 'it belongs to a Vault dev server' }
    const isExcluded =
      survey.examination.silenced.some(({ id, code }) => id === name && code.endsWith('-in-repository')) ||
      ![name, keyFile, ...sourcesOf(move)].every((one) => isSelected([one], 'name', filters)) ||
      (object !== undefined && !isSelected([object.id, object.id.toUpperCase()], object.kind, filters))
    if (isExcluded) return { why: 'you excluded it, with --except or a comment' }
    if (object === undefined || !isForAirflow(move)) return undefined
    const entry = held.find((one) => [caselessKey(object), `environment:${name}`].includes(caselessKey(one)))
    if (entry?.reason === 'environment' || entry?.reason === 'spelling') return undefined
    return { why: entry?.text ?? `the ${object.kind} was not imported` }
  }
}

function ofKind({ project, survey }: Context): Check {
  const isLocal = localSecrets(project.containers())
  const committed = survey.secrets.flatMap(({ file, parts }) => (survey.facts.isShared(file) ? parts.reveal() : []))
  const custom = project.airflow().find((one) => componentOf(one) && !hasOfficialEntryPoint(survey.observed, one))
  return ({ name, value, option, keyFile }) => {
    if (option !== undefined) {
      if (!project.hasContainers || !SECRET_OPTION.test(option)) return { why: 'Airflow needs it to start' }
      return custom && { why: `${custom.name} does not start with the official image's entry point` }
    }
    if (isReadAtStart(name)) return READ_AT_START
    if (isReservedName(name) || !/^[A-Za-z_]\w*$/.test(name))
      return { why: 'its name affects how programs start, so Plenum does not set it' }
    if (keyFile !== undefined) return undefined
    const parts = variableParts(name, value.reveal(), survey.secrets)
    if (parts.length === 0) return undefined
    if (isStock(parts) && objectOfName(name) === undefined) return { why: 'it is a stock password' }
    const isShared =
      objectOfName(name) === undefined && isLocal(name, parts) && parts.every((one) => committed.includes(one))
    return isShared ? { why: 'it is a local password that every clone takes from git' } : undefined
  }
}

function ofSource({ project, sourcesOf, inFiles, otherValues }: Context): Check {
  return (move) => {
    const sources = sourcesOf(move)
    const isDefault = sources.every((one) => !inFiles.has(one))
    const fromShell = sources.find(
      (one) => isDefault || (project.env.get(one) ?? inFiles.get(one)) !== inFiles.get(one),
    )
    if (fromShell !== undefined)
      return {
        why: `its value depends on ${fromShell} in the shell`,
        todo: `set ${fromShell} only in ${project.draft.dotenv}, ${AGAIN}`,
      }
    return otherValues(move)
  }
}

/** The file gets a new path, which only the variable has. */
function ofKeyFile({ project, survey }: Context): Check {
  return ({ name, keyFile }) => {
    if (keyFile === undefined) return undefined
    const containers = project.containers()
    const inContainers = containers.map((one) => filesIn(project, one))
    const isRun = (path: string): boolean =>
      !project.hasContainers || /dockerfile/i.test(path) || inContainers.some((has) => has(path))
    const texts = [
      ...readingCode(survey.code).filter(({ path }) => path !== keyFile && isRun(path)),
      ...containers.map((one) => ({ path: `the command of ${one.name}`, text: one.command })),
      ...[...survey.stores.vault, ...survey.stores.database].map(([path, data]) => ({
        path,
        text: JSON.stringify(data.reveal()),
      })),
      ...containers.flatMap(({ environment }) =>
        [...environment].flatMap(([path, value]) =>
          value.reveal() === environment.get(name)?.reveal() ? [] : { path, text: value.reveal() },
        ),
      ),
    ]
    // A line that names the variable too has the path only as a default.
    const isOpening = (line: string): boolean =>
      hasWord(line, posix.basename(keyFile)) && !line.includes(`${name}", `) && !line.includes(`${name}', `)
    // A connection in the database would outlive the temporary file.
    const saver = texts.find(
      ({ text }) => hasWord(text, name) && /\bsession\.(?:add|merge)\(|\bconnections +add\b/.test(text),
    )
    if (saver !== undefined) return { why: `${saver.path} may save its path in a connection` }
    const opener = texts.find(({ text }) => text.split('\n').some(isOpening))
    return opener && { why: `${opener.path} names the file itself`, todo: `take its path from ${name} there, ${AGAIN}` }
  }
}

function ofDelivery(context: Context): Check {
  const { project, survey, writesEnvFiles, overwrite } = context
  const [services, general] = [project.airflow(), whyNoDelivery(context)]
  return (move) => {
    const { option, keyFile, value } = move
    const [service] = containersOf(move)
    if (
      service !== undefined &&
      (!writesEnvFiles || (option ?? keyFile) !== undefined || !fitsFormat(value, 'compose'))
    )
      return { why: `the service ${service} gets it, and Plenum cannot deliver it there` }
    const listed = listedField(survey.early.hub, move)
    if (listed === undefined)
      return (isForAirflow(move) ? objection(survey.observed, move, services) : undefined) ?? general
    const stored = storedText(survey.stores.vault, listed)?.reveal()
    if (stored !== undefined && stored !== value.reveal() && (overwrite !== true || listed.kind !== 'secret'))
      return { why: 'Vault has another value for it', todo: 'delete it from the file, or pass --overwrite' }
    return option !== undefined || !isForAirflow(move) || services.every(hasModule) ? undefined : general
  }
}

/** Returns why Plenum cannot deliver any variable that plenum.yaml does not list yet. */
function whyNoDelivery({ project, survey, isConnected }: Context): Reason | undefined {
  const { kind } = project.deployment
  if (kind === 'cfg' || !isConnected)
    return {
      why: 'adopt cannot change how this Airflow is started',
      todo: 'list it under env_vars yourself (docs/guides/environment-variables.md)',
    }
  if (kind === 'elsewhere') return undefined
  if (!getsEnvVars(survey.early.hub.airflow.version))
    return { why: 'Airflow before 2.6.2 cannot get variables from Vault', todo: `upgrade Airflow, ${AGAIN}` }
  const script = replacerOfPythonPath(project, survey)
  if (script !== undefined)
    return { why: `${script} replaces PYTHONPATH`, todo: `append to $PYTHONPATH there, ${AGAIN}`, couldMove: true }
  const { unasked } = survey.observed
  const why = `Airflow could not be asked whether it would get the value (${unasked?.why})`
  return unasked && { why, todo: unasked.todo, couldMove: true }
}

export function replacerOfPythonPath(project: Project, survey: Survey): string | undefined {
  return airflowStartScripts(project, survey).find(({ text }) => /\bPYTHONPATH=(?!\S*\$\{?PYTHONPATH)/.test(text))?.path
}
