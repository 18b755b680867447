/** Where Airflow's pods find what Plenum gives them, and how names and variables are written for Kubernetes. Pure. */
import { environmentName } from './render.ts'
import type { AirflowSetting } from './settings.ts'

/** Folders are mounted whole, because a `subPath` mount never sees a renewed file. */
export const POD_FILES = {
  folder: '/var/run/plenum',
  /** Only in the pods of a team that logs in with AppRole. */
  teamFolder: '/var/run/plenum-team',
  token: 'token',
  ca: 'ca.pem',
  clientCert: 'client.pem',
  kwargs: 'backend_kwargs.json',
} as const

/** A name that Kubernetes accepts, from the name of a role or project. */
export function objectName(name: string): string {
  return name
    .toLowerCase()
    .replaceAll(/[^a-z\d]+/g, '-')
    .replace(/-$/, '')
}

/** The items of a container's `env`. Kubernetes expands `$(NAME)` in a value, and turns `$$` into `$`. */
export function envItems(settings: readonly AirflowSetting[]): { name: string; value: string }[] {
  return settings.map((one) => ({ name: environmentName(one), value: one.value.replaceAll('$', '$$$$') }))
}
