/**
 * Decides whether an environment's embedded server has to keep running. `status`, `verify` and `why` share this rule.
 *
 * The file `started-by` beside the store says how Airflow gets its server: `run` or `up`. Without it, plenum.yaml decides.
 *
 * Invariant: `run` is never recorded for a server whose address Airflow may have from an earlier command.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import type { OpenHub } from './open-hub.ts'

type Starter = 'run' | 'up'

/** Whether a stopped server is normal. Otherwise `plenum up` is meant to keep it running. */
export function isOnDemand(open: OpenHub): boolean {
  const starter = starterOf(open)
  if (starter !== undefined) return starter === 'run'
  return open.hub.store !== undefined || open.environment !== open.stores.first
}

/** Whether no command has written this server's address to Airflow's settings yet. */
export function isUnannounced({ run }: OpenHub): boolean {
  return !existsSync(run.portFile)
}

export function recordStarter(open: OpenHub, starter: Starter): void {
  makePrivateFolder(open.run.home)
  writePrivateFile(fileOf(open), `${starter}\n`)
}

/** Leaves a record of the other starter as it is. */
export function forgetStarter(open: OpenHub, starter: Starter): void {
  if (starterOf(open) === starter) rmSync(fileOf(open), { force: true })
}

function starterOf(open: OpenHub): Starter | undefined {
  if (!existsSync(fileOf(open))) return undefined
  return readStoredFile(fileOf(open), MAX_RECORD_SIZE).toString().trim() === 'run' ? 'run' : 'up'
}

function fileOf({ run }: OpenHub): string {
  return join(run.home, 'started-by')
}
