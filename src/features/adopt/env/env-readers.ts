/** Finds out which variables Airflow and the project's other containers get, and from which files. */
import { existsSync } from 'node:fs'
import { dirname, join, posix, relative } from 'node:path'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { isInside } from '../../../base/system/programs.ts'
import { isSampleFile, parseDotenv } from '../../../hub/index.ts'
import { readingCode } from '../../../sources/clean-up/index.ts'
import { type CodeFile, objectOfName } from '../../../sources/dags/index.ts'
import { buildSteps, type Container, copiesIn, decodeText, readContainers } from '../../../sources/read/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { isStockServer, readsVariable } from './model/container-reads.ts'
import { type EnvReader, type HeldValue, KEEP, OWN_NAME } from './model/env-moves.ts'
import { isKeyFile, optionOf, SECRET_OPTION, secretParts } from '../model/file-secrets.ts'
import { NO_STORES, processesOf } from '../processes.ts'
import type { Project } from '../project.ts'
import type { Survey } from '../survey.ts'
import { matchesText } from '../../../sources/read/patterns.ts'
import { formatOf } from '../model/settings.ts'
import { fitsFormat } from '../../../core/env-files/env-text.ts'
import { TO_AIRFLOW } from '../../../hub/env-vars.ts'
import { isDevServer } from '../../doctor/index.ts'

export interface EnvReaders {
  readonly readers: readonly EnvReader[]
  /** The project containers, each with only the secrets that Plenum can give it, and the env files that it may edit. */
  readonly containers: readonly Container[]
  /** The env files from which Airflow's variables come, directly or through `${NAME}`. */
  readonly envFiles: readonly string[]
  /** The airflow.cfg files that Airflow's containers have. */
  readonly configs: readonly string[]
  /** The variables that Airflow's code loads from env files itself. */
  readonly loaded: ReadonlySet<string>
  /** What the other containers need. */
  readonly needed: readonly HeldValue[]
}

const OWN_FILE = 'if it does not, give that service its own env file, then run adopt again'

export function loadsDotenv({ text }: CodeFile): boolean {
  return LOADS_DOTENV.test(text)
}

/** Matches code that copies an env file to the environment, or prefers the environment to that file. */
const LOADS_DOTENV =
  /\bload_dotenv\(|\bdecouple\b|\benv_file\b|\bread_env\(|["']dotenv\b|(?:\bsource|[;&'"] *\.) +\S*\.env\b/

export const READS_FILE: RegExp =
  /\bdotenv_values\(|\b(?:open|get_key|RepositoryEnv)\([^)\n]*\.env\b|--env-file\b|\bDockerOperator\b[^]*\benv_file=/

export function findEnvReaders(project: Project, survey: Survey, writesEnvFiles = false): EnvReaders {
  const { facts } = survey
  const code = readingCode(survey.code)
  const filesOf = (source: string): string[] => [
    ...new Set(
      facts.settings.flatMap((one) => (one.source === source && !isSampleFile(one.at.file) ? one.at.file : [])),
    ),
  ]
  const [allEnvFiles, allConfigs] = [filesOf('env'), filesOf('cfg')]
  const valuesIn = (path: string): [string, Sensitive<string>][] =>
    [...parseDotenv(decodeText(project.draftedFile(path)).text, project.env).values].map(([name, one]) => [
      name,
      one.value,
    ])
  /** Returns the env files that a container's code loads by itself. */
  const loadedBy = (has: (path: string) => boolean): string[] => {
    const loaders = code.filter(({ path, text }) => has(path) && LOADS_DOTENV.test(text))
    const isNamed = (name: string): boolean => loaders.some(({ text }) => name === '.env' || text.includes(name))
    return allEnvFiles.filter((path) => has(path) && isNamed(posix.basename(path)))
  }
  const keyFiles = survey.code.filter(({ path, text }) => isKeyFile(path, text))

  const envFiles = new Set(project.hasContainers ? [] : project.settings.filter((path) => allEnvFiles.includes(path)))
  const [configs, loadedNames] = [new Set<string>(), new Set<string>()]
  const readerOf = (container: Container): EnvReader => {
    const has = filesIn(project, container)
    const loaded = loadedBy(has)
    for (const path of [...loaded, ...container.envFiles.map((one) => project.pathOf(one))]) envFiles.add(path)
    const own = allConfigs.filter((path) => has(path) && project.settings.includes(path) && facts.isShared(path))
    for (const path of own) configs.add(path)
    const keys = facts.settings
      .filter(({ name, at }) => own.includes(at.file) && SECRET_OPTION.test(optionOf(name) ?? ''))
      .filter(({ name }) => !['_CMD', '_SECRET'].some((suffix) => container.environment.has(name + suffix)))
      .map(({ name, value }) => [name, sensitive(value)] as const)
    // Airflow has read its settings by the time that code loads a file.
    const inFiles = loaded.flatMap(valuesIn).filter(([name]) => optionOf(name) === undefined)
    for (const [name] of inFiles) loadedNames.add(name)
    const environment = new Map([...keys, ...inFiles, ...container.environment])
    const hostPath = (inside: string): string | undefined => {
      const mount = container.mounts.findLast(({ target }) => isInside(target, inside))
      return mount && join(mount.source, posix.relative(mount.target, inside))
    }
    return { name: container.name, environment, keyFiles: namedFiles(project, environment, keyFiles, hostPath) }
  }
  const readers = project.hasContainers
    ? project.airflow().map(readerOf)
    : processesOf(project, NO_STORES).map(({ name, environment }) => ({
        name,
        environment,
        keyFiles: namedFiles(project, environment, keyFiles, (path) => project.at(path)),
      }))
  if (project.deployment.kind === 'compose') envFiles.add(project.draft.dotenv)

  const isOwn = (path: string): boolean => existsSync(project.at(path)) && isInside(project.folder, project.at(path))
  const all = project.containers()
  const served = all.filter((one) => writesEnvFiles && isProjectContainer(project, one, all, code))
  const rivalOf = ([name, value]: Variable) =>
    [...readers, ...served].find(({ environment }) => (environment.get(name) ?? value).reveal() !== value.reveal())
  const containers = served.map((one) => ({
    ...one,
    environment: new Map([...one.environment].filter((it) => isDeliverable(it) && rivalOf(it) === undefined)),
    envFiles: one.envFiles.filter(isOwn),
  }))
  const clashes = served.flatMap(({ name: service, environment }) =>
    [...environment].filter(isDeliverable).flatMap(([name, value]) => {
      const rival = rivalOf([name, value])
      const why = `the services ${service} and ${rival?.name} have different values for it`
      return rival === undefined ? [] : { name, value, why, todo: OWN_NAME }
    }),
  )
  const needed = otherContainers(project, survey, readers, all).flatMap(({ container, explicit }) => {
    const delivered = containers[served.indexOf(container)]?.environment
    const has = filesIn(project, container)
    const texts = survey.code.flatMap(({ path, text }) => (has(path) ? text : []))
    const reads = readsVariable({ image: baseImage(container), text: [container.command, ...texts].join('\n') })
    const mounted = keyFiles.filter(({ path }) => has(path) && isNamedIn(container, path, texts))
    const values = [
      ...[...loadedBy(has).flatMap(valuesIn), ...container.environment].filter(
        ([name, value]) => delivered?.get(name)?.reveal() !== value.reveal() && (explicit.has(name) || reads(name)),
      ),
      ...mounted.map(({ path, text }) => [path, sensitive(text)] as const),
    ]
    return values.map(([name, value]) =>
      explicit.has(name)
        ? { name, value, why: `the service ${container.name} needs it`, todo: KEEP }
        : { name, value, why: `the service ${container.name} gets it too, and may read it`, todo: OWN_FILE },
    )
  })
  return {
    readers,
    containers,
    envFiles: [...envFiles].filter(isOwn),
    configs: [...configs],
    loaded: loadedNames,
    needed: [...clashes, ...needed],
  }
}

type Variable = readonly [name: string, value: Sensitive<string>]

/** Airflow's options, connections and variables move in their own ways. */
function isDeliverable([name, value]: Variable): boolean {
  const isAirflows = optionOf(name) !== undefined || objectOfName(name) !== undefined
  return !isAirflows && secretParts(name, value.reveal()).length > 0 && fitsFormat(value, 'compose')
}

/** Whether a service outside Airflow runs the project's own code, and that code reads the environment, not an env file. */
function isProjectContainer(
  project: Project,
  container: Container,
  all: readonly Container[],
  code: readonly CodeFile[],
): boolean {
  const { name, isAirflow, image, command, environment, build } = container
  if (isAirflow || name === TO_AIRFLOW) return false
  const isHostIn = ([setting, url]: Variable): boolean =>
    /^AIRFLOW__.*(?:SQL_ALCHEMY_CONN|BROKER_URL|RESULT_BACKEND)$/.test(setting) &&
    /\/\/(?:.*@)?([\w.-]+)/.exec(url.reveal())?.[1] === name
  if (all.some((one) => [...one.environment].some(isHostIn))) return false
  if (isDevServer({ image, command, names: [...environment.keys()] })) return false
  const has = filesIn(project, container)
  const programs = code.filter(
    ({ path }) => /\.(?:py|ipynb|[cm]?[jt]s|go|rb|R)$|dbt_project\.yml$/.test(path) && has(path),
  )
  // An image that is built with the project's programs may run them, whatever its base.
  if (isStockServer(name, build !== undefined && programs.length > 0 ? '' : baseImage(container))) return false
  return (build !== undefined || programs.length > 0) && !programs.some(({ text }) => READS_FILE.test(text))
}

/** Returns a test for the project's files that are mounted in the container, or copied into its image. */
export function filesIn(project: Project, { mounts, build, dockerfile, args }: Container): (path: string) => boolean {
  const steps =
    dockerfile === undefined ? [] : buildSteps(decodeText(dockerfile).text, (name) => args.get(name)?.reveal())
  const copied = copiesIn(steps).flatMap(({ sources }) =>
    sources.map((source) => join(build?.context ?? '', source.replace(/[^/]*[*?$].*/, ''))),
  )
  const context = build?.context ?? ''
  const ignoreFile = copied.length === 0 ? undefined : diskFilesWith(new Map()).read(join(context, '.dockerignore'))
  const rules =
    ignoreFile === undefined
      ? []
      : decodeText(ignoreFile)
          .text.split('\n')
          .map((line) => line.trim())
  // Only env files matter here, and an unrecognised rule ignores nothing.
  const isIgnored = (file: string): boolean =>
    formatOf(file) === 'env' &&
    rules
      .findLast((rule) => matchesText(rule.replace(/^!?\/?(?:\*\*\/)?/, ''), relative(context, file)))
      ?.startsWith('!') === false
  return (path) =>
    mounts.some(({ source }) => isInside(source, project.at(path))) ||
    (copied.some((root) => isInside(root, project.at(path))) && !isIgnored(project.at(path)))
}

export function baseImage({ image = '', dockerfile }: Container): string {
  if (dockerfile === undefined) return image
  return [...decodeText(dockerfile).text.matchAll(/^\s*FROM\s+(?:--\S+\s+)*(\S+)/gim)].at(-1)?.[1] ?? ''
}

function isNamedIn({ mounts, environment }: Container, path: string, texts: readonly string[]): boolean {
  const all = [...mounts.map(({ source }) => source), ...[...environment.values()].map((one) => one.reveal()), ...texts]
  return all.some((text) => text.includes(posix.basename(path)))
}

function namedFiles(
  project: Project,
  environment: EnvReader['environment'],
  keyFiles: readonly CodeFile[],
  hostPath: (path: string) => string | undefined,
): Map<string, CodeFile> {
  return new Map(
    [...environment].flatMap(([name, value]) => {
      const path = keyFiles.length > 0 && value.reveal().includes('/') ? hostPath(value.reveal()) : undefined
      const file = keyFiles.find((one) => project.at(one.path) === path)
      return file === undefined || name.startsWith('AIRFLOW_') ? [] : [[name, file] as const]
    }),
  )
}

/**
 * Returns the containers that are not among `readers`. Other compose files count too, because they may share `.env`.
 * `explicit` has the variables that a service lists by name.
 */
function otherContainers(
  project: Project,
  { facts }: Survey,
  readers: readonly EnvReader[],
  all: readonly Container[],
): { container: Container; explicit: Set<string> }[] {
  const { files, included = [] } = project.deployment
  const own = [...files, ...included]
  const disk = diskFilesWith(new Map())
  const foreign = [...new Set(facts.services.map(({ at }) => at.file))].filter((path) => !own.includes(path))
  const ofFile = (path: string): readonly Container[] => {
    const file = disk.read(project.at(path))
    const scope = { env: project.env, files: disk, calledIn: dirname(project.at(path)) }
    const names = new Set(readers.map(({ name }) => name))
    return readContainers(file === undefined ? [] : [file], scope).filter(
      (one) => !one.isAirflow && !names.has(one.name),
    )
  }
  const others = all.filter(({ name }) => !readers.some((one) => one.name === name))
  return [...others, ...foreign.flatMap(ofFile)].map((container) => {
    const listed = facts.services.filter(({ name }) => name === container.name).flatMap((one) => one.environment)
    const fromFiles = new Set(
      facts.settings.flatMap(({ name, at }) => (container.envFiles.includes(project.at(at.file)) ? name : [])),
    )
    const explicit = [...container.environment.keys()].filter(
      (name) => !fromFiles.has(name) || listed.some((one) => one.name === name),
    )
    // A service that merges Airflow's common environment did not ask for each of those variables.
    const merges = listed.some(({ name }) => name.startsWith('AIRFLOW__'))
    return { container, explicit: new Set(merges ? [] : explicit) }
  })
}
