/** Defines where Plenum's files are mounted in Airflow's pods, and formats names and variables for Kubernetes. Pure. */
import { environmentName } from './render.ts'
import type { AirflowSetting } from './settings.ts'

/**
 * Paths inside the pods. Whole folders are mounted, because a `subPath` mount is not updated when a file is renewed.
 */
export const POD_FILES = {
  folder: '/var/run/plenum',
  /** Mounted only in the pods of a team that logs in with AppRole. */
  teamFolder: '/var/run/plenum-team',
  token: 'token',
  ca: 'ca.pem',
  clientCert: 'client.pem',
  kwargs: 'backend_kwargs.json',
  /** Plenum's Python package. A new one must not replace it under a running Python, so it is a `subPath` mount. */
  zip: '/opt/plenum.zip',
} as const

/** Starts the name of the Secret with that package and its lists, which holds no secret. */
export const PACKAGE_SECRET = 'plenum-files-'

/** Converts a role or project name to a valid Kubernetes object name. */
export function objectName(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .replace(/-$/, '')
}

/**
 * Returns the items for a container's `env`. `$` is escaped as `$$`, because Kubernetes expands `$(NAME)` in values.
 */
export function envItems(settings: readonly AirflowSetting[]): { name: string; value: string }[] {
  return settings.map((one) => ({ name: environmentName(one), value: one.value.replaceAll('$', '$$$$') }))
}
