/**
 * Plenum's page in Airflow's UI has its own AppRole credentials. This module copies them into the folders of the API
 * server's role, next to the backend's keyword arguments. The API server then gets the credentials without an extra
 * mount, file copy or Kubernetes Secret.
 */
import { existsSync, lchownSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { PAGE_LOGIN_FILE } from '../../airflow/settings.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { type HubRole, shortRoleName } from '../../hub/index.ts'
import { readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

export function servesPage({ purpose }: Pick<HubRole, 'purpose'>): boolean {
  return purpose.kind === 'airflow' || purpose.kind === 'shared'
}

export function deliverPageLogin(hub: OpenHub, reader: HubRole): void {
  if (!servesPage(reader)) return
  const { folder, pod, mounted } = hub.run.credentials(hub.environment, shortRoleName(reader))
  writePageLogin(hub, reader, folder)
  writePageLogin(hub, reader, pod)
  // A container may run as any user. See core/runtime/container-folder.ts.
  writePageLogin(hub, reader, mounted, 0o644)
}

/** Writes the page's credentials to `folder`. Removes the file if the page is disabled or does not use AppRole. */
export function writePageLogin(hub: OpenHub, reader: HubRole, folder: string, mode = 0o600): void {
  if (!existsSync(folder)) return
  const file = join(folder, PAGE_LOGIN_FILE)
  const credentials =
    hub.hub.airflow.page === true && servesPage(reader) && reader.login === undefined
      ? readCredentials(hub.run.credentials(hub.environment, shortRoleName({ purpose: { kind: 'page' } })))
      : undefined
  if (credentials === undefined) return rmSync(file, { force: true })
  const login = { role_id: credentials.roleId, secret_id: credentials.secretId.reveal() }
  writePrivateFile(file, `${JSON.stringify(login)}\n`, mode)
  // Give the file the same owner as its folder. Root may have set that owner to the user of Airflow's containers.
  const { uid, gid } = statSync(folder)
  if (process.getuid?.() === 0) lchownSync(file, uid, gid)
}
