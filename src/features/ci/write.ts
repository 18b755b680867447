/**
 * Writes a pipeline file, and declares in plenum.yaml which repository and branch may log in to Vault. Does not connect
 * to Vault.
 */
import { mkdirSync, readdirSync, statSync } from 'node:fs'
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
import {
  APPROLE_VARIABLES,
  gitlabRootText,
  type PipelineDescription,
  pipelineText,
  secretName,
  variablesOf,
  WHEEL_PATTERN,
} from './model/files.ts'
import { collidingNames, limitationsOf } from './model/limits.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, silent, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { warnOfUncommittedFiles } from './committed-files.ts'
import { originOf, locateInRepository } from './repository.ts'
import { declaredPipeline } from './sign-in.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'

export interface WritePipelineOptions {
  readonly system: Pipeline['system']
  readonly project?: string | undefined
  /** `repository` and `branch` default to the values in plenum.yaml, or else to those of the `origin` remote. */
  readonly repository?: string | undefined
  readonly branch?: string | undefined
  readonly approle?: boolean | undefined
  /** The label or tag of a joined runner for the apply job. Implies `approle`. */
  readonly runner?: string | undefined
  /** If true, writes nothing. `written` then lists the files that a real run would write. Default: false. */
  readonly dryRun?: boolean | undefined
  /** Receives warnings about the CI system's limits, such as a secret that is too large for GitHub. */
  readonly observer?: Observer
  /** Asks for confirmation before an existing file is replaced. The old file is saved with the suffix `.before`. */
  readonly mayReplace: (file: string) => Promise<boolean>
}

export interface WrittenPipeline {
  /** The name of the pipeline and of its CI environment. */
  readonly name: string
  readonly branch: string
  readonly written: readonly string[]
  /** The secrets that must be set in the CI environment. */
  readonly secrets: readonly string[]
  /** The mount path of the JWT auth method. Null if the pipeline uses AppRole. */
  readonly mount: string | null
  /** The pipeline file, if it still needs to be included in `.gitlab-ci.yml`. */
  readonly include: string | null
}

/** @throws {CommandError | ProblemsError} */
export async function writePipeline(open: OpenHub, options: WritePipelineOptions): Promise<WrittenPipeline> {
  const { hub, environment } = open
  const { system, project, runner, observer = silent } = options
  const approle = options.approle === true || runner !== undefined
  requirePipelineSupported(open, { ...options, approle })
  const { root, below: folder } = locateInRepository(open)
  const declared = declaredPipeline(open, project)
  const known = declared ?? originOf(open)
  const { repository = known.repository, branch = known.branch ?? 'main' } = options
  for (const text of [branch, folder || [], runner ?? []].flat())
    if (!isPlainName(text))
      throw pipelineSetupError(
        `${JSON.stringify(text)} cannot be used in a pipeline file`,
        'use only letters, digits and _ . / -',
      )
  const edits = new FileEdits(open)
  const source = sourceOfPlenum(root, edits.text(join(root, 'package-lock.json')))
  if (!approle) declare(open, edits, project, { system, repository, branch })
  const name = pipelineName(hub, { environment, project })
  const variables = [...variablesOf(hub, project), ...(approle && runner === undefined ? APPROLE_VARIABLES : [])]
  requireDistinctSecrets(system, variables)
  const file = pipelineFile(system, name)
  const text = pipelineText({ system, name, environment, project, branch, folder, source, approle, runner, variables })
  const files = await replacing(edits, join(root, file), text, options)
  const main = system === 'gitlab' ? edits.text(join(root, '.gitlab-ci.yml')) : undefined
  if (main === '') files.set(join(root, '.gitlab-ci.yml'), gitlabRootText(name))
  if (options.dryRun !== true) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    edits.write()
    for (const [path, content] of files) writePublicFile(path, content)
  }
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

function requirePipelineSupported(open: OpenHub, { project, approle }: WritePipelineOptions): void {
  const { hub, target, environment } = open
  if (target.kind !== 'remote')
    throw pipelineSetupError(
      `CI runners cannot reach ${LOCAL_VAULT[target.kind]} of environment ${environment}`,
      'select an environment that uses a remote Vault, for example -e prod',
    )
  if (approle === true && declaredPipeline(open, project) !== undefined)
    throw pipelineSetupError(
      'cannot use --approle: plenum.yaml declares that this pipeline logs in with its OIDC token',
      `remove ${pipelineKeys(environment, project).join('.')} from plenum.yaml`,
    )
  if (project === undefined) return
  requireProject(hub, project)
  if (hub.teams !== 'apart')
    throw pipelineSetupError(
      'Vault cannot restrict a pipeline to one project unless teams are isolated',
      'set `teams: apart` in plenum.yaml',
    )
}

function requireDistinctSecrets(system: Pipeline['system'], variables: readonly string[]): void {
  const [colliding] = collidingNames(system, variables)
  if (colliding !== undefined)
    throw pipelineSetupError(
      `${colliding.join(' and ')} would map to the same secret on GitHub`,
      'rename one of them: GitHub secret names are case-insensitive, and GITHUB_X is stored as PLENUM_GITHUB_X',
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

function sourceOfPlenum(root: string, lock: string): PipelineDescription['source'] {
  if (/"node_modules\/plenum":\s*\{[^{}]*"resolved":\s*"file:(?!\.\.|\/)[^"]+\.tgz"/.test(lock)) return 'tarball'
  const vendor = join(root, 'vendor')
  const names = statSync(vendor, { throwIfNoEntry: false })?.isDirectory() === true ? readdirSync(vendor) : []
  const wheels = names.filter((name) => /^plenum_cli-.*\.whl$/.test(name))
  if (wheels.length > 1)
    throw pipelineSetupError(`${wheels.length} files match ${WHEEL_PATTERN}`, 'keep one of them, for any platform')
  if (wheels.length === 1) return 'wheel'
  throw pipelineSetupError(
    `this repository has no ${WHEEL_PATTERN}, and its package-lock.json does not install Plenum from a tarball`,
    "copy Plenum's wheel to vendor/ in the root of this repository, and commit it\n`uv build --wheel` in a clone of Plenum builds the wheel",
  )
}

function declare(
  open: OpenHub,
  edits: FileEdits,
  project: string | undefined,
  wanted: Record<string, string | undefined>,
): void {
  if (wanted['repository'] === undefined)
    throw pipelineSetupError('cannot determine the name of this repository from git', 'pass --repository OWNER/NAME')
  for (const [key, value] of Object.entries(wanted))
    edits.edit(open.hub.file, (text) => setValue(text, [...pipelineKeys(open.environment, project), key], value))
  edits.result()
}

async function replacing(
  edits: FileEdits,
  path: string,
  text: string,
  { mayReplace, dryRun }: WritePipelineOptions,
): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  const old = edits.text(path)
  if (old.replaceAll('\r\n', '\n') === text) return files
  if (old === '') return files.set(path, text)
  if (dryRun === true || (await mayReplace(shown(path)))) return files.set(`${path}.before`, old).set(path, text)
  throw pipelineSetupError(
    `${shown(path)} already exists with different content, so nothing was written`,
    'pass --yes to replace the file; a copy of the old file is saved',
  )
}

function pipelineSetupError(text: string, hint: string): CommandError {
  return new CommandError('pipeline-setup', text, { hint, status: 2 })
}
