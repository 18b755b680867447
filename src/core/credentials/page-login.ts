/**
 * Plenum's page in the Airflow UI has its own AppRole credentials, which Airflow's API server must be able to read.
 * This module copies them next to the API server's backend kwargs, so they need no extra mount, file copy or Kubernetes
 * Secret.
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
  // Make the file world-readable, because a container may run as any user. See core/runtime/container-folder.ts.
  writePageLogin(hub, reader, mounted, 0o644)
}

/**
 * Writes the credentials of Plenum's page in the Airflow UI to `folder`. Removes the credential file if the page is
 * disabled or does not use AppRole.
 */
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
  // Give the file the same owner as its folder. Root may have assigned the folder to the user that Airflow's containers
  // run as.
  const { uid, gid } = statSync(folder)
  if (process.getuid?.() === 0) lchownSync(file, uid, gid)
}
