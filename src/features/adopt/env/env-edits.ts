/**
 * Drafts the edits for the secrets that move out of Airflow's environment.
 *
 * Invariant: apart from those secrets and Plenum's own settings, every container keeps its variables.
 */
import { posix } from 'node:path'
import { SKIP_VARIABLE } from '../../../airflow/env-vars.ts'
import { MOUNTED } from '../../../core/runtime/credential-files.ts'
import { envVarPath } from '../../../hub/edit/declaration-path.ts'
import { type Hub, NotEditable, optionKey, setValue } from '../../../hub/index.ts'
import { isMapping } from '../../../hub/value.ts'
import { passthroughNames } from '../../../sources/clean-up/compose-names.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { withoutComments } from '../../../sources/clean-up/index.ts'
import { type Container, decodeText } from '../../../sources/read/index.ts'
import { environmentOf, setEnvironment, textOf, unshareIn } from '../model/compose.ts'
import { listItem, type PlacedMove } from './model/env-entries.ts'
import { withoutVariables } from './model/env-lines.ts'
import { type EnvMove, isReader } from '../model/env-moves.ts'
import { formatOf, setSetting } from '../model/settings.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import { KWARGS } from '../model/wiring.ts'
import type { Project } from '../project/project.ts'
import { isForAirflow } from '../../../hub/env-vars.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import { isStock, secretParts } from '../model/file-secrets.ts'

export const composeFilesOf = ({ deployment, hasContainers }: Project): string[] =>
  hasContainers ? [...deployment.files, ...(deployment.included ?? [])] : []

export function hasModule({ environment }: Container): boolean {
  return environment.get('PYTHONPATH')?.reveal().split(':').includes(MOUNTED.target) === true
}

/**
 * Drafts the settings that give Airflow's containers the values. `pythonPathOf` returns a service's real PYTHONPATH.
 * @throws {NotEditable}
 */
export function wireMoves(
  project: Project,
  hub: Hub,
  moves: readonly PlacedMove[],
  pythonPathOf: (service: Container) => string,
): void {
  const variables = moves.filter(({ option }) => option === undefined)
  const services = project.airflow()
  for (const { name, option, at } of moves)
    if (option !== undefined) setForServices(project, `${name}_SECRET`, () => optionKey(hub, at.id))
  if (variables.every(({ isListed }) => isListed) && (variables.length === 0 || services.every(hasModule))) return
  extendPythonPath(project, MOUNTED.target, pythonPathOf)
  const listed = hub.entries.flatMap(({ envVars = [] }) => envVars.filter(isForAirflow).map(({ name }) => name))
  const skipped = new Map(
    services.map((service) => {
      const old = service.environment.get(SKIP_VARIABLE)?.reveal() ?? ''
      const lacking = [
        ...(old === '*' ? listed : old.split(',').filter(Boolean)),
        ...variables.flatMap((move) => (move.isListed || isReader(move, service.name) ? [] : move.name)),
      ]
      const isAll = [...listed, ...variables.map(({ name }) => name)].every((name) => lacking.includes(name))
      // A service that runs DAGs must get the variables that are added later.
      return [service.name, isAll && (old === '*' || !service.runsDags) ? '*' : lacking.join() || undefined]
    }),
  )
  setForServices(project, SKIP_VARIABLE, ({ name }) => skipped.get(name))
}

/** @throws {NotEditable} */
export function extendPythonPath(project: Project, folder: string, pythonPathOf: (service: Container) => string): void {
  setForServices(project, 'PYTHONPATH', (service, written) => {
    const old = written || pythonPathOf(service).replaceAll('$', '$$$$')
    return old.split(':').includes(folder) ? old : [old || [], folder].flat().join(':')
  })
}

/** Edits shared anchors if that gives every service the right value, and otherwise each service. */
function setForServices(
  project: Project,
  name: string,
  valueOf: (service: Container, written: string | undefined) => string | undefined,
): void {
  const { draft } = project
  const [files, before] = [composeFilesOf(project), project.containers()]
  const originals = files.map((path) => new SharedYaml(draft.read(path)))
  const wanted = project.airflow().map((service) => {
    const withKey = (key: string): number =>
      originals.findLastIndex((yaml) =>
        [...environmentOf(yaml, service.name).keys()].some((one) => one.startsWith(key)),
      )
    const own = originals.findLastIndex((yaml) => environmentOf(yaml, service.name).has(name))
    const index = own === -1 ? Math.max(withKey(KWARGS.replace('_KWARGS', '')), 0) : own
    const written = originals[own] && environmentOf(originals[own], service.name).get(name)
    return { service: service.name, index, value: valueOf(service, written) }
  })
  const attempt = (editsAnchors: boolean): void => {
    const yamls = originals.map(({ text }) => new SharedYaml(text, editsAnchors))
    for (const { service, index, value } of wanted) {
      const yaml = yamls[index]
      if (yaml === undefined || environmentOf(yaml, service).get(name) === value) continue
      if (!editsAnchors) unshareIn(yaml, service, 'environment')
      setEnvironment(yaml, service, name, value)
    }
    const wrong = wanted.find(
      ({ service, index, value }) => yamls[index] && environmentOf(yamls[index], service).get(name) !== value,
    )
    if (wrong !== undefined) throw new NotEditable(`cannot set ${name} for the service ${wrong.service} alone`)
    for (const [index, path] of files.entries()) draft.write(path, yamls[index]?.text ?? '')
    requireSame(
      project,
      before,
      (container, one) => one === name && wanted.some(({ service }) => service === container.name),
    )
  }
  const remarks = draft.remarks.length
  if (draft.attempt(name, () => attempt(true))) return
  draft.remarks.length = remarks
  attempt(false)
}

/** @throws {NotEditable} if a container's variable has changed, unless `mayChange` allows it. */
function requireSame(
  project: Project,
  before: readonly Container[],
  mayChange: (container: Container, name: string) => boolean,
): void {
  const after = new Map(project.containers().map(({ name, environment }) => [name, environment]))
  for (const container of before) {
    const now = after.get(container.name)
    for (const name of new Set([...container.environment.keys(), ...(now?.keys() ?? [])])) {
      const value = now?.get(name)?.reveal()
      if (value !== container.environment.get(name)?.reveal() && !mayChange(container, name))
        throw new NotEditable(`the edit would change ${name} in the service ${container.name}`)
    }
  }
}

/** Removes the variables from the files that set them, and deletes their key files. @throws {NotEditable} */
export function removeMoves(project: Project, all: readonly EnvMove[]): void {
  const { draft } = project
  const before = project.containers()
  // Another container may share the path of a key file without having the file. Airflow's module replaces that path.
  const moves = all.filter(
    (move) =>
      move.keyFile === undefined || before.every((one) => isReader(move, one.name) || !one.environment.has(move.name)),
  )
  const namesFor = (service: string): string[] => moves.flatMap((move) => (isReader(move, service) ? move.name : []))
  const keyFiles = all.flatMap(({ keyFile }) => keyFile ?? [])
  for (const path of composeFilesOf(project)) {
    const yaml = new SharedYaml(draft.read(path))
    for (const { name: service, mounts, isAirflow } of before) {
      for (const name of namesFor(service))
        if (environmentOf(yaml, service).has(name)) setEnvironment(yaml, service, name, undefined)
      const gone = mounts.flatMap(({ source, target }) =>
        isAirflow && keyFiles.includes(project.pathOf(source)) ? target : [],
      )
      yaml.drop(['services', service, 'volumes'], (one) =>
        gone.some((target) => (isMapping(one) ? one['target'] === target : textOf(one).split(':').includes(target))),
      )
    }
    draft.write(path, yaml.text)
  }
  for (const move of moves)
    for (const path of new Set(move.readers.flatMap(({ files }) => files))) removeFromFile(project, path, move)
  for (const path of keyFiles) draft.write(path, '')
  requireSame(project, before, ({ name: service }, name) => namesFor(service).includes(name))
  const after = project.containers()
  const left = after.flatMap((one) => namesFor(one.name).filter((name) => one.environment.has(name)))
  if (left.length > 0) throw new NotEditable(`a file that Plenum does not edit sets ${left[0]}`)
  const kept = keyFiles.find((path) =>
    after.some(({ mounts }) => mounts.some(({ source }) => source === project.at(path))),
  )
  if (kept !== undefined) throw new NotEditable(`a service still mounts ${posix.basename(kept)}`)
}

/** @throws {NotEditable} */
function removeFromFile(project: Project, path: string, { name, value, option }: EnvMove): void {
  const { draft } = project
  if (formatOf(path) === 'cfg') return option === undefined ? undefined : setSetting(draft, path, name, undefined)
  const written = parseEnvTemplates(decodeText(project.draftedFile(path)))
    .values.get(name)
    ?.value.reveal()
  if (written === undefined) return
  // With --env-file, Compose may interpolate from this file too.
  const isElsewhere = path !== draft.dotenv && project.deployment.kind === 'compose' && draft.variable(name) === ''
  const user = composeFilesOf(project).find((file) => isElsewhere && interpolatedIn(project, file).has(name))
  if (user !== undefined)
    throw new NotEditable(
      `another line of ${user} uses it; if you pass --env-file ${path}, run adopt again with COMPOSE_ENV_FILES=$PWD/${path}`,
    )
  if (written !== value.reveal() && !written.includes('$') && !isStock(secretParts(name, written)))
    throw new NotEditable(`${path} has a second value for it, which would be lost`)
  draft.write(
    path,
    withoutVariables(draft.read(path), (one) => one === name),
  )
}

function interpolatedIn(project: Project, path: string): Set<string> {
  const text = decodeText(project.draftedFile(path))
  const bare = formatOf(path) === 'compose' ? passthroughNames(text) : []
  return new Set([...mentions([withoutComments(path, text).replaceAll('$$', '')]), ...bare])
}

/** Removes from `.env` those of `names` that no container gets and no line refers to any more. */
export function removeSources(project: Project, envFiles: readonly string[], names: readonly string[]): void {
  const { draft } = project
  const used = new Set([...composeFilesOf(project), ...envFiles].flatMap((path) => [...interpolatedIn(project, path)]))
  const orphans = names.filter((name) => !used.has(name))
  if (orphans.length === 0) return
  const before = project.containers()
  for (const name of orphans.filter((one) => project.drafted(draft.dotenv).includes(one)))
    draft.attempt(draft.dotenv, () => {
      draft.write(
        draft.dotenv,
        withoutVariables(draft.read(draft.dotenv), (one) => one === name),
      )
      requireSame(project, before, () => false)
    })
  removeSources(
    project,
    envFiles,
    names.filter((name) => used.has(name)),
  )
}

/** Lists the variables and options in plenum.yaml, or in their project's file. */
export function declareMoves(project: Project, hub: Hub, moves: readonly PlacedMove[]): void {
  const { draft } = project
  for (const move of moves.filter(({ isListed }) => !isListed)) {
    const { option, at, name } = move
    const { file, keys } =
      option === undefined
        ? envVarPath(hub, at.project, name)
        : { file: hub.file, keys: ['airflow', 'options', option] }
    const path = project.pathOf(file)
    draft.write(path, setValue(draft.read(path), keys, option === undefined ? listItem(move) : at.id))
  }
}
