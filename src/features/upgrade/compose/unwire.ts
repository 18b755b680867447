/** Removes what only the Compose wirings of earlier releases had. Today's wiring replaces their settings and mounts. */
import { OLD_ENVIRONMENT } from '../../../core/runtime/old-wiring.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { writtenAt } from '../../../hub/index.ts'
import { isMapping } from '../../../hub/value.ts'
import { composeFilesOf, type Project, setSetting, SharedYaml, textOf, withEnvironment } from '../../adopt/index.ts'
import { KEYS_VARIABLE } from './old-service.ts'

/** The name under which containers reached the embedded server. */
export const HOST_NAME = 'host.docker.internal'
/** The one-shot service that made `docker compose up` fail without the embedded server. */
const GATE = 'plenum-up-must-be-running'
/** The `.env` variable with the folder from which 0.1.1 mounted the credentials. */
const FOLDER_VARIABLE = 'PLENUM_PROJECT_FOLDER'
const VOLUMES = ['openbao-data', 'openbao-logs']

interface NewVault {
  readonly environment: string
  readonly vault: 'service' | 'embedded'
  /** Whether the `compose` environment goes, and leaves its settings to `environment`. */
  readonly mergesOld: boolean
}

/** Returns plenum.yaml without the keys that opened the embedded server to containers. */
export function withVaultKind(original: string, { environment, vault, mergesOld }: NewVault): string {
  const old = mergesOld ? writtenAt(original, ['environments', OLD_ENVIRONMENT]) : undefined
  const settings = { ...(isMapping(old) && old), vault, containers: undefined, listen: undefined }
  return Object.entries(settings).reduce(
    (text, [key, value]) =>
      writtenAt(text, ['environments', environment, key]) === value
        ? text
        : withEnvironment(text, [environment, key], value),
    old === undefined ? original : withEnvironment(original, [OLD_ENVIRONMENT], undefined),
  )
}

/** With `keepsHost`, Airflow can still reach this machine by name. @throws {NotEditable} */
export function unwire(project: Project, keepsHost: boolean): void {
  const { draft } = project
  const airflow = project.airflow().map(({ name }) => name)
  const files = new Map(composeFilesOf(project).map((path) => [path, new SharedYaml(draft.read(path))]))
  removeOldService([...files.values()])
  for (const [path, yaml] of files) {
    removeGate(yaml)
    for (const service of airflow) {
      removeFolderMount(yaml, service)
      if (!keepsHost) removeHost(yaml, service)
    }
    draft.write(path, yaml.text)
  }
  // Today's wiring replaces the backend's setting.
  const rest = [...files.values()].map(({ text }) => text.replaceAll(/BACKEND_KWARGS_CMD.*/g, '')).join()
  for (const name of [FOLDER_VARIABLE, KEYS_VARIABLE])
    if (draft.variable(name) !== '' && !rest.includes(name)) setSetting(draft, draft.dotenv, name, undefined)
}

function removeGate(yaml: SharedYaml): void {
  for (const name of yaml.keysAt(['services'])) {
    const keys = ['services', name, 'depends_on']
    yaml.remove(yaml.keysAt(keys).join() === GATE ? keys : [...keys, GATE])
  }
  yaml.remove(['services', GATE])
}

/** Docker keeps the volumes, and with them the old data. */
function removeOldService(files: readonly SharedYaml[]): void {
  const service = ['services', VAULT_SERVICE]
  if (!files.some((yaml) => textOf(yaml.at([...service, 'volumes'])).includes(KEYS_VARIABLE))) return
  for (const yaml of files) yaml.remove(service)
  const rest = JSON.stringify(files.map((yaml) => yaml.at(['services'])))
  for (const name of VOLUMES.filter((one) => !rest.includes(one)))
    for (const yaml of files) yaml.remove(yaml.keysAt(['volumes']).join() === name ? ['volumes'] : ['volumes', name])
}

/** Only the owner could read that mount, so 0.1.1 also required the user's ID. */
function removeFolderMount(yaml: SharedYaml, service: string): void {
  const [volumes, user] = [
    ['services', service, 'volumes'],
    ['services', service, 'user'],
  ]
  yaml.drop(volumes, (one) => isMapping(one) && textOf(one['target']).includes(FOLDER_VARIABLE))
  if (yaml.at(user) === '${AIRFLOW_UID:?}:0') yaml.set(user, '${AIRFLOW_UID:-50000}:0')
}

function removeHost(yaml: SharedYaml, service: string): void {
  const [keys, item] = [['services', service, 'extra_hosts'], `${HOST_NAME}:host-gateway`]
  if (yaml.namesAt(keys).join() === item) yaml.remove(keys)
  else if (yaml.at([...keys, HOST_NAME]) === 'host-gateway') yaml.remove([...keys, HOST_NAME])
  else yaml.drop(keys, (one) => one === item)
}
