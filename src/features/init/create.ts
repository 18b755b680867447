/** Creates a hub's plenum.yaml and ignore files. Does not start a server or overwrite any file. */
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { usageError } from '../../base/findings/failure.ts'
import { findAirflow } from '../../core/runtime/find-python.ts'
import { readKnownStores, writeKnownStores } from '../../core/runtime/embedded/known-stores.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type FoundHub, nearestHub, openHubText, shown } from '../../core/runtime/open-hub.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'
import { addToIgnoreFile, keepOutOfImages } from '../../core/runtime/run-folder.ts'
import { hasStore, homesIn, newStoreName } from '../../core/runtime/store-location.ts'
import { AUTO_PYTHON, isProjectName, PROJECT_NAME_FORM } from '../../hub/index.ts'
import { chooseVersions, versionsAt } from '../../sources/read/index.ts'
import { locateAirflow, locationOfDeployment } from '../adopt/index.ts'
import { type Facts, gatherFacts, projectFiles } from '../doctor/index.ts'
import { hubNameOf } from '../import/index.ts'
import { type NewHub, newHubText } from './template.ts'
import { requireWritable } from '../../base/system/atomic-write.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { dismissEarlierStores } from '../../core/runtime/service/earlier-store.ts'

export interface InitOptions extends ProcessEnvOptions {
  /** The hub's name. By default it is derived from the folder name. */
  readonly name?: string | undefined
  /** The name of the first project. Default: `main`. */
  readonly project?: string | undefined
  /** If true, nothing is written, and the result lists the files that would be written. Default: false. */
  readonly dryRun?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

export interface HubDraft extends NewHub, FoundHub {
  /** The path of the plenum.yaml in a parent folder, if there is one. */
  readonly outerHub: string | undefined
  /**
   * What the folder already contains. `configured` means that the folder's files configure Airflow, or define
   * connections or variables. `plenum adopt` would move those definitions to Vault.
   */
  readonly existing: 'none' | 'dags' | 'configured'
}

/** Inspects the folder and returns the settings for the new hub, without writing anything. @throws {CommandError} */
export async function draftHub(found: FoundHub, options: InitOptions): Promise<HubDraft> {
  const { folder } = found
  const { name = hubNameOf(basename(folder)), project = defaultProject([]) } = options
  requireName('--name', name)
  requireName('--project', project)
  if (/-project(?:-|$)/.test(name))
    throw usageError('a hub name cannot contain "-project"', `use ${name.replaceAll('-project', '_project')}`)
  let nearest = folder
  while (!existsSync(nearest)) nearest = dirname(nearest)
  if (!statSync(nearest).isDirectory())
    throw usageError(`${shown(nearest)} is not a folder`, 'set --hub to the folder for the new hub')
  const env = processEnvOf(options)
  const facts = existsSync(folder) ? await gatherFacts(projectFiles(folder, env)) : undefined
  const installed = facts?.hasAirflowImage === true ? undefined : await findAirflow(folder, env, options.signal)
  options.signal?.throwIfAborted()
  const { airflow, provider, sources } = chooseVersions(
    [...versionsAt(shown(installed?.python ?? ''), installed), ...versionsAt("the project's files", facts)],
    { airflow: undefined, provider: undefined },
  )
  const versions = {
    airflow: { version: airflow, source: sources.airflow },
    provider: { version: provider, source: sources.provider },
  }
  const outerHub = nearestHub(dirname(folder))?.file
  const deployments = existsSync(folder) ? locateAirflow(folder, { processEnv: env, environment: 'dev' }) : []
  const [deployment] = deployments.filter(({ kind }) => kind === 'compose' || kind === 'astro')
  const onHost = installed === undefined ? undefined : { python: AUTO_PYTHON }
  return {
    ...found,
    name,
    project,
    store: deployment === undefined ? newStoreName(name) : undefined,
    versions,
    location: deployment === undefined ? onHost : locationOfDeployment(deployment),
    outerHub,
    existing: facts === undefined ? 'none' : existingIn(facts),
  }
}

export interface CreatedHub {
  /** The files that were created or extended. */
  readonly files: readonly string[]
  /** The name of the store used by an earlier plenum.yaml in this folder, if the store still exists. */
  readonly earlierStore: string | undefined
}

/** @throws {CommandError | ProblemsError} */
export function createHub(draft: HubDraft, options: Pick<InitOptions, 'processEnv' | 'dryRun'>): CreatedHub {
  const { dryRun = false } = options
  const { folder, file } = draft
  const text = newHubText(draft)
  const open = openHubText(draft, text, { processEnv: options.processEnv, environment: 'dev' }, silent, 'unchecked')
  const { config, run } = open
  if (!dryRun) {
    if (draft.store === undefined) dismissEarlierStores(open)
    mkdirSync(folder, { recursive: true })
    writeFileSync(file, text, { flag: 'wx' })
  } else if (existsSync(folder)) requireWritable(file)
  const files = [file, ...addToIgnoreFile(join(folder, '.gitignore'), dryRun), ...keepOutOfImages(folder, true, dryRun)]
  // Plenum remembers which stores (embedded server data) this folder has used. Clear that list, so that the new hub
  // does not report an old store as missing.
  const earlier = readKnownStores(config, { folder })?.folder
  if (!dryRun) writeKnownStores(config, { folder }, undefined)
  const isKept = earlier !== undefined && earlier !== run.path && homesIn(earlier).some(hasStore)
  return { files, earlierStore: isKept ? basename(earlier) : undefined }
}

function requireName(option: string, name: string): void {
  if (!isProjectName(name)) throw usageError(`invalid ${option} ${JSON.stringify(name)}`, `use ${PROJECT_NAME_FORM}`)
}

function existingIn({ definitions, services, settings, dags }: Facts): HubDraft['existing'] {
  const isConfigured =
    definitions.some(({ store }) => store !== 'hub') ||
    services.some(({ isAirflow }) => isAirflow) ||
    settings.some(({ name }) => name.startsWith('AIRFLOW__'))
  if (isConfigured) return 'configured'
  return dags.files.length > 0 ? 'dags' : 'none'
}
