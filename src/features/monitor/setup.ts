/** Prepares monitoring: the monitor's role in Vault, and the files for Prometheus, Alertmanager and Grafana. */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { dashboardText, isMailAddress, type Mail, routesText, rulesText } from './model/files.ts'
import { readIfExists } from '../../core/cluster/folder.ts'
import { setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { type EntryOptions, inChangeSession } from '../../core/entries/find.ts'
import { usageError } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { monitorRole } from '../../core/credentials/timer-roles.ts'

/**
 * Creates the monitor's role and credentials. Requires an operator's token, and reuses an existing secret ID that still
 * works.
 * @throws {CommandError | VaultError}
 */
export function setUpMonitor(
  open: OpenHub,
  options: EntryOptions & PreviewOptions,
): Promise<{ role: string; folder: string }> {
  const role = monitorRole(open)
  return inChangeSession(open, options, async (session) => ({
    role: role.name,
    folder: await setUpTimerLogin(open, role, session),
  }))
}

export interface MonitoringFilesOptions extends Mail, PreviewOptions {
  /** Default: `monitoring/<environment>` in the hub's folder. */
  readonly out?: string | undefined
  /** The URL where users can read docs/reference/alerts.md. */
  readonly runbook: string
  /** Replaces files that differ, saving each previous version as `.old`. */
  readonly force?: boolean | undefined
  readonly observer: Observer
}

/** Writes the monitoring files and returns their paths. Does not contact Vault. @throws {CommandError} */
export function writeMonitoringFiles({ hub, environment }: OpenHub, options: MonitoringFilesOptions): string[] {
  const { out = join(hub.folder, 'monitoring', environment), mailTo, smtp, runbook, force = false, observer } = options
  if (!isMailAddress(mailTo))
    throw usageError('--mail-to must be a single email address', 'for example --mail-to ops@example.com')
  if (!/^[\w.-]+:\d{1,5}$/.test(smtp)) throw usageError('--smtp must be HOST:PORT', 'for example mail.example.com:587')
  const scope = { hub: hub.name, environment }
  const files = Object.entries({
    'rules.yml': rulesText(scope, runbook),
    'alertmanager.yml': routesText(scope, hub.projects, options),
    'dashboard.json': dashboardText(scope),
  }).map(([name, text]) => ({ path: join(out, name), text, old: readIfExists(join(out, name)) ?? text }))
  const differing = files.filter(({ text, old }) => old !== text)
  if (differing.length > 0 && !force)
    throw usageError(
      `this command would overwrite ${differing.map(({ path }) => shown(path)).join(' and ')}`,
      'pass --overwrite to replace them, saving each previous version as .old',
    )
  const { preview } = options
  if (preview === undefined) {
    mkdirSync(out, { recursive: true })
    // Keep the `.old` backups unreadable to other users. Someone may have added the mail server's password to one of
    // the generated files.
    for (const { path, old } of differing) writePublicFile(`${path}.old`, old, 0o600)
    for (const { path, text } of files) writePublicFile(path, text)
  } else {
    for (const { path } of differing) preview(`overwrite ${shown(path)} and save its contents to ${shown(path)}.old`)
    for (const { path } of files) if (!existsSync(path)) preview(`write ${shown(path)}`)
  }
  for (const { name, owner } of hub.projects)
    if (!isMailAddress(owner))
      warn(
        observer,
        `alerts for project ${name} are sent only to ${mailTo}`,
        "set the project's `owner` to an email address",
      )
  return files.map(({ path }) => path)
}
