/**
 * Describes the Secret that gives an unchanged Airflow image Plenum's backend, `env_vars` and the plugin. Pure.
 *
 * Invariant: a pod uses Plenum's class only if it mounts this Secret. During an upgrade or a rollback, a scheduler starts
 * task pods from its own revision's template, but with the other revision's airflow.cfg. So airflow.cfg names the
 * provider's class, and a `.pth` file in the Secret replaces that setting and the kwargs.
 */
import { objectName, POD_FILES } from '../../airflow/index.ts'
import { ENV_VARS_LIST } from '../../airflow/env-vars.ts'
import { PACKAGE_SECRET } from '../../airflow/pod-layout.ts'
import { backendLists, PLENUM_BACKEND, platformKwargs, type SettingsOptions } from '../../airflow/settings.ts'
import { type HubRole, lookupFoldersOf } from '../../hub/index.ts'
import { caseInsensitiveEntries } from '../../hub/spellings.ts'
import { envVarSource, sourceText } from '../credentials/env-vars-files.ts'
import { servesPage } from '../credentials/airflow-files.ts'
import { pluginSettings, pluginText } from '../credentials/plugin-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { PodPackage } from './pod-setup.ts'

const PATH_FILE = 'plenum.pth'
const KWARGS_FILE = 'platform_kwargs.json'
export const ZIP_KEY = 'plenum.zip'

/** Returns the folders in which the official images have their packages, whichever Python they were built with. */
export function sitePackages(airflowVersion: string): string[] {
  const minors = airflowVersion.startsWith('2') ? [8, 9, 10, 11, 12] : [9, 10, 11, 12, 13, 14, 15]
  return minors.map((minor) => `/home/airflow/.local/lib/python3.${minor}/site-packages`)
}

/** `options` are those of `central`, the role of the pods that belong to no team. */
export function podPackage(
  open: OpenHub,
  options: SettingsOptions,
  central: HubRole,
  teams: readonly HubRole[],
): PodPackage {
  const { hub, environment } = open
  const { platform } = options
  const ofTeams = teams.map(({ purpose }) => [
    lookupFoldersOf(hub, purpose, 'connection')[0],
    envVarSource(hub, purpose),
  ])
  const { alerts } = hub.airflow
  const ofBackend = backendLists({ caseInsensitive: caseInsensitiveEntries(hub), alerts })
  // The keys never change, because `kubectl apply` does not remove a key that has left `stringData`.
  const lists = {
    [KWARGS_FILE]: jsonText(platform ? platformKwargs(options, platform) : {}),
    [ENV_VARS_LIST]: sourceText(
      envVarSource(hub, central.purpose),
      teams.length === 0 ? undefined : Object.fromEntries(ofTeams),
    ),
    'case_insensitive.json': `${ofBackend.case_insensitive ?? '{}'}\n`,
    'alerts.json': `${ofBackend.alerts ?? '[]'}\n`,
    'plugin.json': pluginText(pluginSettings(open, servesPage(open, central)), options),
  }
  // The chart renders these texts as templates.
  const escaped = Object.entries(lists).map(([name, text]) => [name, text.replaceAll(/(?<=\{)\{/g, '\\u007b')])
  return {
    secret: PACKAGE_SECRET + objectName(environment),
    setsBackend: options.backend === 'plenum',
    files: { [PATH_FILE]: pathFile(options), ...Object.fromEntries(escaped) },
    mounts: [
      { subPath: ZIP_KEY, mountPath: POD_FILES.zip },
      ...sitePackages(hub.airflow.version).map((folder) => ({
        subPath: PATH_FILE,
        mountPath: `${folder}/${PATH_FILE}`,
      })),
    ],
  }
}

/** Python runs the lines of a `.pth` file that start with `import`, and may do so twice. */
function pathFile({ backend, platform }: SettingsOptions): string {
  const defaults = {
    ...(backend === 'plenum' && { AIRFLOW__SECRETS__BACKEND: PLENUM_BACKEND }),
    AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${POD_FILES.folder}/${platform ? KWARGS_FILE : POD_FILES.kwargs}`,
  }
  return [
    `import sys; "${POD_FILES.zip}" in sys.path or sys.path.insert(0, "${POD_FILES.zip}")\n`,
    ...Object.entries(defaults).map(([name, value]) => `import os; os.environ.setdefault("${name}", "${value}")\n`),
  ].join('')
}

function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}
