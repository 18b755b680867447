/**
 * Finds declared connections and variables that are also set as environment variables.
 *
 * Airflow queries Vault first. With the provider's backend, it silently falls back to the environment variable if Vault
 * is unreachable, and that value may be outdated. Only the names of variables are checked, never their values.
 */
import { connectionEnvName, variableEnvName } from '../../airflow/index.ts'
import {
  type DeclaredEntry,
  type EnvSource,
  type Hub,
  type HubFiles,
  isSampleFile,
  readEnvLayers,
} from '../../hub/index.ts'
import { addressOf } from './address.ts'
import type { Shadow } from './plan.ts'

export function shadowsOf(hub: Hub, env: EnvSource, files: HubFiles): Shadow[] {
  const places = readEnvLayers(hub.envFiles, env, files).files
  return hub.entries.flatMap((entry): Shadow[] => {
    const variable = envName(entry)
    if (variable === undefined) return []
    const where = places
      .filter(({ path, content }) => content?.values.has(variable) === true && !isSampleFile(path))
      .map(({ path }) => shortPath(hub, path))
    if (env.get(variable) !== undefined) where.unshift('the environment')
    return where.map((place) => ({ address: addressOf(entry.kind, entry.id), variable, where: place }))
  })
}

function envName({ kind, id }: DeclaredEntry): string | undefined {
  if (kind === 'connection') return connectionEnvName(id)
  return kind === 'variable' ? variableEnvName(id) : undefined
}

function shortPath(hub: Hub, path: string): string {
  return path.startsWith(`${hub.folder}/`) ? path.slice(hub.folder.length + 1) : path
}
