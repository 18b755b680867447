/**
 * Decides whether an environment's embedded server must keep running. `status`, `verify` and `why` share this rule.
 *
 * The `started-by` file next to the store records which command starts the server for Airflow: `run` (on demand) or
 * `up` (permanently). If the file is missing, plenum.yaml decides.
 *
 * Invariant: `run` is recorded only if no earlier command has written the server's address to Airflow's settings. Once
 * Airflow has the address, it expects the server to stay up.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../../base/text/index.ts'
import type { OpenHub } from '../open-hub.ts'
import { hasStore, prepareHome } from '../store-location.ts'

type Starter = 'run' | 'up'

/**
 * Returns true if the server is started on demand, so that a stopped server is normal. Otherwise `plenum up` should
 * keep it running.
 */
export function isOnDemand(open: OpenHub): boolean {
  const starter = starterOf(open)
  if (starter !== undefined) return starter === 'run'
  return isOnDemandByDefault(open) || (isUnannounced(open) && hasStore(open.run.home))
}

function isOnDemandByDefault({ hub, environment, stores }: OpenHub): boolean {
  return hub.store !== undefined || environment !== stores.first
}

/** Call it before writing Airflow's settings for a server that need not keep running. */
export function keepOnDemand(open: OpenHub): void {
  if (open.target.kind !== 'embedded') return
  if (isUnannounced(open) && starterOf(open) === undefined && !isOnDemandByDefault(open)) recordStarter(open, 'run')
}

/** Returns true if no command has written this server's address to Airflow's settings yet. */
export function isUnannounced({ run }: OpenHub): boolean {
  return !existsSync(run.portFile)
}

export function recordStarter(open: OpenHub, starter: Starter): void {
  prepareHome(open)
  writePrivateFile(fileOf(open), `${starter}\n`)
}

/** Deletes the `started-by` file, but only if it names the command `starter`. */
export function forgetStarter(open: OpenHub, starter: Starter): void {
  if (starterOf(open) === starter) rmSync(fileOf(open), { force: true })
}

export function starterOf(open: OpenHub): Starter | undefined {
  if (!existsSync(fileOf(open))) return undefined
  return readStoredFile(fileOf(open), MAX_RECORD_SIZE).toString().trim() === 'run' ? 'run' : 'up'
}

function fileOf({ run }: OpenHub): string {
  return join(run.home, 'started-by')
}
