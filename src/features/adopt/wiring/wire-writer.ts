/**
 * Lets Airflow's API server write the connections that users save: its service extends a file that each machine
 * generates. A mount in the compose file would need a copy of the volumes that the service shares with the others.
 *
 * Invariant: no service that may run DAG code gets that file, neither through a YAML anchor nor through `extends`.
 */
import { dirname, join, posix, relative } from 'node:path'
import { composeFolder } from '../../../core/runtime/served.ts'
import { API_SERVER_BASE } from '../../../core/runtime/service/names.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { componentOfCommand, componentOfName } from '../../../core/workloads/components.ts'
import type { Component } from '../../../core/workloads/workload.ts'
import { NotEditable } from '../../../hub/index.ts'
import { obstacleToWriting } from '../../../hub/rules/airflow-writes.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import { type Container, decodeLossy, isGeneratedComposeFile } from '../../../sources/read/index.ts'
import { composeFilesOf } from '../env/env-edits.ts'
import { withEnvironment } from '../model/environments.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const extendsOf = (service: string, ...keys: string[]): string[] => ['services', service, 'extends', ...keys]

const unchanged = (text: string): string => text

const hasBase = (yaml: SharedYaml, service: string): boolean =>
  yaml.at(extendsOf(service, 'service')) === API_SERVER_BASE.service &&
  isGeneratedComposeFile(yaml.at(extendsOf(service, 'file')))

/** Returns the edit of plenum.yaml. Only the Vault service is turned on, and only if the user has not decided. */
export function wireWriter(project: Project, survey: Survey, open: OpenHub): (text: string) => string {
  const { hub, target, environment } = open
  const { draft } = project
  const services = project.airflow().map((one) => ({ name: one.name, runs: startedBy(one, survey) }))
  const servers = services.filter(
    ({ name, runs }) => runs === 'all' || (runs ?? componentOfName(name)) === 'api-server',
  )
  if (servers.length === 0 || hub.airflow.compose !== true) return unchanged
  const obstacle = obstacleToWriting(hub, target)
  if (obstacle !== undefined) {
    draft.remarks.push({
      where: 'Airflow',
      text: `cannot write the connections that you save in its UI to Vault ${obstacle}`,
    })
    return unchanged
  }
  const refusal = draft.refusalOf('Airflow', () => {
    const unfit = servers.find(({ runs }) => runs !== 'api-server')
    if (unfit !== undefined) throw new NotEditable(`the service ${unfit.name} may also run tasks`)
    for (const { name } of servers) addBase(project, name)
    const heir = heirOf(
      project,
      servers.map(({ name }) => name),
    )
    if (heir !== undefined) throw new NotEditable(`the service ${heir} would inherit the API server's login`)
  })
  const declaring = (value: 'all' | undefined) => (text: string) =>
    withEnvironment(text, [environment, 'airflow_writes'], value)
  if (refusal !== undefined) {
    const text = `does not write the connections that you save in its UI to Vault, because ${refusal.message}. ${plenum('import airflow-db --compose .')} copies them`
    draft.remarks.splice(-1, 1, { where: 'Airflow', text })
    removeBase(project)
    return target.airflowWrites === true ? declaring(undefined) : unchanged
  }
  if (target.kind === 'remote' || target.airflowWrites !== undefined) return unchanged
  draft.remarks.push({ where: 'Airflow', text: `writes the connections that you save in its UI to ${environment}` })
  return declaring('all')
}

/** Reads the service's command, or else the image's, and the project's scripts that either one names. */
function startedBy({ command, dockerfile }: Container, { code }: Survey): Component | undefined {
  const own = command.trim()
  const pattern = own === '' ? /^\s*(?:ENTRYPOINT|CMD)\s.*/gim : /^\s*ENTRYPOINT\s.*/gim
  const image = dockerfile === undefined ? [] : (decodeLossy(dockerfile).match(pattern) ?? [])
  const start = [...image, own].join(' ').replaceAll(/["',[\]\s]+/g, ' ')
  const scripts = readingCode(code).filter(({ path }) => start.includes(posix.basename(path)))
  // An entry point passes its arguments to `airflow`.
  const passed = [own, start.trim().split(' ').at(-1)].map((words) => `airflow ${words}`)
  return componentOfCommand([start, ...passed, ...scripts.map(({ text }) => text)].join('\n'))
}

function composeFiles(project: Project): { path: string; yaml: SharedYaml }[] {
  return composeFilesOf(project).map((path) => ({ path, yaml: new SharedYaml(project.draft.read(path)) }))
}

/** @throws {NotEditable} */
function addBase(project: Project, service: string): void {
  const { draft, deployment } = project
  const defining = composeFiles(project).filter(({ yaml }) => yaml.at(['services', service]) !== undefined)
  const from = Math.max(
    0,
    defining.findLastIndex(({ yaml }) => yaml.tagAt(['services', service]) === '!override'),
  )
  if (defining.slice(from).some(({ yaml }) => hasBase(yaml, service))) return
  const free = defining.slice(from).find(({ yaml }) => yaml.at(extendsOf(service)) === undefined)
  if (free === undefined) throw new NotEditable(`the service ${service} already uses \`extends\``)
  const folder = project.at(deployment.included?.includes(free.path) ? dirname(free.path) : deployment.home)
  const file = relative(folder, join(composeFolder(project.folder), API_SERVER_BASE.file)).replace(/^(?!\.\.\/)/, './')
  free.yaml.set(extendsOf(service), { file, service: API_SERVER_BASE.service })
  free.yaml.comment(extendsOf(service), ['Only this service gets the login that writes connections to Vault.'])
  draft.write(free.path, free.yaml.text)
}

function heirOf(project: Project, servers: readonly string[]): string | undefined {
  return composeFiles(project).flatMap(({ yaml }) =>
    yaml.keysAt(['services']).filter((name) => {
      const base = yaml.at(extendsOf(name, 'service')) ?? yaml.at(extendsOf(name))
      return !servers.includes(name) && (hasBase(yaml, name) || servers.some((server) => server === base))
    }),
  )[0]
}

function removeBase(project: Project): void {
  for (const { path, yaml } of composeFiles(project))
    project.draft.attempt(path, () => {
      for (const name of yaml.keysAt(['services'])) if (hasBase(yaml, name)) yaml.remove(extendsOf(name))
      project.draft.write(path, yaml.text)
    })
}
