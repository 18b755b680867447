/** The untracked files that Compose needs in a clone, and the old values in them. */
import { existsSync } from 'node:fs'
import { posix } from 'node:path'
import { overridingVariables } from '../../../airflow/option-variables.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { LeftAlone } from '../../../core/reconcile/up-report.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { type EnvSource, parseDotenv } from '../../../hub/index.ts'
import { COMPOSE_NAMES } from '../../../sources/read/compose/chosen-files.ts'
import { type Container, decodeText, ENV_SECRET, type TextFile } from '../../../sources/read/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { hideFromCompose } from '../model/astro.ts'
import { airflowName, type Variables, type Wanted } from './model/given-values.ts'
import type { Project } from '../project/project.ts'
import { writeFiles } from '../project/journal.ts'
import { variablesOf } from '../env/model/env-entries.ts'
import { isForAirflow } from '../../../hub/env-vars.ts'
import { parseEnvFile } from '../../../sources/read/compose/env-file.ts'
import { composeFilesOf } from '../env/env-edits.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { isSecretName } from '../../../airflow/detect/index.ts'
import { NO_STORES, processesOf } from '../project/processes.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface EnvFile extends Variables {
  readonly names: readonly string[]
  readonly text: TextFile
}

/** CI systems pass a secret that is not defined as an empty string. */
export function processVariables(env: EnvSource): Variables {
  return {
    where: 'the environment',
    isShell: true,
    get: (name) => (env.get(name) ? sensitive(env.get(name) ?? '') : undefined),
  }
}

/** Skips empty values, as in a copied `.env.example`. */
export function fileVariables(file: TextFile, env: EnvSource, isForCompose = false): EnvFile {
  const text = decodeText(file)
  const complete = isForCompose
    ? [...parseEnvFile(text, (name) => env.get(name)).values].filter(([, { hasUnset }]) => !hasUnset)
    : [...parseDotenv(text, env).values].filter(([, { references }]) =>
        references.every(({ from }) => from !== 'nowhere'),
      )
  const usable = complete.filter(([, { value }]) => value.reveal() !== '')
  const values = new Map(usable.map(([name, { value }]) => [name, value]))
  return { where: shown(file.path), text: file, names: [...values.keys()], get: (name) => values.get(name) }
}

/** Returns the env files of the services and `.env`, in order of precedence. */
export function envFilesOf(project: Project, services: readonly Container[] = project.airflow()): EnvFile[] {
  const paths = [...services.flatMap(({ envFiles }) => envFiles.toReversed()), project.at(project.draft.dotenv)]
  const files = [...new Set(paths)].flatMap((path) => diskFilesWith(new Map()).read(path) ?? [])
  return files.map((file) => fileVariables(file, project.env, project.hasContainers))
}

/** Writes the drafted `.env`, or an empty one if a service loads it. Returns the files that change. */
export async function writeDotenv(project: Project, dryRun: boolean): Promise<string[]> {
  const { draft, deployment } = project
  const base = COMPOSE_NAMES.find((name) => existsSync(project.at(posix.join(deployment.home, name))))
  if (deployment.kind === 'astro' && base !== undefined && project.composeFiles()?.length) {
    const services = [...project.airflow().map(({ name }) => name), VAULT_SERVICE]
    draft.attempt(draft.dotenv, () => hideFromCompose(draft, deployment.files[0] ?? '', base, services))
  }
  const file = project.at(draft.dotenv)
  const isLoaded = deployment.kind === 'compose' && project.containers().some(({ envFiles }) => envFiles.includes(file))
  if (isLoaded && !existsSync(file) && !draft.isChanged(draft.dotenv))
    draft.attempt(draft.dotenv, () =>
      draft.addLine(draft.dotenv, '# Settings for this machine. Docker Compose needs this file.'),
    )
  if (!dryRun && draft.changed().length > 0) writeFiles(await project.edits())
  return draft.changed()
}

export function composeVariables(project: Project): Set<string> {
  return mentions(composeFilesOf(project).map((path) => decodeText(project.originalFile(path))))
}

/**
 * Names what Compose needs from `file`, and the rest that `isWanted`. Adopt leaves such values in `.env`. They are not
 * copied, because ports and project names must differ.
 */
export function warnOfUncopied(
  file: EnvFile,
  project: Project,
  observer: Observer,
  isWanted: (name: string) => boolean = () => false,
): void {
  const own = new Set(envFilesOf(project, []).flatMap(({ names }) => names))
  const inCompose = composeVariables(project)
  const lacking = file.names.filter((name) => !own.has(name) && (inCompose.has(name) || isWanted(name)))
  if (lacking.length > 0)
    warn(
      observer,
      `${file.where} also sets ${lacking.join(', ')}, which this checkout lacks`,
      `copy the lines that you need to ${project.draft.dotenv}`,
    )
}

/** Returns the project's own variables without which Compose refuses to start. */
export function unsetForCompose(project: Project): LeftAlone[] {
  const names = new Set(project.containers().flatMap(({ lacking }) => lacking))
  return [...names].map((name) => ({
    address: `compose:${name}`,
    message: 'uses a required variable that is not set',
    hint: `set it in ${project.draft.dotenv} or in the environment; \`docker compose config --quiet\` names it`,
  }))
}

/** `plenum import` copies the other secrets of `.env` to Vault, but programs still read them from the file. */
export function isEnvCopy({ kind, id }: Pick<Wanted, 'kind' | 'id'>): boolean {
  return kind === 'secret' && id.endsWith(`/${ENV_SECRET}`)
}

/** Includes what the compose files set themselves, such as the database's POSTGRES_PASSWORD. */
export function containerVariables(project: Project): Variables[] {
  return project.containers().map(({ name, environment }) => ({
    where: `the service ${name}`,
    get: (one) => (environment.get(one)?.reveal() ? environment.get(one) : undefined),
  }))
}

export function warnOfOwnVariables({ hub }: OpenHub, project: Project, observer: Observer): void {
  const containers = project.containers()
  for (const { id, shape } of hub.entries.filter(isEnvCopy)) {
    const absent =
      shape?.fields.filter(({ name }) => !containers.some((one) => one.environment.get(name)?.reveal())) ?? []
    if (absent.length > 0)
      warn(
        observer,
        `no container gets ${absent.map(({ name }) => name).join(', ')} as an environment variable`,
        `add to ${project.draft.dotenv} what your programs read from there; ${plenum(`show ${id} --reveal NAME`)} prints Vault's copy`,
      )
  }
}

/** Airflow reads these variables whenever Vault does not answer, however old they are. */
export function warnOfFallbacks(
  hub: OpenHub,
  project: Project,
  missing: ReadonlySet<string>,
  observer: Observer,
): void {
  // As after an undo, the files may be the containers' only source.
  if (project.hasContainers && !processesOf(project, NO_STORES).some(({ readsHub }) => readsHub)) return
  const served = hub.hub.entries.filter(
    ({ kind, id, external }) => external && kind !== 'secret' && !missing.has(`${kind}:${id}`),
  )
  const containers = project.airflow()
  const { options } = hub.hub.airflow
  const keys = new Set(containers.flatMap(({ environment }) => overridingVariables(options.keys(), environment)))
  if (keys.size > 0)
    observer.tell({
      kind: 'warning',
      code: 'clone-stale-env',
      text: `the containers get ${[...keys].join(', ')}, so Airflow ignores Vault's value and may not start`,
      hint: 'delete those lines from your env files, even if they are empty',
      isUrgent: true,
    })
  const isPassed = (name: string): boolean =>
    !project.hasContainers || containers.some(({ environment }) => environment.has(name))
  const names = new Set(served.map(airflowName).filter(isPassed))
  const listed = hub.hub.entries
    .filter(({ kind, id }) => !missing.has(`${kind}:${id}`))
    .flatMap((entry) => variablesOf(hub.hub, entry).filter(({ isFile }) => !isFile))
  const isServed = (service: Container, name: string): boolean =>
    listed.some((one) => one.name === name && (service.isAirflow ? isForAirflow(one) : one.to?.includes(service.name)))
  const all = project.containers()
  const needed = new Set(all.flatMap(({ takes }) => [...takes.values()].flat()))
  const inCompose = composeVariables(project)
  const sources = [...mentions([...project.moveRecord().values()])].filter(
    (name) =>
      missing.size === 0 &&
      isSecretName(name) &&
      !inCompose.has(name) &&
      !all.some(({ environment }) => environment.has(name)),
  )
  for (const { where, get } of envFilesOf(project, all)) {
    const copies = [...new Set([...listed.map(({ name }) => name), ...sources])].filter(
      (name) => get(name) !== undefined && !needed.has(name),
    )
    const readers = all.filter((one) => copies.some((name) => one.environment.has(name) && !isServed(one, name)))
    const unless = readers.length === 0 ? '' : `, unless ${readers.map(({ name }) => name).join(' or ')} reads them`
    if (copies.length > 0)
      warn(
        observer,
        `${where} still sets ${copies.join(', ')}, which Vault now provides`,
        `delete the lines from ${where}${unless}`,
        'clone-stale-env',
      )
    const stale = [...names].filter((name) => get(name) !== undefined)
    if (stale.length > 0)
      observer.tell({
        kind: 'warning',
        code: 'clone-stale-env',
        text: `${where} still sets ${stale.join(', ')}, which Airflow can fall back to`,
        hint: `Vault has these entries: delete the lines from ${where}, then ${project.hasContainers ? 'recreate the containers' : 'restart Airflow in a new shell'}`,
        isUrgent: true,
      })
  }
}
