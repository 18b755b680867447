/**
 * Finds settings written by `plenum up` that no longer connect Airflow to Vault. The settings contain absolute paths,
 * so moving the hub's folder breaks them even though the credentials are still valid.
 */
import { existsSync } from 'node:fs'
import { kwargsFileOf } from '../../airflow/index.ts'
import { parseRecord } from '../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { type HubAccess, type HubRole, readersOf } from '../../hub/index.ts'
import { realPath } from '../runtime/consent-records.ts'
import { commandLineFor, type OpenHub, shown } from '../runtime/open-hub.ts'
import { addressAt, readPort } from '../runtime/ports.ts'
import { airflowCredentialsDir, filesOnAirflow, settingsFile } from './airflow-files.ts'

export interface OutdatedSettings {
  readonly role: HubRole
  readonly text: string
  readonly hint: string
}

export function findOutdatedSettings(hub: OpenHub, access: HubAccess): OutdatedSettings[] {
  const hint = `run \`${commandLineFor('up', hub)}\` to rewrite the settings, then restart Airflow`
  return readersOf(access).flatMap((role) => {
    const text = problemOf(hub, role)
    return text === undefined ? [] : { role, text, hint }
  })
}

const read = (file: string): string => readStoredFile(file, MAX_RECORD_SIZE).toString()

function problemOf(hub: OpenHub, role: HubRole): string | undefined {
  const file = settingsFile(hub, role)
  const named = existsSync(file) ? kwargsFileOf(read(file)) : undefined
  if (named === undefined) return undefined
  const { kwargs } = filesOnAirflow(hub, role)
  if (airflowCredentialsDir(hub) === undefined && !existsSync(named))
    return `${shown(file)} points to ${named}, which does not exist`
  if (realPath(named) !== realPath(kwargs)) return `${shown(file)} points to ${named}, not to ${kwargs}`
  // Several checkouts can share one embedded server. `plenum up --port` changes the port for all of them, but updates
  // Airflow's settings only in the checkout where it runs.
  const port = hub.target.kind === 'embedded' ? readPort(hub.run) : undefined
  if (port === undefined || parseRecord(read(kwargs))?.['url'] === addressAt(port)) return undefined
  return `${shown(kwargs)} does not point to the embedded server at ${addressAt(port)}`
}
