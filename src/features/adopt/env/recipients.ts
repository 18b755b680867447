/** Lists who gets which variables today: Airflow's processes, and every other container of the compose project. */
import { dirname } from 'node:path'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { componentOfCommand, componentOfName } from '../../../core/workloads/components.ts'
import { TO_AIRFLOW } from '../../../hub/env-vars.ts'
import { parseDotenv } from '../../../hub/index.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { type Container, decodeText, readContainers } from '../../../sources/read/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { isKeyFile, optionOf, SECRET_OPTION } from '../model/file-secrets.ts'
import { formatOf } from '../model/settings.ts'
import { NO_STORES, processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { filesIn, loadedEnvFiles, onHost, startScripts } from '../project/container-files.ts'
import { composeFilesOf } from './env-edits.ts'
import type { Recipient } from '../model/env-moves.ts'

/** Airflow's processes come first. */
export function findRecipients(project: Project, all: readonly CodeFile[]): Recipient[] {
  const code = readingCode(all)
  const keyFiles = all.filter(({ path, text }) => isKeyFile(path, text))
  const pointedTo = (environment: Recipient['environment'], hostPaths: (path: string) => string[]) =>
    new Map(
      [...environment].flatMap(([name, value]) => {
        const file = keyFiles.find(({ path }) => hostPaths(value.reveal()).includes(project.at(path)))
        return file === undefined ? [] : [[name, file] as const]
      }),
    )
  if (!project.hasContainers)
    return processesOf(project, NO_STORES).map(({ name, environment }) => ({
      name,
      to: TO_AIRFLOW,
      environment,
      files: project.settings.filter((path) => formatOf(path) === 'env'),
      keyFiles: pointedTo(environment, (path) => [project.at(path)]),
    }))
  const airflow = project.airflow()
  const loadedBy = loadedEnvFiles(project, code)
  const recipientOf = (container: Container, to: string): Recipient => {
    const loaded = loadedBy(container)
    // Airflow has read its settings by the time that code loads a file.
    const inFiles = loaded.flatMap((path) => valuesIn(project, path)).filter(([name]) => optionOf(name) === undefined)
    const environment = new Map([...inFiles, ...container.environment])
    // A service such as airflow-init may share a key's path without its mount.
    const mounting = to === TO_AIRFLOW ? airflow : [container]
    const files = [...loaded, ...container.envFiles.map((file) => project.pathOf(file))]
    return {
      name: container.name,
      to,
      environment,
      files,
      keyFiles: pointedTo(environment, (path) => mounting.flatMap((one) => onHost(one, path))),
    }
  }
  const others = project
    .containers()
    .filter((one) => !airflow.some(({ name }) => name === one.name) || runsOtherProgram(one, code))
  return [...airflow.map((one) => recipientOf(one, TO_AIRFLOW)), ...others.map((one) => recipientOf(one, one.name))]
}

function valuesIn(project: Project, path: string): [string, Sensitive<string>][] {
  const { values } = parseDotenv(decodeText(project.draftedFile(path)), project.env)
  return [...values].map(([name, { value }]) => [name, value])
}

/** A service may have Airflow's image and settings, but start a program that never loads Plenum's module. */
function runsOtherProgram(container: Container, code: readonly CodeFile[]): boolean {
  const { name, command, hasEntrypoint } = container
  // The official entry point takes any other command for one of Airflow's.
  if (!hasEntrypoint && !/^(?:bash|python)\b/.test(command)) return false
  if (componentOfName(name) ?? componentOfCommand(`airflow ${command.split(' ').at(-1)}`)) return false
  return !startScripts(container, code).some(({ text }) =>
    /(?:^|[\s"';&(]|bin\/)airflow(?:\s|$)|\/entrypoint\s/.test(text),
  )
}

/** Adds the keys in a committed airflow.cfg to the variables of the services that have that file. */
export function withConfigKeys(project: Project, { facts }: Survey, recipients: readonly Recipient[]): Recipient[] {
  const services = project.airflow()
  return recipients.map((one) => {
    const service = services.find(({ name }) => one.to === TO_AIRFLOW && name === one.name)
    if (service === undefined) return one
    const has = filesIn(project, service)
    const configs = project.settings.filter((path) => formatOf(path) === 'cfg' && has(path) && facts.isShared(path))
    const keys = facts.settings
      .filter(({ name, at }) => configs.includes(at.file) && SECRET_OPTION.test(optionOf(name) ?? ''))
      .filter(({ name }) => !['_CMD', '_SECRET'].some((suffix) => one.environment.has(name + suffix)))
      .map(({ name, value }) => [name, sensitive(value)] as const)
    return { ...one, files: [...one.files, ...configs], environment: new Map([...keys, ...one.environment]) }
  })
}

/** Returns the services that only other compose files have. They may share an env file, and adopt does not edit them. */
export function foreignServices(project: Project, { facts }: Survey): (Container & { readonly file: string })[] {
  const [own, names] = [composeFilesOf(project), project.containers().map(({ name }) => name)]
  const files = diskFilesWith(new Map())
  return [...new Set(facts.services.map(({ at }) => at.file))].flatMap((file) => {
    const text = own.includes(file) ? undefined : files.read(project.at(file))
    return readContainers(text ? [text] : [], { env: project.env, files, calledIn: dirname(project.at(file)) })
      .filter(({ name, isAirflow }) => !isAirflow && !names.includes(name))
      .map((one) => ({ ...one, file }))
  })
}
