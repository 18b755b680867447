/** Gives Airflow or a service a variable whose value is a secret. The value goes only into untracked env files. */
import { mayBeTracked } from '../../../core/entries/env-files.ts'
import { NotEditable } from '../../../hub/index.ts'
import { setEnvironment } from '../model/compose.ts'
import { formatOf, setSetting, settingsIn, settingsInText } from '../model/settings.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import { NO_STORES, processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import { decodeText } from '../../../base/text/index.ts'
import { TO_AIRFLOW } from '../../../hub/env-vars.ts'
import type { EnvVar } from '../../../hub/hub.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { type Recipient, recipientsOf } from '../model/env-moves.ts'
import { findRecipients } from '../env/recipients.ts'

const isPrivate = (project: Project, path: string): boolean => !mayBeTracked(project.at(path), project.env.all())

/** @throws {NotEditable} unless every process that runs DAGs gets the value. */
export function passVariable(project: Project, name: string, value: string): void {
  const { draft, deployment, settings } = project
  const lacking = () =>
    processesOf(project, NO_STORES).filter(({ environment }) => environment.get(name)?.reveal() !== value)
  const arrives = (): boolean => !lacking().some(({ runsDags }) => runsDags)
  for (const path of settings.filter((one) => formatOf(one) === 'env'))
    if (settingsIn(draft, path).some(([key]) => key === name) && isPrivate(project, path))
      setSetting(draft, path, name, value)
  if (arrives()) return
  const [shared] = project.airflow().flatMap(({ envFiles }) => envFiles.map((file) => project.pathOf(file)))
  const isForAirflow = project
    .containers()
    .every((one) => one.isAirflow || !one.envFiles.includes(project.at(shared ?? '')))
  if (
    shared !== undefined &&
    shared !== draft.dotenv &&
    formatOf(shared) === 'env' &&
    isPrivate(project, shared) &&
    isForAirflow
  )
    setSetting(draft, shared, name, value)
  if (arrives()) return
  // Compose would then need `.env`, which `--env-file` replaces.
  if (draft.read(draft.dotenv) === '' && settings.some((one) => formatOf(one) === 'env' && one !== draft.dotenv))
    throw new NotEditable(`the project has no ${draft.dotenv}`)
  if (!isPrivate(project, draft.dotenv)) throw new NotEditable(`git tracks ${draft.dotenv}`)
  draft.setVariable(name, value)
  for (const path of deployment.kind === 'compose' ? [...deployment.files, ...(deployment.included ?? [])] : []) {
    const yaml = new SharedYaml(draft.read(path))
    for (const { name: service } of lacking())
      if (yaml.at(['services', service]) !== undefined) setEnvironment(yaml, service, name, `\${${name}:?}`)
    draft.write(path, yaml.text)
  }
  if (!arrives()) throw new NotEditable(`Airflow does not get ${name} from an env file`)
}

interface Change {
  readonly was: string
  readonly is: string
}

/** Updates the line of `.env` that a compose line takes the old value from. */
export function replaceSource(project: Project, name: string, { was, is }: Change): void {
  const { draft } = project
  const taken = project.containers().flatMap(({ takes }) => takes.get(name) ?? [])
  const [source, rival] = new Set(taken.filter((one) => draft.variable(one) === was))
  // A line that is still there has other users.
  const kept = settingsInText(draft.dotenv, decodeText(project.originalFile(draft.dotenv))).map(([key]) => key)
  if (source !== undefined && rival === undefined && !kept.includes(source) && isPrivate(project, draft.dotenv))
    setSetting(draft, draft.dotenv, source, is)
}

/**
 * Gives a variable from `env_vars` its current value, wherever the restored files have another one under its name.
 * Returns whether anything changed. @throws {NotEditable}
 */
export function passListed(
  project: Project,
  code: readonly CodeFile[],
  variable: EnvVar,
  { was, is }: Change,
): boolean {
  const { draft } = project
  const { name } = variable
  const before = draft.snapshot()
  if (variable.isFile) {
    const path = draft.changed().find((one) => one === project.moveRecord().get(name) || draft.read(one) === was)
    if (is === (path === undefined ? was : draft.read(path))) return false
    if (path === undefined || !isPrivate(project, path))
      throw new NotEditable(`no untracked file has the key of ${name}`)
    draft.write(path, is)
    return true
  }
  const recipients = () => findRecipients(project, code).filter(({ to = '' }) => recipientsOf(variable).includes(to))
  const isStale = ({ environment }: Recipient): boolean => (environment.get(name)?.reveal() ?? was) !== is
  const stale = recipients().filter(isStale)
  for (const { environment } of stale) replaceSource(project, name, { was: environment.get(name)?.reveal() ?? was, is })
  for (const path of variable.to?.length === 0 ? [draft.dotenv] : stale.flatMap(({ files }) => files)) {
    const old = formatOf(path) === 'env' ? new Map(settingsIn(draft, path)).get(name) : undefined
    if (old !== undefined && old !== is && isPrivate(project, path)) setSetting(draft, path, name, is)
  }
  const after = stale.length === 0 ? [] : recipients()
  // An Airflow service that never had the variable does not need it now.
  const left = after.filter(
    (one) =>
      isStale(one) && (one.environment.has(name) || !after.some((it) => it.to === one.to && it.environment.has(name))),
  )
  if (left.some(({ to }) => to !== TO_AIRFLOW))
    throw new NotEditable(`a service does not get ${name} from an untracked env file`)
  if (left.length > 0) passVariable(project, name, is)
  return draft.changed().some((path) => draft.read(path) !== before.get(path))
}
