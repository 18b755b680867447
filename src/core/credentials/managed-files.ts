/**
 * Maintains the settings files for a managed Airflow service, such as MWAA. `plenum airflow config` creates the files,
 * and each credential renewal updates them.
 *
 * Plenum cannot see which settings the service has loaded. After a file changes, Plenum therefore keeps warning until
 * the user runs `plenum airflow config` again. That command prints how to load the file.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import {
  MANAGED_CA,
  MANAGED_SERVICES,
  managedCaText,
  type ManagedService,
  managedSettingsText,
  SERVICE_TITLES,
  type SettingsOptions,
} from '../../airflow/index.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { CredentialFiles, Credentials } from '../runtime/credential-files.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { commandLineFor, type OpenHub } from '../runtime/open-hub.ts'

export interface ManagedFiles {
  readonly folder: string
  /** The path of the settings file, which contains the secret ID. */
  readonly settings: string
  readonly ca: string
  /** The path of a marker file. While the marker exists, the service's settings are probably outdated. */
  readonly mark: string
}

export interface ManagedContent {
  readonly options: SettingsOptions
  readonly credentials: Credentials
  /** The CA certificate in PEM format. Undefined if Vault's certificate comes from a public CA. */
  readonly caCert: string | undefined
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

function textsOf(own: ManagedFiles, service: ManagedService, { options, credentials, caCert }: ManagedContent) {
  return [
    { path: own.ca, text: caCert && managedCaText(service, caCert) },
    { path: own.settings, text: managedSettingsText(service, { ...options, ...credentials }).reveal() },
  ]
}

function write(texts: ReturnType<typeof textsOf>): void {
  for (const { path, text } of texts)
    if (text === undefined) rmSync(path, { force: true })
    else writePrivateFile(path, text)
}

export function writeManagedFiles(files: CredentialFiles, service: ManagedService, content: ManagedContent): void {
  const own = managedFiles(files, service)
  const texts = textsOf(own, service, content)
  makePrivateFolder(own.folder)
  write(texts)
  rmSync(own.mark, { force: true })
}

/** Returns the files that `writeManagedFiles` would write or remove. */
export function outdatedManagedFiles(
  files: CredentialFiles,
  service: ManagedService,
  content: ManagedContent,
): { readonly path: string; readonly action: 'write' | 'remove' }[] {
  const own = managedFiles(files, service)
  return [...textsOf(own, service, content), { path: own.mark, text: undefined }]
    .filter(isOutdated)
    .map(({ path, text }) => ({ path, action: text === undefined ? 'remove' : 'write' }))
}

function isOutdated({ path, text }: { readonly path: string; readonly text: string | undefined }): boolean {
  return (existsSync(path) ? readStoredFile(path).toString() : undefined) !== text
}

/**
 * Updates the existing files of each service. If `content` is undefined, the role no longer uses AppRole and the files
 * are removed.
 */
export function updateManagedFiles(files: CredentialFiles, content: ManagedContent | undefined): void {
  for (const service of servicesOf(files)) {
    const own = managedFiles(files, service)
    if (content === undefined) {
      rmSync(own.folder, { recursive: true })
      continue
    }
    const changed = textsOf(own, service, content).filter(isOutdated)
    // The marker file triggers the warning that the settings have changed. Write it first, so that a crash cannot lose
    // the warning.
    if (changed.length > 0) writePrivateFile(own.mark, '')
    write(changed)
  }
}

/** Returns a warning for each service whose files have changed since they were last loaded. */
export function managedChanges(hub: OpenHub): { readonly text: string; readonly hint: string }[] {
  const files = hub.run.credentials(hub.environment, 'airflow')
  return servicesOf(files)
    .filter((service) => existsSync(managedFiles(files, service).mark))
    .map((service) => ({
      text: `the settings for ${SERVICE_TITLES[service]} have changed. The service uses the old settings and secret ID until you load the new file`,
      hint: `run \`${commandLineFor(`airflow config ${service}`, hub)}\`, then run the commands that it prints. Do this before the old secret ID expires or is retired`,
    }))
}

export function warnOfManagedChanges(hub: OpenHub, observer: Observer): void {
  for (const { text, hint } of managedChanges(hub)) warn(observer, text, hint, 'settings-changed-for-service')
}
