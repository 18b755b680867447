/** Finds what needs a variable in its file: Compose itself, a build, or a script that runs before Airflow. */
import { isMapping } from '../../../hub/value.ts'
import { passthroughNames } from '../../../sources/clean-up/compose-names.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { readingCode, withoutComments } from '../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'
import { instructionsOf } from '../../../sources/read/compose/dockerfile-lines.ts'
import { decodeLossy } from '../../../sources/read/index.ts'
import { formatOf } from '../model/settings.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import type { Project } from '../project/project.ts'
import type { Survey } from '../survey/survey.ts'
import { filesIn, startScripts } from '../project/container-files.ts'
import { composeFilesOf } from './env-edits.ts'
import { AGAIN, type Reason } from '../model/env-moves.ts'
import { hasWord, OPENS_ENV_FILE, hasOtherEnvFile } from '../model/other-readers.ts'
import { posix } from 'node:path'
import { projectFiles } from '../../doctor/index.ts'
import type { Origins, Variable } from './origins.ts'

/** Other containers have their env file before they start, so only Airflow's scripts count. */
export function airflowStartScripts(project: Project, { code, observed }: Survey): CodeFile[] {
  const reading = readingCode(code)
  return project
    .airflow()
    .flatMap((service) => [
      ...startScripts(service, reading),
      { path: `the entry point of ${service.name}`, text: observed.answers.get(service.name)?.start.scripts ?? '' },
    ])
}

/** Returns a function that says why a variable must stay where it is set. */
export function otherUses(project: Project, survey: Survey): (name: string) => Reason | undefined {
  const interpolating = interpolations(project)
  const started = airflowStartScripts(project, survey)
  const inAirflow = project.airflow().map((one) => filesIn(project, one))
  const openers = readingCode(survey.code).filter(
    ({ path, text }) => OPENS_ENV_FILE.test(text) && (!project.hasContainers || inAirflow.some((has) => has(path))),
  )
  return (name) => {
    const user = interpolating.find(({ names }) => names.has(name))
    if (user !== undefined) return { why: `another line of ${user.path} uses it` }
    const script = started.find(({ text }) => hasWord(text, name))
    if (script !== undefined) return { why: `${script.path} names it, and runs before Airflow` }
    const opener = openers.find(({ text }) => hasWord(text, name))
    return (
      opener && {
        why: `${opener.path} opens the env file itself`,
        todo: `use os.environ there, ${AGAIN}`,
        couldMove: true,
      }
    )
  }
}

/** Returns the variables that each file interpolates, other than to set a container's variable. */
function interpolations(project: Project): { path: string; names: Set<string> }[] {
  const { draft } = project
  const texts: CodeFile[] = []
  for (const path of composeFilesOf(project))
    draft.attempt(path, () => {
      const yaml = new SharedYaml(draft.read(path) || '{}')
      const airflow = project.airflow().map(({ name }) => name)
      const text = [
        ...yaml.keysAt([]).flatMap((key) => (/^(?:x-|services$)/.test(key) ? [] : JSON.stringify(yaml.at([key])))),
        ...yaml.keysAt(['services']).map((name) => {
          const service = yaml.at(['services', name])
          const rest = JSON.stringify(isMapping(service) ? { ...service, environment: null } : null)
          // `$$NAME` is for the container's shell, which has the variables of its env file.
          return airflow.includes(name) ? rest : rest.replaceAll('$$', '')
        }),
      ].join()
      const bare = passthroughNames(draft.read(path)).filter((name) => text.includes(`"${name}"`))
      texts.push({ path, text: [text, ...bare].join(' $') })
    })
  for (const path of project.settings.filter((one) => formatOf(one) === 'cfg'))
    texts.push({ path, text: withoutComments(path, decodeLossy(project.draftedFile(path))) })
  for (const { dockerfile, environment } of project.containers()) {
    for (const [name, value] of environment)
      if (name.startsWith('AIRFLOW__')) texts.push({ path: "Airflow's settings", text: value.reveal() })
    if (dockerfile === undefined) continue
    // A build gets variables from an env file only if a step loads that file.
    for (const { keyword, rest } of instructionsOf(decodeLossy(dockerfile)).instructions)
      if (keyword === 'RUN' && /\.env\b/i.test(rest)) texts.push({ path: project.pathOf(dockerfile.path), text: rest })
  }
  return texts.map(({ path, text }) => ({ path, names: mentions([text]) }))
}

/** With `--env-file`, one compose line serves several stacks. Without the line, they would all get this stack's value. */
export function otherStacks(
  project: Project,
  { secrets, observed }: Survey,
  origins: Origins,
): (variable: Variable) => Reason | undefined {
  if (project.deployment.kind !== 'compose') return () => undefined
  const { dotenv } = project.draft
  const files = projectFiles(project.folder, project.env.all())
  const starter = files.paths.find(
    (path) => !/\.(?:csv|jsonl?|sql)$/.test(path) && hasOtherEnvFile(files.read(path) ?? ''),
  )
  const running = observed.envFiles?.find((file) => file !== project.at(dotenv))
  const loaded = project.containers().flatMap(({ envFiles }) => envFiles)
  const rivals = secrets.filter(
    ({ name, file, parts }) =>
      formatOf(file) === 'env' &&
      posix.dirname(file) === posix.dirname(dotenv) &&
      !loaded.includes(project.at(file)) &&
      !parts.reveal().every((part) => origins.inFiles.get(name)?.includes(part)) &&
      file !== dotenv,
  )
  const todo = 'to serve several stacks from Vault, see docs/guides/compose.md'
  return (variable) => {
    const sources = origins.linesOf(variable).length === 0 ? [] : origins.sourcesOf(variable)
    if (sources.length === 0) return undefined
    if (starter !== undefined) return { why: `${starter} gives Compose another env file`, todo }
    const file =
      running === undefined ? rivals.find(({ name }) => sources.includes(name))?.file : project.pathOf(running)
    return file === undefined
      ? undefined
      : { why: `with --env-file ${file}, its compose line gives another value`, todo }
  }
}
