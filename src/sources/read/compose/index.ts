/**
 * `plenum import compose`: finds the environment variables that containers get from compose files (with everything that
 * these extend, include and take from env files), Dockerfiles and devcontainer.json, and the secrets of compose files.
 * Nothing is executed, built or fetched.
 *
 *   chosen-files.ts which files docker compose takes in a folder
 *   project.ts      files -> one project, as docker compose puts it together
 *   service.ts      one service; setting.ts: one place that sets a variable, and what it hides
 *   scope.ts        the variables that are filled in, and the folder that paths begin at
 *   collected.ts    settings of all of them -> objects, each place once
 *   service-versions.ts, dockerfile-versions.ts   which Airflow the images have
 *
 * Invariant: every place that sets a variable becomes an object or a finding with its line, or it is hidden by another
 * place whose object says so.
 */
import { dirname } from 'node:path'
import type { EnvSource } from '../../../hub/index.ts'
import { neededFinding } from '../environment-setting.ts'
import type { Reading } from '../found.ts'
import type { TextFile, TextFiles } from '../text-files.ts'
import { Collected } from './collected.ts'
import { commandFindings } from './commands.ts'
import { containerEnvironment } from './container-environment.ts'
import { devcontainerSettings } from './devcontainer.ts'
import { dockerSettings } from './dockerfile.ts'
import { type FileKind, kindOf } from './file-kind.ts'
import { readProject } from './project.ts'
import { resourceObject } from './resource.ts'
import { projectScope } from './scope.ts'
import { versionsOf } from './service-versions.ts'
import type { Service } from './service.ts'
import { type Setting, settingsOf, whereIs } from './setting.ts'

export interface ComposeOptions {
  /** The process environment. */
  readonly env: EnvSource
  /** What the files name: env files, other compose files, the files of secrets. */
  readonly files: TextFiles
  /** Absolute folder where docker compose is called, when its files were chosen there: its `.env` counts too. */
  readonly calledIn?: string | undefined
}

/** `files`: compose files in the order of `-f`, Dockerfiles and devcontainer.json, told apart by their names. */
export function readCompose(files: readonly TextFile[], options: ComposeOptions): Reading {
  const collected = new Collected()
  const of = (kind: FileKind): readonly TextFile[] => files.filter(({ path }) => kindOf(path) === kind)
  const services = addProject(of('compose'), options, collected)
  for (const file of [...of('dockerfile'), ...of('devcontainer')]) {
    const { groups, findings } =
      kindOf(file.path) === 'dockerfile' ? dockerSettings(file) : devcontainerSettings(file, options.env)
    for (const finding of findings) collected.report(finding)
    for (const { name, settings } of groups) {
      for (const setting of settings) collected.add(`${file.shown} (${name})`, setting)
    }
  }
  collected.reportDifferences()
  const { found, findings, facts } = collected
  const versions = versionsOf(services, of('dockerfile'), options.files)
  return { source: 'compose', label: files.map(({ shown }) => shown).join(', '), facts, versions, found, findings }
}

function addProject(files: readonly TextFile[], options: ComposeOptions, collected: Collected): readonly Service[] {
  const [first] = files
  if (first === undefined) return []
  const findings: Parameters<Collected['report']>[0][] = []
  const scope = projectScope({ folder: dirname(first.path), findings, ...options })
  const { services, resources } = readProject(files, scope)
  /** The setting of Airflow whose command reads a secret, by the secret's name. */
  const commands = new Map<string, string>()
  for (const [name, service] of services) {
    for (const setting of containerEnvironment(service, scope)) {
      collected.add(name, setting, scope.traceOf)
      for (const secret of secretsRead(setting)) commands.set(secret, setting.name)
    }
    for (const layer of service.hooks) {
      for (const setting of settingsOf(layer)) collected.add(`a hook of ${name}`, setting, scope.traceOf)
    }
    for (const setting of settingsOf(service.args)) collected.add(`the build of ${name}`, setting, scope.traceOf)
    for (const command of service.commands.values()) findings.push(...commandFindings(name, command))
  }
  for (const resource of resources.values()) {
    const setting = commands.get(resource.name)
    if (setting !== undefined) {
      const where = whereIs(resource.spot)
      collected.report(neededFinding(resource.name, where, `is what ${setting} reads, a setting of Airflow itself`))
      continue
    }
    const object = resourceObject(resource, options.files)
    if (object.kind === 'found') collected.take(`the ${resource.kind} ${resource.name}`, object.found)
    else if (object.kind === 'finding') collected.report(object.finding)
  }
  for (const finding of findings) collected.report(finding)
  return [...services.values()]
}

/** `AIRFLOW__CORE__FERNET_KEY_CMD: cat /run/secrets/fernet_key` */
function secretsRead({ name, written }: Setting): string[] {
  if (!/^AIRFLOW__.+_CMD$/.test(name) || written.kind !== 'text') return []
  return [...written.value.reveal().matchAll(/\/run\/secrets\/([\w.-]+)/g)].map(([, secret = '']) => secret)
}
