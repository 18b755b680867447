/** Gives Airflow or a service a variable whose value is a secret. The value goes only into untracked env files. */
import { mayBeTracked } from '../../../core/entries/env-files.ts'
import { NotEditable } from '../../../hub/index.ts'
import { setEnvironment } from '../model/compose.ts'
import { formatOf, setSetting, settingsIn } from '../model/settings.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import { NO_STORES, processesOf } from '../processes.ts'
import type { Project } from '../project.ts'

/** @throws {NotEditable} unless every process that runs DAGs gets the value. */
export function passVariable(project: Project, name: string, value: string): void {
  const { draft, deployment, settings } = project
  const isPrivate = (path: string): boolean => !mayBeTracked(project.at(path), project.env.all())
  const lacking = () =>
    processesOf(project, NO_STORES).filter(({ environment }) => environment.get(name)?.reveal() !== value)
  const arrives = (): boolean => !lacking().some(({ runsDags }) => runsDags)
  for (const path of settings.filter((one) => formatOf(one) === 'env'))
    if (settingsIn(draft, path).some(([key]) => key === name) && isPrivate(path)) setSetting(draft, path, name, value)
  if (arrives()) return
  const [shared] = project.airflow().flatMap(({ envFiles }) => envFiles.map((file) => project.pathOf(file)))
  const isForAirflow = project
    .containers()
    .every((one) => one.isAirflow || !one.envFiles.includes(project.at(shared ?? '')))
  if (
    shared !== undefined &&
    shared !== draft.dotenv &&
    formatOf(shared) === 'env' &&
    isPrivate(shared) &&
    isForAirflow
  )
    setSetting(draft, shared, name, value)
  if (arrives()) return
  // Compose would then need `.env`, which `--env-file` replaces.
  if (draft.read(draft.dotenv) === '' && settings.some((one) => formatOf(one) === 'env' && one !== draft.dotenv))
    throw new NotEditable(`the project has no ${draft.dotenv}`)
  if (!isPrivate(draft.dotenv)) throw new NotEditable(`git tracks ${draft.dotenv}`)
  draft.setVariable(name, value)
  for (const path of deployment.kind === 'compose' ? [...deployment.files, ...(deployment.included ?? [])] : []) {
    const yaml = new SharedYaml(draft.read(path))
    for (const { name: service } of lacking())
      if (yaml.at(['services', service]) !== undefined) setEnvironment(yaml, service, name, `\${${name}:?}`)
    draft.write(path, yaml.text)
  }
  if (!arrives()) throw new NotEditable(`Airflow does not get ${name} from an env file`)
}

/** Replaces the value in the env file that it comes from. @throws {NotEditable} unless the service then gets it. */
export function passToService(project: Project, service: string, name: string, value: string): void {
  const { draft } = project
  const container = () => project.containers().find((one) => one.name === service)
  const { envFiles = [], takes, environment } = container() ?? {}
  const [old, names] = [environment?.get(name)?.reveal(), [name, ...(takes?.get(name) ?? [])]]
  for (const file of [...envFiles, project.at(draft.dotenv)].filter((one) => !mayBeTracked(one, project.env.all())))
    for (const [key, text] of settingsIn(draft, project.pathOf(file)))
      if (names.includes(key) && text === old) setSetting(draft, project.pathOf(file), key, value)
  if (container()?.environment.get(name)?.reveal() !== value)
    throw new NotEditable(`the service ${service} does not get ${name} from an untracked env file`)
}
