/** Reports which secrets a plan takes out of the project's files. */
import { posix } from 'node:path'
import { git } from '../../../base/system/git.ts'
import { decodeLossy } from '../../../base/text/index.ts'
import { isSampleFile } from '../../../hub/index.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { type CodeFile, objectOfName } from '../../../sources/dags/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import { KEEP, type Reason } from '../env/model/env-moves.ts'
import { type FileSecret, holds, isDistinctive } from '../model/file-secrets.ts'
import { countSecrets, type SecretCount } from './model/secret-count.ts'
import { formatOf } from '../model/settings.ts'
import type { Planned, PlanOptions } from '../plan.ts'
import { hasOtherEnvFile } from '../fix/safe-edits.ts'

/** Call before the files are written. */
export function secretsLeft(planned: Planned, options: PlanOptions): SecretCount {
  const after = (path: string): string => decodeLossy(planned.project.draftedFile(path))
  const starters = planned.survey.code.filter(({ text }) => hasOtherEnvFile(text))
  return count(planned, after, (one) => reasonFor(one, planned, starters, options))
}

/** The count for an adoption whose edits were reverted. */
export function secretsKept(planned: Planned): SecretCount {
  const after = (path: string): string => decodeLossy(planned.project.originalFile(path))
  return count(planned, after, () => ({ why: 'the edits were reverted', todo: 'see the steps above' }))
}

function count(
  { project, survey }: Planned,
  after: (path: string) => string,
  reasonOf: (secret: FileSecret) => Reason,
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
  return countSecrets(survey.secrets, { before, after, all: all(), isCommitted }, reasonOf)
}

/** `starters` are the scripts that give Compose another env file. */
function reasonFor(
  { name, file, line, parts, isInCode }: FileSecret,
  planned: Planned,
  starters: readonly CodeFile[],
  { skip = [], removeOld }: PlanOptions,
): Reason {
  const { project, survey, env, held, after } = planned
  if (isInCode === true && project.deployment.kind !== 'helm')
    return { why: 'it is written in code or a command', todo: 'move it to a variable in .env, then run adopt again' }
  if (skip.includes('secrets')) return { why: 'you passed --skip secrets', todo: 'run adopt again without it' }
  if (after.some(({ readsHub }) => !readsHub) || survey.unseen.length > 0)
    return { why: 'Airflow does not get its values from Vault yet', todo: 'see the steps above' }
  const isImported = planned.opened.selection.entries.some(({ origins }) =>
    origins.some(
      ({ place }) =>
        'parts' in place &&
        place.parts?.some((one) => one.file === project.at(file) && one.line <= line && line <= one.lastLine),
    ),
  )
  if (survey.release !== undefined && removeOld !== true && (isImported || /FERNET_KEY$|metadataConnection/.test(name)))
    return { why: 'a rollback needs it', todo: 'after the upgrade, run `plenum adopt --remove-old`' }
  const same = env.held.filter((one) => holds(one.name, one.value.reveal(), parts.reveal()))
  const own =
    env.held.find((one) => one.name === name && same.includes(one)) ?? env.held.find((one) => one.name === name)
  const entry = held.find((one) =>
    [name, objectOfName(name)?.id].some((id) => id && caselessKey({ ...one, id }) === caselessKey(one)),
  )
  const remark = project.draft.remarks.find(({ where }) => `${where}:`.startsWith(`${file}:${line}:`))
  const detail = entry?.text ?? remark?.text.replace(/^\S+ was not removed:? /, '')
  const known: Reason | undefined =
    own ??
    (detail === undefined
      ? (same[0] ?? (formatOf(file) === 'env' ? env.outside(name) : undefined))
      : { why: detail, todo: KEEP })
  if (known !== undefined) return { why: known.why, todo: known.todo, ...(known.couldMove && { couldMove: true }) }
  if (project.deployment.kind === 'helm') return { why: 'the chart needs it', todo: 'use a Kubernetes Secret' }
  if (name === file)
    return {
      why: "none of Airflow's variables has a path at which Airflow can open this file",
      todo: 'pass such a path, then run adopt again',
    }
  if (formatOf(file) === 'cfg') return { why: 'Airflow may read it from this file', todo: KEEP }
  const starter = starters.find(({ text }) => text.includes(posix.basename(file)))
  if (starter !== undefined) return { why: `${starter.path} may pass this file to Compose with --env-file`, todo: KEEP }
  return { why: 'this Airflow does not get it', todo: `delete it if nothing reads it, or ${KEEP}` }
}
