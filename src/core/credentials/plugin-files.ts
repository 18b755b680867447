/** Computes the files of Plenum's plugin for Airflow. Pure. */
import { join } from 'node:path'
import { plainExtraKeys } from '../../airflow/connection-types.ts'
import { pageSettings, type SettingsOptions } from '../../airflow/settings.ts'
import { type Json, sensitive } from '../../base/sensitive/index.ts'
import { roleName } from '../../hub/access/access.ts'
import { marksOf, newIdsOf, vaultNameOf } from '../../hub/index.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import type { ClientFile } from './client-file.ts'
import { entryPointFiles } from './package-files.ts'
import { commandLine } from '../../base/findings/command-line.ts'
import { withSelection } from '../../base/system/selection.ts'
import { defaultProject } from '../../hub/default-project.ts'
import { findProject } from '../../hub/layout.ts'

/** Returns what `plenum_airflow.writer` needs to know about the hub, or undefined if Airflow does not write. */
export function writerSettings({
  hub,
  target,
  environment,
}: Pick<OpenHub, 'hub' | 'target' | 'environment'>): Readonly<Record<string, Json>> | undefined {
  if (target.airflowWrites !== true) return undefined
  const rule = (prefix: string, { name: project, owner }: { name: string; owner?: string | undefined }) => ({
    prefix,
    marks: marksOf({ hub: hub.name, project, owner, source: 'sync' }),
  })
  const name = defaultProject(hub.projects.map((one) => one.name))
  const fallback = rule('', findProject(hub.projects, name) ?? { name })
  const byPrefix = hub.projects.flatMap((one) => [newIdsOf(hub, one.name) ?? []].flat().map((it) => rule(it, one)))
  return {
    format: 1,
    hub: hub.name,
    role: roleName(hub, { kind: 'writer' }),
    command: withSelection({ environment }, () => commandLine('{}')),
    // A new ID belongs to the first project whose prefix it has.
    projects: [...(hub.projects.length > 1 ? byPrefix : []), fallback],
    view: {
      editsVariables: target.airflowWritesVariables === true,
      changeLists: Object.fromEntries(hub.projects.map(({ name }) => [name, vaultNameOf(hub, name)])),
      plainKeys: plainExtraKeys().join(' '),
    },
  }
}

/** The settings name the environment, so they cannot be in the compose file. */
export function pluginFiles(folder: string, options: SettingsOptions, writer: Json | undefined): ClientFile[] {
  const page = options.page === undefined ? [] : pageSettings(options, options.page)
  const settings = { ...Object.fromEntries(page.map(({ key, value }) => [key, value])), writer }
  const isUsed = page.length > 0 || writer !== undefined
  return [
    { path: join(folder, 'plugin.json'), text: isUsed ? sensitive(`${JSON.stringify(settings)}\n`) : undefined },
    ...pluginEntryPoint(folder, isUsed && options.packageFolder !== undefined),
  ]
}

export function pluginEntryPoint(folder: string, isUsed: boolean): ClientFile[] {
  const entryPoint = isUsed ? 'plenum_airflow.plugin:COPIED' : undefined
  return entryPointFiles(folder, { name: 'plenum_plugin', group: 'airflow.plugins', entryPoint })
}
