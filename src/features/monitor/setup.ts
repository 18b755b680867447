/** Prepares monitoring: the monitor's role in Vault, and the files for Prometheus, Alertmanager and Grafana. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { dashboardText, isMailAddress, type Mail, routesText, rulesText } from './model/files.ts'
import { readIfThere } from '../../core/cluster/folder.ts'
import { setUpTimerLogin } from '../../core/credentials/timer-login.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { monitorRole } from '../../core/credentials/timer-roles.ts'

/** Needs an operator's token, and keeps a secret-id that works. @throws {CommandError | VaultError} */
export function setUpMonitor(open: OpenHub, options: EntryOptions): Promise<{ role: string; folder: string }> {
  const role = monitorRole(open)
  return inSession(open, options, 'change', async (session) => ({
    role: role.name,
    folder: await setUpTimerLogin(open, role, session),
  }))
}

export interface MonitoringFilesOptions extends Mail {
  /** Default: `monitoring/<environment>` in the hub's folder. */
  readonly out?: string | undefined
  /** Where people read docs/alerts.md. */
  readonly runbook: string
  /** Replace files that differ. Each is kept as `.old`. */
  readonly force?: boolean | undefined
  readonly observer: Observer
}

/** Returns the paths. Asks Vault nothing. @throws {CommandError} */
export function writeMonitoringFiles({ hub, environment }: OpenHub, options: MonitoringFilesOptions): string[] {
  const { out = join(hub.folder, 'monitoring', environment), mailTo, smtp, runbook, force = false, observer } = options
  if (!isMailAddress(mailTo))
    throw wrongCall('--mail-to needs one mail address', 'for example --mail-to ops@example.com')
  if (!/^[\w.-]+:\d{1,5}$/.test(smtp)) throw wrongCall('--smtp needs HOST:PORT', 'for example mail.example.com:587')
  const scope = { hub: hub.name, environment }
  const files = Object.entries({
    'rules.yml': rulesText(scope, runbook),
    'alertmanager.yml': routesText(scope, hub.projects, options),
    'dashboard.json': dashboardText(scope),
  }).map(([name, text]) => ({ path: join(out, name), text, old: readIfThere(join(out, name)) ?? text }))
  const differing = files.filter(({ text, old }) => old !== text)
  if (differing.length > 0 && !force)
    throw wrongCall(
      `this would change ${differing.map(({ path }) => shown(path)).join(' and ')}`,
      '--force does it, and keeps each file as .old',
    )
  mkdirSync(out, { recursive: true })
  // Somebody may have added the password of the mail server.
  for (const { path, old } of differing) writePublicFile(`${path}.old`, old, 0o600)
  for (const { path, text } of files) writePublicFile(path, text)
  for (const { name, owner } of hub.projects)
    if (!isMailAddress(owner))
      warn(observer, `the alerts of ${name} go to ${mailTo} alone`, 'give it a mail address as `owner`')
  return files.map(({ path }) => path)
}
