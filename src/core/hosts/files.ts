/** Computes the roles and the files of Airflow's host from plenum.yaml. Pure. */
import { relative } from 'node:path'
import { secretsSettings } from '../../airflow/settings.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { isInside } from '../../base/system/programs.ts'
import { envVarListPath } from '../../hub/access/env-var-rules.ts'
import {
  accessOf,
  centralReader,
  type HubRole,
  readersOf,
  roleOf,
  shortRoleName,
  vaultNameOf,
} from '../../hub/index.ts'
import { type AirflowEndpoint, servesPage, settingsOptions } from '../credentials/airflow-files.ts'
import type { ClientFile } from '../credentials/client-file.ts'
import { envVarSource } from '../credentials/env-vars-files.ts'
import { pluginSettings } from '../credentials/plugin-files.ts'
import { filesOfRole, type RoleFolder, serverFiles } from '../credentials/role-folder.ts'
import { listedEnvs } from '../env-files/container-env.ts'
import { type Credentials, credentialFiles, MOUNTED } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { layoutOf } from './layout.ts'
import type { HostVault } from './login-file.ts'
import type { Assignment, ComposeDetails, FileTemplate, HostFiles } from './order.ts'

export interface RolesOnHost {
  readonly reader: HubRole
  readonly page: HubRole | undefined
  readonly writer: HubRole | undefined
  readonly projects: readonly HubRole[]
}

/** Stands for a secret ID while the templates are computed. */
const PLACEHOLDER: Credentials = { roleId: 'ROLE_ID', secretId: sensitive('SECRET_ID') }

/** Returns undefined if the hub no longer has such a role of Airflow. A removed project is left out. */
export function rolesOnHost(open: OpenHub, { role: name, projects }: Assignment): RolesOnHost | undefined {
  const { hub, target } = open
  const access = accessOf(hub, target)
  const short = name ?? shortRoleName({ purpose: centralReader(hub) })
  const reader = readersOf(access).find((one) => shortRoleName(one) === short)
  return (
    reader && {
      reader,
      page: servesPage(open, reader) ? roleOf(access, { kind: 'page' }) : undefined,
      writer: target.airflowWrites === true && name === undefined ? roleOf(access, { kind: 'writer' }) : undefined,
      projects: access.roles.filter(
        ({ purpose }) => purpose.kind === 'project' && projects.includes(vaultNameOf(hub, purpose.project)),
      ),
    }
  )
}

/** `warnings` are about Airflow's settings. */
export function filesOnHost(
  open: OpenHub,
  roles: RolesOnHost,
  { addresses: [address], namespace, caCert }: HostVault,
): { readonly files: HostFiles; readonly warnings: readonly string[] } {
  const folder = folderOnHost(open, roles, { address, namespace, caCertFile: undefined, connection: { caCert } })
  const { serverFolder } = layoutOf({ hub: open.hub.name, environment: open.environment })
  const files = {
    files: templatesOf(filesOfRole(folder), folder.files.folder),
    serverFiles: templatesOf(serverFiles(serverFolder, folder), serverFolder),
    compose: open.hub.airflow.compose === true ? composeDetails(open, folder) : undefined,
  }
  return { files, warnings: folder.options ? secretsSettings(folder.options).warnings : [] }
}

function folderOnHost(hub: OpenHub, { reader, page, writer }: RolesOnHost, endpoint: AirflowEndpoint): RoleFolder {
  const files = credentialFiles(layoutOf({ hub: hub.hub.name, environment: hub.environment }).airflowFolder)
  const loginOf = (role: HubRole) => ({ role: shortRoleName(role), ...PLACEHOLDER })
  // systemd does not expand `$PATH`, so a unit's PATH may lack the system's folders.
  const options = { ...settingsOptions(hub, reader, endpoint, files), kwargsCommand: ['/bin/cat'] }
  return {
    role: reader,
    files,
    environment: hub.environment,
    // Only the files for Airflow itself, and none for an agent or a container.
    target: { kind: 'embedded' },
    mount: hub.hub.vault.mount,
    endpoint,
    login: loginOf(reader),
    service: undefined,
    options,
    envVars: envVarSource(hub.hub, reader.purpose),
    settingsFiles: [files.settings],
    plugin: {
      settings: pluginSettings(hub, page !== undefined),
      pageLogin: page && loginOf(page),
      writing: writer && { login: loginOf(writer), folder: MOUNTED.writer },
    },
    hasPod: false,
    services: [],
  }
}

function composeDetails(hub: OpenHub, folder: RoleFolder): ComposeDetails {
  const all = filesOfRole({ ...folder, target: { ...hub.target, containers: true } })
  const templatesIn = (parent: string): FileTemplate[] =>
    templatesOf(
      all.filter(({ path }) => isInside(parent, path)),
      parent,
    )
  return {
    files: templatesIn(folder.files.mounted),
    writerFiles: templatesIn(MOUNTED.writer),
    envs: listedEnvs(hub.hub).map((one) => {
      const purpose = { kind: 'project', project: one.project, vaultName: vaultNameOf(hub.hub, one.project) } as const
      // The list has the variables, so a new one changes no file.
      return { ...one, variables: [], role: shortRoleName({ purpose }), list: envVarListPath(hub.hub, purpose) }
    }),
  }
}

function templatesOf(files: readonly ClientFile[], folder: string): FileTemplate[] {
  return files.map(({ path, text, login }) => ({
    name: relative(folder, path),
    text: text?.reveal() ?? null,
    role: login?.role,
  }))
}
