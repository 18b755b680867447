/**
 * Finds the settings that `plenum up` wrote and that no longer lead Airflow to its Vault. They name files by absolute
 * paths, so moving the hub's folder breaks them while the credentials still work.
 */
import { existsSync } from 'node:fs'
import { kwargsFileOf } from '../../airflow/index.ts'
import { parseRecord } from '../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { type HubAccess, type HubRole, readersOf } from '../../hub/index.ts'
import { realPath } from '../runtime/consent-records.ts'
import { callFor, type OpenHub, shown } from '../runtime/open-hub.ts'
import { addressAt, readPort } from '../runtime/ports.ts'
import { airflowCredentialsDir, filesOnAirflow, settingsFile } from './airflow-files.ts'

export interface OutdatedSettings {
  readonly role: HubRole
  readonly text: string
  readonly hint: string
}

export function findOutdatedSettings(hub: OpenHub, access: HubAccess): OutdatedSettings[] {
  const hint = `run \`${callFor('up', hub)}\` to rewrite the settings, then restart Airflow`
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
  // Folders that share a store share its port, and `plenum up --port` rewrites only its own folder's settings.
  const port = hub.target.kind === 'embedded' ? readPort(hub.run) : undefined
  if (port === undefined || parseRecord(read(kwargs))?.['url'] === addressAt(port)) return undefined
  return `${shown(kwargs)} does not point to the embedded server at ${addressAt(port)}`
}
