/** Writes the file of a pipeline, and declares in plenum.yaml whom Vault is to admit. Asks no Vault. */
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  isPlainName,
  type Pipeline,
  pipelineFile,
  pipelineKeys,
  pipelineName,
  readEnvLayers,
  setValue,
} from '../../hub/index.ts'
import { APPROLE_VARIABLES, gitlabRootText, pipelineText, secretName, variablesOf } from './model/files.ts'
import { collidingNames, limitationsOf } from './model/limits.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, silent, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { warnOfUncommittedFiles } from './committed-files.ts'
import { originOf, placeInRepository } from './repository.ts'
import { declaredPipeline } from './sign-in.ts'

export interface WritePipelineOptions {
  readonly system: Pipeline['system']
  readonly project?: string | undefined
  /** Default for both: what plenum.yaml declares, else what git knows of `origin`. */
  readonly repository?: string | undefined
  readonly branch?: string | undefined
  readonly approle?: boolean | undefined
  /** Gets the warnings about what the CI system cannot store or isolate. */
  readonly observer?: Observer
  /** Is asked before a different file is replaced. The old text is kept beside it, as `.before`. */
  readonly mayReplace: (file: string) => Promise<boolean>
}

export interface WrittenPipeline {
  /** Also the name of its environment in CI. */
  readonly name: string
  readonly branch: string
  readonly written: readonly string[]
  /** What has to be set in that environment. */
  readonly secrets: readonly string[]
  /** The JWT method. Null with AppRole. */
  readonly mount: string | null
  /** The file that `.gitlab-ci.yml` has yet to include. */
  readonly include: string | null
}

/** @throws {CommandError | ProblemsError} */
export async function writePipeline(open: OpenHub, options: WritePipelineOptions): Promise<WrittenPipeline> {
  const { hub, environment } = open
  const { system, project, approle = false, observer = silent } = options
  requireFit(open, options)
  const { root, below: folder } = placeInRepository(open)
  const declared = declaredPipeline(open, project)
  const known = declared ?? originOf(open)
  const { repository = known.repository, branch = known.branch ?? 'main' } = options
  for (const text of folder === '' ? [branch] : [branch, folder])
    if (!isPlainName(text))
      throw unfit(`${JSON.stringify(text)} cannot stand in a pipeline`, 'use letters, digits and _ . / -')
  const edits = new FileEdits(open)
  requireTarball(edits.text(join(root, 'package-lock.json')))
  if (!approle) declare(open, edits, project, { system, repository, branch })
  const name = pipelineName(hub, { environment, project })
  const variables = [...variablesOf(hub, project), ...(approle ? APPROLE_VARIABLES : [])]
  requireDistinctSecrets(system, variables)
  const file = pipelineFile(system, name)
  const text = pipelineText({ system, name, environment, project, branch, folder, approle, variables })
  const files = await replacing(edits, join(root, file), text, options)
  const main = system === 'gitlab' ? edits.text(join(root, '.gitlab-ci.yml')) : undefined
  if (main === '') files.set(join(root, '.gitlab-ci.yml'), gitlabRootText(name))
  mkdirSync(dirname(join(root, file)), { recursive: true })
  edits.write()
  for (const [path, content] of files) writePublicFile(path, content)
  warnOfLimits(open, system, variables, observer)
  warnOfUncommittedFiles(open, { project, observer })
  return {
    name,
    branch,
    written: [...edits.paths, ...files.keys()].map((path) => shown(path)),
    secrets: variables.map((variable) => secretName(system, variable)),
    mount: approle ? null : (declared?.mount ?? system),
    include: main !== '' && main?.includes(file) === false ? file : null,
  }
}

function requireFit(open: OpenHub, { project, approle }: WritePipelineOptions): void {
  const { hub, target, environment } = open
  if (target.kind === 'embedded')
    throw unfit(
      `no runner reaches the embedded server of ${environment}`,
      'choose an environment with an address: -e prod',
    )
  if (approle === true && declaredPipeline(open, project) !== undefined)
    throw unfit(
      'this pipeline is declared to sign in with its own token',
      `remove ${pipelineKeys(environment, project).join('.')}`,
    )
  if (project === undefined) return
  requireProject(hub, project)
  if (hub.teams !== 'apart') throw unfit('Vault cannot keep a pipeline to one project', 'it needs  teams: apart')
}

function requireDistinctSecrets(system: Pipeline['system'], variables: readonly string[]): void {
  const [colliding] = collidingNames(system, variables)
  if (colliding !== undefined)
    throw unfit(
      `${colliding.join(' and ')} would get the same secret on GitHub`,
      'rename one: GitHub ignores the letter case of secret names, and GITHUB_X is stored as PLENUM_GITHUB_X',
    )
}

function warnOfLimits(
  { hub, env, files }: OpenHub,
  system: Pipeline['system'],
  variables: readonly string[],
  observer: Observer,
): void {
  const layers = readEnvLayers(hub.envFiles, env, files)
  const values = new Map(
    variables.map((name) => {
      const found = layers.get(name)
      return [name, found?.kind === 'value' && found.value.reveal() !== '' ? found.value : undefined]
    }),
  )
  for (const { text, hint } of limitationsOf({ system, values, areTeamsApart: hub.teams === 'apart' }))
    warn(observer, text, hint, 'pipeline-limit')
}

function requireTarball(lock: string): void {
  if (/"node_modules\/plenum":\s*\{[^{}]*"resolved":\s*"file:(?!\.\.|\/)[^"]+\.tgz"/.test(lock)) return
  throw unfit(
    'package-lock.json does not take Plenum from a tarball in this repository',
    "the name plenum on npm's registry is somebody else's: run `npm pack` in a clone of Plenum, put the file into vendor/,\nand run `npm install --prefix . ./vendor/plenum-*.tgz` in the root of this repository",
  )
}

function declare(
  open: OpenHub,
  edits: FileEdits,
  project: string | undefined,
  wanted: Record<string, string | undefined>,
): void {
  if (wanted['repository'] === undefined)
    throw unfit('git does not know the name of this repository', 'add --repository OWNER/NAME')
  for (const [key, value] of Object.entries(wanted))
    edits.edit(open.hub.file, (text) => setValue(text, [...pipelineKeys(open.environment, project), key], value))
  edits.result()
}

async function replacing(
  edits: FileEdits,
  path: string,
  text: string,
  { mayReplace }: WritePipelineOptions,
): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  const old = edits.text(path)
  if (old.replaceAll('\r\n', '\n') === text) return files
  if (old === '') return files.set(path, text)
  if (await mayReplace(shown(path))) return files.set(`${path}.before`, old).set(path, text)
  throw unfit(`${shown(path)} is there and differs, so nothing was written`, '--yes replaces it, and keeps a copy')
}

function unfit(text: string, hint: string): CommandError {
  return new CommandError('pipeline-setup', text, { hint, status: 2 })
}
