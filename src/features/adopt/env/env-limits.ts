/** Finds what needs a variable before Plenum's module can set it, or reads it from the file itself. */
import { posix } from 'node:path'
import { isMapping } from '../../../hub/value.ts'
import { passthroughNames } from '../../../sources/clean-up/compose-names.ts'
import { mentions } from '../../../sources/clean-up/dotenv-edit.ts'
import { readingCode, withoutComments } from '../../../sources/clean-up/index.ts'
import { READ_BY_OTHERS } from '../../../sources/dags/edits/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { instructionsOf } from '../../../sources/read/compose/dockerfile-lines.ts'
import { decodeText } from '../../../sources/read/index.ts'
import { baseImage, type EnvReaders, filesIn, loadsDotenv, READS_FILE } from './env-readers.ts'
import { KEEP, KEEP_OR_EXEC, type Reason } from './model/env-moves.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import type { Project } from '../project.ts'
import type { Survey } from '../survey.ts'
import { withImports } from './model/imported-files.ts'
import { optionOf } from '../model/file-secrets.ts'

/** Base images whose entry point reads only `_AIRFLOW_*`. */
const KNOWN_START = /apache\/airflow\b|astro|(?:^|\/)(?:python|uv|debian|ubuntu)\b/
const STARTS_COMPOSE = /\bdocker[ -]compose\b|DOCKER_COMPOSE|\bastro dev\b/

const STARTS_CONTAINER = /(?:\bDockerOperator\b|\btask\.docker\b)[^]*\b(?:Mount\(|volumes=)/

const hasWord = (text: string, name: string): boolean =>
  text.includes(name) && new RegExp(String.raw`(?<!\w)${name.replaceAll(/\W/g, '.')}(?!\w)`).test(text)

/** Returns a function that says why a variable must stay where it is set. */
export function usesOutsideAirflow(
  project: Project,
  survey: Survey,
  { configs, loaded }: EnvReaders,
): (name: string) => Reason | undefined {
  const code = readingCode(survey.code)
  const services = project.airflow()
  const inCompose = composeUses(project)
  const started = startTexts(project, code)
  const settings = [
    ...configs.map((path) => withoutComments(path, project.draft.read(path))),
    ...services.flatMap(({ environment }) =>
      [...environment].flatMap(([name, value]) => (name.startsWith('AIRFLOW__') ? value.reveal() : [])),
    ),
  ]
  const inSettings = mentions(settings)
  const inContainers = services.map((one) => filesIn(project, one))
  const isInAirflow = (path: string): boolean => !project.hasContainers || inContainers.some((has) => has(path))
  const tasks = code.filter(({ path }) => path.endsWith('.py') && isInAirflow(path))
  const reader = tasks.find(({ text }) => READS_FILE.test(text))
  const starters = code.flatMap(({ path, text }) => {
    if (path.endsWith('.py') || !STARTS_COMPOSE.test(text)) return []
    // A Makefile's other targets do not start Airflow.
    const isScript = /\.(?:sh|bash|ps1|bat)$/.test(path)
    return { path, text: isScript ? text : (text.match(/^.*(?:docker|error|ifn?def).*$/gim) ?? []).join('\n') }
  })
  const isDotenvLoaded = code.some(loadsDotenv)
  const cleaner = project.hasContainers || isDotenvLoaded ? tasks.find(({ text }) => dropsEnvironment(text)) : undefined
  // A container that a task starts can mount the project's folder, and load `.env` from there.
  const docker = isDotenvLoaded ? tasks.find(({ text }) => STARTS_CONTAINER.test(text)) : undefined
  const builds = project.containers().flatMap(({ dockerfile }) => {
    if (dockerfile === undefined) return []
    const { instructions } = instructionsOf(decodeText(dockerfile).text)
    // A build gets variables from an env file only if a step loads that file.
    const steps = instructions.flatMap(({ keyword, rest }) => (keyword === 'RUN' && /\.env\b/i.test(rest) ? rest : []))
    return { path: project.pathOf(dockerfile.path), used: mentions(steps) }
  })
  const unknown = services.find((one) => !KNOWN_START.test(baseImage(one)))
  return (name) => {
    const file = inCompose.get(name)
    if (file !== undefined) return { why: `${file} uses it outside a service's environment`, todo: KEEP }
    const early = started.find((one) => hasWord(one.text, name) || mayPassOn(one.text, name, code))
    if (early !== undefined || inSettings.has(name))
      return {
        why: `${early?.path ?? "one of Airflow's settings"} reads it before Airflow starts`,
        todo: 'read it in a task instead, then run adopt again',
      }
    const builder = builds.find(({ used }) => used.has(name))
    if (builder !== undefined)
      return { why: `${builder.path} reads it while the image is built`, todo: 'remove it there, then run adopt again' }
    if (unknown !== undefined && /^(?:AIRFLOW_(?!_|CONN_|VAR_)|POSTGRES|REDIS|FERNET)/.test(name))
      return { why: `the entry point of the image of ${unknown.name} may read it`, todo: KEEP }
    const starter = starters.find(({ text }) => hasWord(text, name))
    if (starter !== undefined)
      return {
        why: `${starter.path}, which runs the containers, reads it`,
        todo: KEEP_OR_EXEC,
      }
    if (cleaner !== undefined && (loaded.has(name) || !project.hasContainers))
      return {
        why: `${cleaner.path} starts a program without Airflow's environment, which may load it from the file`,
        todo: 'pass append_env=True or os.environ there, then run adopt again',
        couldMove: true,
      }
    if (docker !== undefined && optionOf(name) === undefined && !hasWord(docker.text, name))
      return {
        why: `${docker.path} starts a container with mounts, which may load it from the file`,
        todo: 'pass it in private_environment there, then run adopt again',
        couldMove: true,
      }
    if (reader !== undefined && !name.startsWith('AIRFLOW_'))
      return {
        why: `${reader.path} reads an env file itself, instead of the environment`,
        todo: 'use load_dotenv() and os.environ there, then run adopt again',
        couldMove: true,
      }
    return undefined
  }
}

/** Whether the code may start a program with other variables than its own, as BashOperator does if it has `env`. */
function dropsEnvironment(text: string): boolean {
  if (/\binherit_env *= *False|\benv +-i\b|\bsudo +(?!-E)/.test(text)) return true
  if (!/\bBashOperator\b|\btask\.bash\b|\bsubprocess\b/.test(text)) return false
  const given = [...text.matchAll(/[(,]\s*env\s*=\s*(?!["']|None\b)(\{[^}]*|dict\([^)]*|[\w.]+)/g)].filter(
    ([, value = '']) => {
      const isCopy =
        /^\w+$/.test(value) &&
        new RegExp(String.raw`\b${value} *=[^\n]*\n?[^\n]*\benviron\b(?![[.]|\.get)|\b${value} *=.*environ\.copy`).test(
          text,
        )
      return !isCopy && !/\benviron\b(?!\[|\.get)/.test(value)
    },
  )
  return given.length > (text.match(/\bappend_env["']?\s*[=:]\s*True/g)?.length ?? 0)
}

/** Whether a start script runs a program that may read the variable without naming it. */
function mayPassOn(script: string, name: string, code: readonly CodeFile[]): boolean {
  const isReadIn = (files: RegExp): boolean => code.some(({ path, text }) => files.test(path) && hasWord(text, name))
  if (/(?:^|[\s;&|])dbt +(?!deps|--version)[a-z]/m.test(script) && isReadIn(/\.ya?ml$/)) return true
  if (/\b(?:python[\d.]* +-m +(?!pip|airflow|venv)|jupyter|streamlit|uvicorn)/.test(script) && isReadIn(/\.py$/))
    return true
  const scripts = [...script.matchAll(/([\w-]+\.py)\b/g), ...(/\balembic +\S/.test(script) ? [['', 'env.py']] : [])]
  const run = code.filter(({ path }) => scripts.some(([, file]) => posix.basename(path) === file))
  if (isReadIn(/\.py$/) && withImports(run, code).some(({ text }) => hasWord(text, name))) return true
  return (
    /(?:^|[\s;&|])(?:aws|psql|az|mlflow) +[a-z-]/m.test(script) && READ_BY_OTHERS.test(name) && !/^_?AIRFLOW/.test(name)
  )
}

/** Returns the commands of Airflow's containers, and the project's scripts that those commands run. */
function startTexts(project: Project, code: readonly CodeFile[]): CodeFile[] {
  const texts = project.airflow().flatMap(({ name, command, dockerfile, mounts }) => {
    const built = dockerfile === undefined ? '' : decodeText(dockerfile).text
    const start = [command, ...(built.match(/^\s*(?:ENTRYPOINT|CMD)\b.*/gim) ?? [])].join('\n')
    // A script may have another name in the container, or replace the image's entry point.
    const renamed = [
      ...mounts.map(({ source, target }) => [source, target]),
      ...[...built.matchAll(/^\s*COPY\s+(?:--\S+\s+)*(\S+)\s+(\S+)\s*$/gim)].map((found) => found.slice(1)),
    ].flatMap(([source = '', target = '']) =>
      target.startsWith('/entrypoint') || (/\.(?:ba)?sh$/.test(target) && start.includes(target)) ? source : [],
    )
    return { path: `the command of ${name}`, text: [start, ...renamed].join('\n') }
  })
  const scripts = code.filter(({ path }) => /\.(?:sh|bash|py)$|entrypoint[^/.]*$/.test(path))
  for (const { path: from, text } of texts) {
    const named = from.endsWith('.py') ? [] : scripts.filter(({ path }) => text.includes(posix.basename(path)))
    texts.push(...named.filter((one) => !texts.includes(one)))
  }
  return texts
}

/** Maps the variables that compose files use anywhere but in a service's `environment` to one such file. */
function composeUses({ draft, deployment, hasContainers }: Project): Map<string, string> {
  const uses = new Map<string, string>()
  for (const path of hasContainers ? [...deployment.files, ...(deployment.included ?? [])] : [])
    draft.attempt(path, () => {
      const yaml = new SharedYaml(draft.read(path) || '{}')
      const parts = [
        ...yaml.keysAt([]).flatMap((key) => (/^(?:x-|services$)/.test(key) ? [] : [yaml.at([key])])),
        ...yaml.keysAt(['services']).map((name) => {
          const service = yaml.at(['services', name])
          return isMapping(service) ? { ...service, environment: null } : null
        }),
      ]
      const text = JSON.stringify(parts)
      const bare = passthroughNames(draft.read(path)).filter((name) => text.includes(`"${name}"`))
      for (const name of [...mentions([text]), ...bare]) uses.set(name, path)
    })
  return uses
}

export function replacerOfPythonPath(project: Project, code: readonly CodeFile[]): CodeFile | undefined {
  return startTexts(project, code).find(({ text }) => /\bPYTHONPATH=(?!\S*\$\{?PYTHONPATH)/.test(text))
}
