/** Gives the hub that an import creates in a Compose or Astro project the Vault service, as `plenum adopt` would. */
import { existsSync, readdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { envSourceOf } from '../../core/runtime/process-env.ts'
import { requireDocker } from '../../core/runtime/service/docker.ts'
import { setValue } from '../../hub/index.ts'
import { chosenComposeFiles, readContainers } from '../../sources/read/index.ts'
import { diskFilesWith } from './files.ts'
import { locateHub } from './import-hub.ts'
import type { ImportOptions } from './options.ts'

/** @throws {CommandError} if such a hub cannot have its Vault on this machine */
export async function withNewVault(options: ImportOptions, signal: AbortSignal): Promise<ImportOptions> {
  const { folder, file } = locateHub(options)
  if (existsSync(file) || !runsInContainers(folder, options)) return options
  const env = envSourceOf(options)
  if (!env.get('VAULT_ADDR')) await requireDocker(env.all(), { folder, pull: options.dryRun !== true, signal })
  const amend = (text: string): string =>
    setValue(setValue(text, ['environments', 'dev', 'vault'], 'service'), ['airflow', 'compose'], true)
  return { ...options, amend }
}

function runsInContainers(folder: string, options: ImportOptions): boolean {
  if (existsSync(join(folder, '.astro/config.yaml'))) return true
  const scope = { env: envSourceOf(options), files: diskFilesWith(new Map()) }
  const paths = chosenComposeFiles(folder, readdirSync(folder), scope)
  const files = paths.flatMap((path) => scope.files.read(resolve(folder, path)) ?? [])
  return readContainers(files, scope).some(({ isAirflow }) => isAirflow)
}
