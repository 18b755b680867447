/** Finds the ids that a hub's DAG code needs from Vault. */
import { hash } from 'node:crypto'
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { DagId } from '../../core/health/context.ts'
import type { DagCode } from '../../core/kubernetes/check-sharing.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { secretEnvVars } from '../../hub/env-vars.ts'
import { readingCode } from '../../sources/clean-up/index.ts'
import { type Facts, type FolderFiles, gatherFacts, projectFiles } from '../doctor/index.ts'
import { joinUses, type Needed } from './join.ts'
import { withoutSamples } from './samples.ts'

const CACHE_NAME = 'dag-ids'

/** Lists the hub's folder without the hub's own files, which are already loaded and can be large. */
export function filesBesideHub({ hub, env }: OpenHub): FolderFiles {
  const files = projectFiles(hub.folder, env.all())
  const own = new Set([hub.file, ...hub.projects.map(({ file }) => file)])
  return { ...files, paths: files.paths.filter((path) => !own.has(resolve(hub.folder, path))) }
}

/** An id is `missing` if it is defined nowhere, or only in plenum.yaml or Vault. */
export function neededFromHub({ hub }: OpenHub, facts: Facts): Needed[] {
  const definitions = withoutSamples(facts, hub.folder, hub.envFiles).filter(
    ({ store }) => store !== 'hub' && store !== 'vault',
  )
  return joinUses(facts.dags.uses, { definitions, envVars: secretEnvVars(hub), hasHub: true, valueless: [] })
}

/** Returns undefined if the hub's folder has no DAG code. */
export async function findDagCode(hub: OpenHub): Promise<DagCode | undefined> {
  const folder = filesBesideHub(hub)
  const { dags } = await gatherFacts(folder)
  const files = readingCode(dags.files.map((path) => ({ path, text: folder.read(path) ?? '' })))
  return files.length === 0 ? undefined : { ...dags, files }
}

/** Reads no file while the folder is unchanged. */
export async function findDagIds(hub: OpenHub): Promise<readonly DagId[]> {
  const files = filesBesideHub(hub)
  if (!files.paths.some((path) => path.endsWith('.py'))) return []
  // A running Airflow keeps writing to its database and logs.
  const stamps = files.paths
    .filter((path) => !/\.(?:db(?:-\w+)?|log|out|err|pid)$/.test(path))
    .map((path) => [path, statSync(resolve(files.folder, path), { throwIfNoEntry: false })?.ctimeMs])
  const listed = secretEnvVars(hub.hub).map(({ name }) => name)
  const key = hash('sha256', JSON.stringify([hub.hub.envFiles, listed, stamps]), 'buffer')
  const cached = files.cache?.read(CACHE_NAME, key) as DagId[] | undefined
  if (cached !== undefined) return cached
  const ids = neededFromHub(hub, await gatherFacts(files)).flatMap(({ kind, id, state }) =>
    state === 'missing' && kind !== 'environment' ? { kind, id } : [],
  )
  files.cache?.write(CACHE_NAME, key, ids)
  return ids
}
