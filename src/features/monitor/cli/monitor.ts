/**
 * `plenum monitor`: either prints the alerts once, or keeps running and serves metrics. While it runs, it logs a line
 * when an alert fires or resolves.
 */
import { setMaxListeners } from 'node:events'
import { DEPLOYMENT_VARIABLE } from '../../../hub/access/job-account.ts'
import { listenAddressOf } from '../../../hub/schema/maintenance-schema.ts'
import { findJobInputs } from '../job-inputs.ts'
import { isLoopbackHost } from '../../../base/text/index.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { isSettled, Maintenance, settingsOf } from '../maintenance.ts'
import { msOf } from '../model/jobs.ts'
import { isConfined, TIMER } from '../../../hub/index.ts'
import { type Firing, noteLines, titleOf } from '../model/alerts.ts'
import { readCredentials } from '../../../core/runtime/credential-files.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { Monitor } from '../monitor.ts'
import { setUpMonitor, writeMonitoringFiles } from '../setup.ts'
import { type OpenHub, openHub, shown } from '../../../core/runtime/open-hub.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { writeService } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { DRY_RUN } from '../../../terminal/shared-options.ts'
import { listenForStatus } from '../../../terminal/status-listener.ts'
import type { ConfigFlags, MonitorFlags } from './options.ts'
import type { CheckResult } from '../../../hub/formats/check-result.ts'
import { usesService } from '../../../core/runtime/with-vault.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { WEBHOOK_VARIABLE, Webhook, webhookUrl } from '../webhook.ts'

const FIRST_JOBS_MS = 120_000
const DAY = 86_400_000

export function monitor(options: MonitorFlags, screen: Screen): Promise<number> {
  const { once = false, listen, interval, fullEvery } = options
  if (!once && (options.window < 2 * interval || Math.max(interval, fullEvery) > DAY))
    throw usageError(
      'the monitor would miss failures with these intervals',
      '--window must be at least twice --interval, and --interval and --full-every must be at most 1d',
    )
  const hub = openHub(options, screen, 'unchecked')
  if (options.jobs === true) return maintain(hub, options, screen)
  if (options.schedule !== undefined) {
    const login = { role: TIMER.monitor, fix: `run ${plenum('monitor setup')}` }
    const port = listen === 'none' ? undefined : listen.port
    const job = { name: 'monitor', summary: 'Watch the hub', login, port, writable: [], reads: [] }
    return writeService(hub, job, options, screen)
  }
  if (!usesService(hub) && readCredentials(hub.run.credentials(hub.environment, TIMER.monitor)) === undefined)
    screen.warn(
      "the monitor is using the operator's credentials, which can expire",
      `run ${plenum('monitor setup')} to create dedicated credentials for the monitor`,
    )
  return interruptible(async (signal) => {
    const watch = new Monitor(hub, { ...options, signal })
    if (once) return report(await watch.once(), watch.checks(), screen)
    return serve(watch, { listen, webhook: webhookOf(hub) }, signal, screen)
  })
}

function maintain(hub: OpenHub, options: MonitorFlags, screen: Screen): Promise<number> {
  const settings = settingsOf(hub)
  const { auditLogs: auditLog } = findJobInputs(hub)
  const isInPod = hub.env.get(DEPLOYMENT_VARIABLE) !== undefined
  const declared = listenAddressOf(settings)
  // The kubelet's probes do not reach loopback.
  const listen = isInPod && declared && isLoopbackHost(declared.host) ? { ...declared, host: '0.0.0.0' } : declared
  if (auditLog.length === 0 && !isInPod)
    screen.warn('failed lookups are not monitored, because no audit log is known', 'set `maintenance.audit_logs`')
  return interruptible(async (interrupted) => {
    // Stops the monitor too when the jobs end by themselves.
    const ended = new AbortController()
    const signal = AbortSignal.any([interrupted, ended.signal])
    setMaxListeners(0, signal)
    const log = (line: string): void => screen.sayAlways(`${new Date().toISOString()} ${visible(line)}`)
    const flags = options.trust === true ? ['--trust'] : []
    const watch = new Monitor(hub, {
      ...options,
      interval: msOf(settings.interval),
      auditLog,
      skip: [
        ...settings.skip,
        ...(auditLog.length === 0 ? (['audit'] as const) : []),
        // A confined role may not list the members of the company's cluster.
        ...(isInPod && isConfined(hub.target) ? (['members'] as const) : []),
      ],
      signal,
    })
    const [sections, webhook] = [() => watch.hostSections(), webhookOf(hub)]
    const jobs = new Maintenance(hub, { program: process.argv.slice(0, 2), flags, sections, log, webhook, signal })
    await Promise.all([jobs.renew(), webhook?.tell([], signal)])
    const run = (): Promise<void> => jobs.run().finally(() => ended.abort())
    return serve(watch, { listen: listen ?? 'none', jobs: { run, state: () => jobs.state() }, webhook }, signal, screen)
  })
}

function webhookOf({ hub, environment, env }: OpenHub): Webhook | undefined {
  const url = webhookUrl(env.get(WEBHOOK_VARIABLE))
  return url && new Webhook(url, `${hub.name} (${environment})`)
}

interface Served {
  readonly listen: MonitorFlags['listen']
  readonly jobs?: Pick<Maintenance, 'run' | 'state'>
  readonly webhook: Webhook | undefined
}

async function serve(
  watch: Monitor,
  { listen, jobs, webhook }: Served,
  signal: AbortSignal,
  screen: Screen,
): Promise<number> {
  // /healthz reports only that the process is alive, because restarting the monitor would not fix a problem in the hub.
  const status = {
    health: () => ({ status: 'ok' as const, maintenance: jobs?.state() }),
    metrics: () => watch.metrics(),
  }
  const listener = listen === 'none' ? undefined : await listenForStatus(listen, status)
  if (listener !== undefined) screen.say(`metrics are at ${listener.url}/metrics`)
  screen.document({ url: listener?.url ?? null })
  const watchAfterFirstJobs = async (): Promise<void> => {
    // Otherwise, every start would raise alerts about the service's own stop, or about the backup that it is taking.
    const isReady = (): boolean => jobs === undefined || signal.aborted || isSettled(jobs.state())
    await waitUntil({ waitMs: FIRST_JOBS_MS }, isReady)
    const log = logChanges(screen)
    await watch.run(async (firing) => {
      log(firing)
      // The active instance posts.
      if (webhook === undefined || jobs?.state().role === 'standby') return
      const before = webhook.result()?.error
      await webhook.tell(firing, signal)
      const { error } = webhook.result() ?? {}
      if (error !== undefined && error !== before) screen.warn(error, `check ${WEBHOOK_VARIABLE}`)
    })
  }
  try {
    await Promise.all([jobs?.run(), watchAfterFirstJobs()])
  } finally {
    await listener?.close()
  }
  return 0
}

function report(alerts: readonly Firing[], checks: readonly CheckResult[], screen: Screen): number {
  // If consecutive checks failed for the same reason, print the reason once, after the last of them.
  for (const [index, alert] of alerts.entries()) {
    const next = alerts[index + 1]
    const isSame = next?.name === alert.name && next.notes.join() === alert.notes.join()
    screen.print(alertText(isSame ? { ...alert, notes: [] } : alert))
  }
  // The monitor never compares values with plenum.yaml, so that part of `drift` is no news.
  const unchecked = checks.filter(({ code, state, omitted }) => state === 'not-checked' && !omitted && code !== 'drift')
  for (const text of new Set(unchecked.map(({ message }) => message)))
    if (!alerts.some(({ notes }) => notes.includes(text)))
      screen.say(visible(text.replace(/^(?!not checked)/, 'not checked: ')))
  screen.say(alerts.length === 0 ? 'no alerts' : 'see docs/reference/alerts.md for how to respond to each alert')
  screen.document({ alerts, checks })
  return alerts.length === 0 ? 0 : 1
}

function logChanges(screen: Screen): (alerts: readonly Firing[]) => void {
  let before = new Set<string>()
  return (alerts) => {
    const now = new Set(alerts.map(titleOf))
    const time = new Date().toISOString()
    for (const alert of alerts) if (!before.has(titleOf(alert))) screen.sayAlways(`${time} ${alertText(alert)}`)
    for (const title of before) if (!now.has(title)) screen.sayAlways(`${time} resolved ${title}`)
    before = now
  }
}

function alertText(alert: Firing): string {
  return [`${alert.severity.padEnd(8)} ${titleOf(alert)}: ${alert.summary}`, ...noteLines(alert)].join('\n           ')
}

export async function setup(options: Flags<typeof DRY_RUN>, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const dryRun = startDryRun(options, screen)
  const done = await interruptible((signal) =>
    setUpMonitor(hub, { observer: screen, signal, preview: dryRun?.preview }),
  )
  if (dryRun !== undefined) return dryRun.conclude(done)
  screen.say(`the monitor logs in as ${done.role}, with the credentials in ${shown(done.folder)}`)
  screen.document(done)
  return 0
}

export function config(options: ConfigFlags, screen: Screen): number {
  const { mailTo = '' } = options
  const dryRun = startDryRun(options, screen)
  const files = writeMonitoringFiles(openHub(options, screen, 'unchecked'), {
    ...options,
    mailTo,
    force: options.overwrite,
    observer: screen,
    preview: dryRun?.preview,
  })
  if (dryRun !== undefined) return dryRun.conclude({ files })
  for (const file of files) screen.print(shown(file))
  screen.document({ files })
  return 0
}
