/** Computes the files of Plenum's plugin for Airflow. Pure. */
import { join } from 'node:path'
import { plainExtraKeys } from '../../airflow/connection-types.ts'
import { platformKwargs, type SettingsOptions, wantsPlenumBackend } from '../../airflow/settings.ts'
import { commandLine } from '../../base/findings/command-line.ts'
import { type Json, sensitive } from '../../base/sensitive/index.ts'
import { PYTHON_PACKAGE } from '../../base/system/python-package.ts'
import { withSelection } from '../../base/system/selection.ts'
import { roleName } from '../../hub/access/access.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { marksOf, newIdsOf, vaultNameOf } from '../../hub/index.ts'
import { findProject, teamFolders } from '../../hub/layout.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { DEFAULT_ORIGIN } from '../runtime/ui-address.ts'
import type { ClientFile } from './client-file.ts'
import { entryPointFiles } from './package-files.ts'

/** The kwargs of the roles `airflow-page` and `airflow-writer`, beside plugin.json. */
export const [PAGE_LOGIN, WRITER_LOGIN]: readonly [string, string] = ['page_login.json', 'writer_login.json']

type Selected = Pick<OpenHub, 'hub' | 'target' | 'environment'>
type RoleSettings = { readonly role: string } & Readonly<Record<string, Json>>

/** The content of plugin.json. It names the environment, so it cannot be in a compose file. */
export interface PluginSettings {
  /** A command line in which `{}` stands for the arguments. */
  readonly command: string
  readonly uiUrl: string
  /** Only where Airflow's pages list Vault's entries. */
  readonly view?: RoleSettings | undefined
  /** Only where they save to Vault. */
  readonly writer?: RoleSettings | undefined
}

export function pluginSettings(open: Selected, hasView: boolean): PluginSettings {
  const { hub, target, environment } = open
  const origin = target.maintenance?.kubernetes?.ui_url ?? hub.airflow.uiUrl ?? DEFAULT_ORIGIN
  const view = {
    hub: hub.name,
    role: roleName(hub, { kind: 'page' }),
    folders: { connections_path: hub.vault.connections, variables_path: hub.vault.variables },
    teams: teamFolders(hub),
    isApart: hub.teams === 'apart',
  }
  return {
    command: withSelection({ environment }, () => commandLine('{}')),
    uiUrl: `${origin.replace(/\/$/, '')}/ui/${environment}`,
    view: hasView ? view : undefined,
    writer: target.airflowWrites === true ? writerSettings(open) : undefined,
  }
}

function writerSettings({ hub, target }: Selected): RoleSettings {
  const rule = (prefix: string, { name: project, owner }: { name: string; owner?: string | undefined }) => ({
    prefix,
    marks: marksOf({ hub: hub.name, project, owner, source: 'sync' }),
  })
  const name = defaultProject(hub.projects.map((one) => one.name))
  const fallback = rule('', findProject(hub.projects, name) ?? { name })
  const byPrefix = hub.projects.flatMap((one) => [newIdsOf(hub, one.name) ?? []].flat().map((it) => rule(it, one)))
  return {
    format: 2,
    hub: hub.name,
    role: roleName(hub, { kind: 'writer' }),
    // A new ID belongs to the first project whose prefix it has.
    projects: [...(hub.projects.length > 1 ? byPrefix : []), fallback],
    editsVariables: target.airflowWritesVariables === true,
    changeLists: Object.fromEntries(hub.projects.map(({ name }) => [name, vaultNameOf(hub, name)])),
    plainKeys: plainExtraKeys().join(' '),
    // Its user can read the store's key, so nothing is gained by keeping the login from tasks.
    isOwnStore: target.kind === 'embedded',
  }
}

/** With a platform's login, a role's kwargs have no credential, and are part of the settings. */
export function pluginText({ view, writer, ...rest }: PluginSettings, options: SettingsOptions): string {
  const { platform } = options
  const withVault = (one: RoleSettings | undefined) =>
    one && { ...one, vault: platform && platformKwargs(options, { ...platform, role: one.role }) }
  return `${JSON.stringify({ ...rest, view: withVault(view), writer: withVault(writer) })}\n`
}

/** For a folder with a copy of Plenum's package. */
export function pluginFiles(folder: string, options: SettingsOptions, settings: PluginSettings): ClientFile[] {
  const isUsed = wantsPlenumBackend({ ...options, version: options.airflowVersion })
  const text = isUsed ? sensitive(pluginText(settings, options)) : undefined
  const partOf = join(folder, PYTHON_PACKAGE)
  return [{ path: join(folder, 'plugin.json'), text }, ...pluginEntryPoint(folder, isUsed)].map((file) =>
    file.text === undefined ? file : { ...file, partOf },
  )
}

export function pluginEntryPoint(folder: string, isUsed: boolean): ClientFile[] {
  const entryPoint = isUsed ? 'plenum_airflow.plugin:COPIED' : undefined
  return entryPointFiles(folder, { name: 'plenum_plugin', group: 'airflow.plugins', entryPoint })
}
