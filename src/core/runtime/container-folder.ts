/**
 * Writes the folder that Airflow's containers mount. The mount path is the same in every container and on every
 * machine. Invariant: the folder is world-readable but is inside a private parent folder. The private parent keeps out
 * the other users of this machine. A container mounts the inner folder directly, so any user in the container can read
 * it.
 */
import { chmodSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { backendKwargs, type KwargsOptions } from '../../airflow/index.ts'
import { readsKwargsCommand } from '../../airflow/settings.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { readWithinLimit } from '../../base/text/index.ts'

export const MOUNTED = {
  /** The path of the folder in a container. */
  target: '/run/plenum',
  kwargs: 'backend_kwargs.json',
  /** An env file that sets `AIRFLOW__SECRETS__BACKEND_KWARGS`, for Airflow versions that need the kwargs inline. */
  envFile: 'backend_kwargs.env',
} as const

/** Writes the backend kwargs to the folder and copies the certificates specified in `options` into it. */
export function writeContainerFolder(folder: string, options: KwargsOptions): void {
  mkdirSync(folder, { recursive: true })
  chmodSync(folder, 0o755)
  const write = (name: string, text: string): string => {
    writePrivateFile(join(folder, name), text, 0o644)
    return `${MOUNTED.target}/${name}`
  }
  const copy = (name: string, file: string | undefined): string | undefined =>
    file === undefined ? undefined : write(name, readWithinLimit(file).toString())
  const certificates = { caCert: copy('ca.pem', options.caCert), clientCert: copy('client.pem', options.clientCert) }
  const kwargs = backendKwargs({ ...options, ...certificates }).reveal()
  write(MOUNTED.kwargs, kwargs)
  if (readsKwargsCommand(options.airflowVersion)) return
  // Compose reads a single-quoted value literally.
  const line = JSON.stringify(JSON.parse(kwargs)).replaceAll("'", String.raw`\u0027`)
  write(MOUNTED.envFile, `AIRFLOW__SECRETS__BACKEND_KWARGS='${line}'\n`)
}
