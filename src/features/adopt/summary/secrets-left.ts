/** Reports which secrets a plan takes out of the project's files. */
import { git } from '../../../base/system/git.ts'
import { decodeLossy } from '../../../base/text/index.ts'
import { isSampleFile } from '../../../hub/index.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { type CodeFile, objectOfName } from '../../../sources/dags/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import { type Reason } from '../model/env-moves.ts'
import { type FileSecret, holds, isDistinctive } from '../model/file-secrets.ts'
import { countSecrets, type SecretCount } from '../model/secret-count.ts'
import { formatOf } from '../model/settings.ts'
import type { Planned, PlanOptions } from '../plan/plan.ts'
import { containersOf } from '../../../hub/env-vars.ts'
import { localSecrets } from '../model/local-secrets.ts'
import { existsSync } from 'node:fs'
import type { Project } from '../project/project.ts'
import { NEEDED_BY_PROBES } from '../chart/move-options.ts'
import { DATABASE_URL } from '../model/chart/chart-options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Call before the files are written. */
export function secretsLeft(planned: Planned, options: PlanOptions): SecretCount {
  const after = (path: string): string => decodeLossy(planned.project.draftedFile(path))
  return count(planned, after, (one) => reasonFor(one, planned, options))
}

/** The count for an adoption that stopped, or whose edits were reverted. */
export function secretsKept(planned: Planned): SecretCount {
  const after = (path: string): string => decodeLossy(planned.project.originalFile(path))
  return count(planned, after, () => ({ why: 'the adoption did not finish', todo: 'see the steps above' }))
}

function count(
  { project, survey, env }: Planned,
  after: (path: string) => string,
  reasonOf: (secret: FileSecret) => Reason | undefined,
): SecretCount {
  const files = projectFiles(project.folder, project.env.all())
  function* all(): Generator<CodeFile> {
    for (const path of new Set([...files.paths, ...project.draft.changed()]))
      yield { path, text: project.draft.isChanged(path) ? after(path) : (files.read(path) ?? '') }
  }
  const committed = new Map<string, string>()
  const inHead = (file: string): string => {
    const read = () => git('cat-file', ['blob', `HEAD:./${file}`], { cwd: project.folder, env: project.env.all() })
    const text = committed.get(file) ?? decodeLossy({ bytes: read().stdout ?? Buffer.alloc(0) })
    committed.set(file, text)
    return text
  }
  const samples = files.paths.filter((path) => isSampleFile(path) && formatOf(path) === 'env')
  const isCommitted = ({ file, name, parts }: FileSecret): boolean => {
    const text = inHead(file)
    return (
      text === before(file) ||
      (text.includes(name) && parts.reveal().some((part) => text.includes(part))) ||
      parts.reveal().some((part) => isDistinctive(part) && samples.some((path) => inHead(path).includes(part)))
    )
  }
  const before = (path: string): string => decodeLossy(project.originalFile(path))
  const local = localSecrets(survey.open().containers())
  const isLocal = ({ name, parts }: FileSecret): boolean => local(name, parts.reveal())
  const isInPrivateFile = ({ parts }: FileSecret): boolean =>
    env.moves.some((one) => containersOf(one).length > 0 && holds(one.name, one.value.reveal(), parts.reveal()))
  // The env files and compose files beside a chart's values are for laptops.
  const secrets = survey.secrets.filter(
    ({ file }) => survey.release === undefined || (formatOf(file) !== 'env' && !/^services:/m.test(before(file))),
  )
  const envFiles = survey.release === undefined ? envFilesOf(project, secrets) : []
  const texts = { before, after, all: all(), envFiles }
  return countSecrets(secrets, { ...texts, isCommitted, isLocal, isInPrivateFile }, reasonOf)
}

/** Returns the env files that the deployment uses, and any other that has a secret. */
function envFilesOf(project: Project, secrets: readonly FileSecret[]): string[] {
  const loaded = project.containers().flatMap(({ envFiles }) => envFiles.map((file) => project.pathOf(file)))
  const others = [...project.settings, ...secrets.map(({ file }) => file)].filter((path) => formatOf(path) === 'env')
  return [...new Set([...others, ...loaded])].filter((path) => existsSync(project.at(path)))
}

/** Returns undefined if no step of the plan gave a reason. */
function reasonFor(
  { name, file, line, parts, isInCode }: FileSecret,
  planned: Planned,
  { skip = [], removeOld }: PlanOptions,
): Reason | undefined {
  const { project, survey, env, held, after } = planned
  if (isInCode === true && project.deployment.kind !== 'helm')
    return { why: 'it is written in code, a command or a configuration file' }
  if (file.startsWith('../')) return { why: 'its file is outside the project, where adopt changes nothing' }
  if (survey.inPlace?.keepsLogin === true) return { why: "Airflow's settings are left as they are" }
  if (skip.includes('secrets')) return { why: 'you passed --skip secrets', todo: 'run adopt again without it' }
  if (after.some(({ readsHub }) => !readsHub))
    return { why: 'Airflow does not get its values from Vault yet', todo: 'see the steps above' }
  const isPip = project.deployment.kind === 'elsewhere'
  if (isPip && formatOf(file) === 'cfg') return { why: 'adopt does not edit airflow.cfg' }
  if (isPip && formatOf(file) === 'env' && !project.settings.includes(file))
    return {
      why: `adopt reads only the env files in the project's folder`,
      todo: `if Airflow loads ${file}, move its lines to .env, or run adopt in its folder`,
    }
  const isImported = planned.opened.selection.entries.some(({ origins }) =>
    origins.some(
      ({ place }) =>
        'parts' in place &&
        place.parts?.some((one) => one.file === project.at(file) && one.line <= line && line <= one.lastLine),
    ),
  )
  const isChart = survey.release !== undefined
  if (isChart && name.includes('metadataConnection') && !planned.hub.hub.airflow.options.has(DATABASE_URL))
    return { why: NEEDED_BY_PROBES, todo: 'put the URL into a Secret of your own, and set data.metadataSecretName' }
  const isKey = env.moves.some(
    (one) => holds(one.name, one.value.reveal(), parts.reveal()) && !env.held.some((it) => it.name === one.name),
  )
  if (isChart && (isKey || (removeOld !== true && (isImported || /FERNET_KEY$|metadataConnection/.test(name)))))
    return { why: 'a rollback needs it', todo: `after the upgrade, run ${plenum('adopt --remove-old')}` }
  const same = env.held.filter((one) => holds(one.name, one.value.reveal(), parts.reveal()))
  const own = same.find((one) => one.name === name)
  const entry = held.find((one) =>
    [name, objectOfName(name)?.id].some((id) => id && caselessKey({ ...one, id }) === caselessKey(one)),
  )
  const remark = project.draft.remarks.find(({ where }) =>
    [file, project.at(file)].some((one) => `${where}:`.startsWith(`${one}:${line}:`)),
  )
  const detail = entry?.text ?? remark?.text.replace(/^\S+ was not removed:? /, '')
  const containers = project.containers()
  const isUnused =
    project.deployment.kind === 'compose' &&
    (file === project.draft.dotenv || containers.some(({ envFiles }) => envFiles.includes(project.at(file)))) &&
    containers.every(({ environment }) =>
      [...environment].every(([key, value]) => !holds(key, value.reveal(), parts.reveal())),
    )
  if (own !== undefined || detail === undefined)
    return own ?? same[0] ?? (isUnused ? { why: 'Compose gives it to no container' } : undefined)
  return { why: detail }
}
