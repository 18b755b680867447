/** Finds the DAG code that lists the rows of variables, as `Variable.keys` does. It would miss a deleted row. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { readDagCode } from '../../sources/dags/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'
import { gatherFacts, projectFiles } from '../doctor/index.ts'
import type { OpenedImport } from './opened-import.ts'
import type { ImportOptions } from './options.ts'

/** Searches the import's DAG files, the hub's folder, the compose project and Airflow's home. */
export async function findListings(
  { hub, env }: OpenHub,
  opened: OpenedImport,
  { compose, airflowHome }: ImportOptions,
): Promise<(id: string) => string | undefined> {
  const folders = [hub.folder, compose ?? [], airflowHome === undefined ? [] : join(airflowHome, 'dags')].flat()
  const uses = [...(await readDagCode(opened.dags().map(({ path, text }) => ({ path: shown(path), text })))).uses]
  for (const folder of new Set(folders.filter(existsSync).map((one) => resolve(one)))) {
    const { dags } = await gatherFacts(projectFiles(folder, env.all()))
    uses.push(...dags.uses.map((use) => ({ ...use, file: shown(join(folder, use.file)) })))
  }
  const listings = uses.filter(({ how }) => how === 'listed')
  return (id) => {
    const use = listings.find((one) => matchesText(one.id, id))
    return use && `${use.file}:${use.line}`
  }
}
