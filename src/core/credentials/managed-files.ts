/**
 * Locates the settings files for a managed Airflow service, such as MWAA. `plenum airflow config` creates the files,
 * and each credential renewal updates them.
 *
 * Plenum cannot see which settings the service has loaded. After a file changes, Plenum therefore keeps warning until
 * the user runs `plenum airflow config` again. That command prints how to load the file.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { MANAGED_CA, MANAGED_SERVICES, type ManagedService, SERVICE_TITLES } from '../../airflow/index.ts'
import type { CredentialFiles } from '../runtime/credential-files.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ManagedFiles {
  readonly folder: string
  /** The path of the settings file, which contains the secret ID. */
  readonly settings: string
  readonly ca: string
  /** The path of a marker file. While the marker exists, the service's settings are probably outdated. */
  readonly mark: string
}

const SETTINGS = { astro: 'variables.env', mwaa: 'options.json', composer: 'flags.json' }

export function managedFiles(files: CredentialFiles, service: ManagedService): ManagedFiles {
  const folder = join(files.folder, service)
  return {
    folder,
    settings: join(folder, SETTINGS[service]),
    ca: join(folder, service === 'mwaa' ? 'startup.sh' : MANAGED_CA),
    mark: join(folder, 'changed'),
  }
}

/** Returns the managed Airflow services, such as MWAA, that have a settings file for this role on this machine. */
export function servicesOf(files: CredentialFiles): ManagedService[] {
  return MANAGED_SERVICES.filter((service) => existsSync(managedFiles(files, service).settings))
}

/** Returns a warning for each service whose files have changed since they were last loaded. */
export function managedChanges(hub: OpenHub): { readonly text: string; readonly hint: string }[] {
  const files = hub.run.credentials(hub.environment, 'airflow')
  return servicesOf(files)
    .filter((service) => existsSync(managedFiles(files, service).mark))
    .map((service) => ({
      text: `the settings for ${SERVICE_TITLES[service]} have changed. The service uses the old settings and secret ID until you load the new file`,
      hint: `run ${plenum(`airflow config ${service}`, hub.environment)}, then run the commands that it prints. Do this before the old secret ID expires or is retired`,
    }))
}

export function warnOfManagedChanges(hub: OpenHub, observer: Observer): void {
  for (const { text, hint } of managedChanges(hub)) warn(observer, text, hint, 'settings-changed-for-service')
}
