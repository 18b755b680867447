/**
 * Runs the maintenance service's jobs, and writes its heartbeat. Each job is a Plenum command in a process of its own, so
 * a large backup cannot delay the heartbeat.
 *
 * Invariant: a job starts only right after this instance has written the heartbeat with check-and-set, and is stopped as
 * soon as another instance has taken over.
 */
import { randomUUID } from 'node:crypto'
import { statSync } from 'node:fs'
import { hostname } from 'node:os'
import { setTimeout as wait } from 'node:timers/promises'
import { CommandError, messageOf } from '../../base/findings/failure.ts'
import { run } from '../../base/system/run.ts'
import type { Session } from '../../core/entries/find.ts'
import { measure } from '../../core/health/checks.ts'
import { HEARTBEAT } from '../../core/health/maintenance.ts'
import { isLostRace, readRecord, writeRecord } from '../../core/records/vault-record.ts'
import { connect } from '../../core/runtime/connect.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { declarationsDigest } from '../../core/schedule/declarations.ts'
import type { Heartbeat, JobName, JobResult } from '../../hub/formats/heartbeat-format.ts'
import { DEPLOYMENT_VARIABLE } from '../../hub/access/job-account.ts'
import type { MaintenanceSettings } from '../../hub/schema/maintenance-schema.ts'
import { type StatusSection, statusText } from '../../hub/formats/status-format.ts'
import { withClient } from '../../vault/with-client.ts'
import { findJobInputs } from './job-inputs.ts'
import { readTriggers } from './job-triggers.ts'
import {
  inheritedResults,
  isDue,
  type Job,
  jobsOf,
  mayLead,
  msOf,
  reasonIn,
  resultAfter,
  type Triggers,
} from './model/jobs.ts'
import { sectionsOf } from './model/sections.ts'
import { ownRenewalOf } from './own-login.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { withSelection } from '../../base/system/selection.ts'
import { WEBHOOK_VARIABLE, type Webhook } from './webhook.ts'
import { followSentCopy } from './sent-copy.ts'
import { isServiceCopy } from '../../core/runtime/service-copy.ts'

export interface MaintenanceOptions {
  /** The command that starts Plenum. */
  readonly program: readonly string[]
  /** Global options for every job. */
  readonly flags: readonly string[]
  /** What the heartbeat shows the web UI besides the backups. */
  readonly sections: () => readonly StatusSection[]
  readonly log: (line: string) => void
  /** The heartbeat has the result of its last post. */
  readonly webhook?: Pick<Webhook, 'result'> | undefined
  readonly signal: AbortSignal
}

/** What /healthz says about this instance. */
export interface MaintenanceState {
  readonly role: 'starting' | 'active' | 'standby' | 'failing'
  /** Why this instance is failing, or which host is active. */
  readonly detail?: string | undefined
  readonly jobs: Heartbeat['jobs']
}

const JOB_TIMEOUT_MS = 3_600_000
const RETRY_MS = 5000

/** Whether the instance has reached Vault or failed to, and every job that it runs has a result. */
export function isSettled({ role, jobs }: MaintenanceState): boolean {
  return role === 'active' ? !Object.values(jobs).includes(null) : role !== 'starting'
}

/** @throws {CommandError} */
export function settingsOf({ target, environment }: OpenHub): MaintenanceSettings {
  if (target.maintenance !== undefined) return target.maintenance
  throw new CommandError('hub-maintenance', `environment ${environment} has no maintenance settings`, {
    hint:
      target.kind === 'remote'
        ? 'add  maintenance: { backup: { to: FOLDER, recipients: [KEY] } }  to the environment in plenum.yaml'
        : 'a Vault on this machine has no maintenance service: give each command --schedule instead',
    status: 2,
  })
}

export class Maintenance {
  #hub: OpenHub
  readonly #options: MaintenanceOptions
  readonly #instance = randomUUID()
  readonly #host: string
  readonly #running = new Map<JobName, { readonly stop: AbortController; readonly ended: Promise<void> }>()
  #state: MaintenanceState = { role: 'starting', jobs: {} }
  /** The last heartbeat that this instance wrote, unless another instance has taken over. */
  #written: Heartbeat | undefined
  #seen: { readonly cas: number; readonly since: number } | undefined
  #renewed: JobResult | undefined
  #renewAt = Infinity
  /** The trigger with which each job was last started. */
  readonly #triggered = new Map<JobName, string | undefined>()
  #wake = new AbortController()

  constructor(hub: OpenHub, options: MaintenanceOptions) {
    this.#hub = hub
    this.#options = options
    this.#host = ownRenewalOf(hub)?.host ?? hub.env.get(DEPLOYMENT_VARIABLE) ?? hostname()
  }

  state(): MaintenanceState {
    return this.#state
  }

  /** Renews this host's credentials once. The first renewal creates them, so it must come before any login. */
  async renew(): Promise<void> {
    const { log, signal } = this.#options
    const renewal = ownRenewalOf(this.#hub)
    if (renewal === undefined) return
    const error = await renewal.run(signal).then(() => undefined, messageOf)
    if (signal.aborted) return
    if (error !== this.#renewed?.error) log(error === undefined ? 'renew succeeded' : `renew failed: ${error}`)
    this.#renewed = resultAfter(this.#renewed, error, Date.now())
    this.#renewAt = performance.now() + (error === undefined ? renewal.everyMs : 0)
  }

  /** Runs until the signal aborts. @throws {CommandError} after an upgrade of Node or Plenum, to be restarted */
  async run(): Promise<void> {
    const { program, signal } = this.#options
    const installed = identityOf(program)
    try {
      while (!signal.aborted) {
        if (this.#running.size === 0 && identityOf(program) !== installed)
          throw new CommandError('maintenance-upgraded', 'Node or Plenum was upgraded, so the service must restart')
        this.#wake = new AbortController()
        const intervalMs = msOf(settingsOf(this.#hub).interval)
        if (performance.now() >= this.#renewAt) await this.renew()
        const isOk = await this.#beat().then(
          () => true,
          (error: unknown) => this.#fail(error),
        )
        const untilRenewal = Math.max(this.#renewAt - performance.now(), RETRY_MS)
        await pause(Math.min(intervalMs, isOk ? untilRenewal : RETRY_MS), signal, this.#wake)
      }
    } finally {
      await this.#resign()
    }
  }

  #fail(error: unknown): false {
    // While Vault is unavailable, the active instance cannot write either.
    this.#seen = undefined
    if (!this.#options.signal.aborted) this.#become('failing', messageOf(error))
    return false
  }

  #become(role: MaintenanceState['role'], detail?: string): void {
    if (role !== this.#state.role || detail !== this.#state.detail)
      this.#options.log(`maintenance is ${role}${detail === undefined ? '' : `: ${detail}`}`)
    this.#state = { ...this.#state, role, detail }
  }

  async #beat(): Promise<void> {
    const hub = reopenHub(this.#hub, 'unchecked')
    const settings = settingsOf(hub)
    this.#hub = hub
    const intervalMs = msOf(settings.interval)
    const declarations = declarationsDigest(hub) ?? ''
    const own = { instance: this.#instance, host: this.#host, isStopped: false, intervalMs, declarations }
    const turn = await this.#inVault(this.#options.signal, async (session) => {
      // A rotation's script must not change under it.
      const news = this.#running.size === 0 && isServiceCopy(hub) ? await followSentCopy(session) : undefined
      if (news !== undefined) {
        this.#options.log(news)
        return undefined
      }
      const { content: stored, cas } = await readRecord(HEARTBEAT, session)
      if (this.#seen?.cas !== cas) this.#seen = { cas, since: performance.now() }
      if (stored !== undefined && !mayLead(stored, { ...own, at: Date.now() }, performance.now() - this.#seen.since))
        return Date.now() - stored.at > 2 * stored.intervalMs
          ? `waiting to take over from ${stored.host}`
          : `${stored.host} runs the jobs`
      const [triggers, status] = [await readTriggers(session), await statusOf(session, this.#options.sections())]
      const jobs = jobsOf(hub.hub, settings, findJobInputs(hub), triggers)
      const earlier = stored?.instance === this.#instance ? this.#state.jobs : inheritedResults(stored, declarations)
      const results = Object.fromEntries(
        jobs.map(({ name }) => [name, this.#unlessTriggered(name, earlier[name], triggers)]),
      )
      const [renew, webhook] = [this.#renewed, this.#options.webhook?.result()]
      this.#state = { ...this.#state, jobs: { ...results, ...(renew && { renew }), ...(webhook && { webhook }) } }
      const content = { ...own, status, at: Date.now(), jobs: this.#state.jobs }
      try {
        await writeRecord(HEARTBEAT, session, { content, cas })
      } catch (error) {
        if (isLostRace(error)) return 'another instance runs the jobs'
        throw error
      }
      this.#written = content
      return { jobs, triggers }
    })
    if (turn === undefined) return this.#beat()
    if (typeof turn === 'string') {
      this.#written = undefined
      await this.#stopJobs()
      return this.#become('standby', turn)
    }
    this.#become('active')
    for (const job of turn.jobs) {
      // Two jobs with one role would write the same files.
      const isBusy = turn.jobs.some(({ name, role }) => role === job.role && this.#running.has(name))
      if (isBusy || !isDue(job.everyMs, this.#state.jobs[job.name], intervalMs, Date.now())) continue
      this.#triggered.set(job.name, turn.triggers[job.name])
      this.#start(job)
    }
  }

  /** Discards a success if the job has a new trigger. A failed job keeps its time for a retry. */
  #unlessTriggered(name: JobName, last: JobResult | null | undefined, triggers: Triggers): JobResult | null {
    const isTriggered = triggers[name] !== undefined && triggers[name] !== this.#triggered.get(name)
    return isTriggered && last?.failures === 0 ? null : (last ?? null)
  }

  async #inVault<T>(signal: AbortSignal, work: (at: Session) => Promise<T>): Promise<T> {
    const hub = this.#hub
    const endpoint = await endpointOf(hub)
    return withClient(connect(hub, { as: 'monitor', endpoint }), (client) =>
      work({ ...hub, endpoint, client, signal, observer: silent, mount: hub.hub.vault.mount }),
    )
  }

  #start(job: Job): void {
    const stop = new AbortController()
    const ended = this.#runJob(job, stop.signal)
      .catch(messageOf)
      .then((error) => this.#finish(job.name, error, stop.signal.aborted))
    this.#running.set(job.name, { stop, ended })
  }

  #finish(name: JobName, error: string | undefined, wasStopped: boolean): void {
    const { log, signal } = this.#options
    this.#running.delete(name)
    if (wasStopped || signal.aborted) return
    const last = this.#state.jobs[name]
    this.#state = { ...this.#state, jobs: { ...this.#state.jobs, [name]: resultAfter(last, error, Date.now()) } }
    const isNews = error !== undefined || last?.failures !== 0
    if (!isNews) return
    log(error === undefined ? `${name} succeeded` : `${name} failed: ${error}`)
    this.#wake.abort()
  }

  /** Returns why the job failed, or undefined if it succeeded. */
  async #runJob({ name, role, args }: Job, signal: AbortSignal): Promise<string | undefined> {
    const { hub, environment, run: folder, env: variables } = this.#hub
    // Without its own login, the command would use a person's.
    if (!variables.get(DEPLOYMENT_VARIABLE) && readCredentials(folder.credentials(environment, role)) === undefined)
      return `this host has no credentials for the ${role} role`
    const [program = '', ...first] = this.#options.program
    const { VAULT_TOKEN: _token, BAO_TOKEN: _baoToken, [WEBHOOK_VARIABLE]: _url, ...env } = variables.all()
    // Only a warning says why a backup was not tested.
    const quiet = name === 'backup' ? [] : ['-q']
    const line = [...first, ...args, `--hub=${hub.file}`, `--env=${environment}`, ...quiet, ...this.#options.flags]
    const options = { env, cwd: hub.folder, stderr: 'pipe', timeoutMs: JOB_TIMEOUT_MS, signal } as const
    const ran = await run(program, line, options)
    for (const text of `${ran.stdout}${ran.stderr}`.split('\n'))
      if (text !== '') this.#options.log(`${args[0]}: ${text}`)
    if (ran.failure === undefined) return undefined
    return (
      (ran.status === 1 || ran.status === 2 ? reasonIn(ran) : undefined) ?? `${plenum(args[0] ?? name)} ${ran.failure}`
    )
  }

  async #stopJobs(): Promise<void> {
    const running = [...this.#running.values()]
    for (const { stop } of running) stop.abort()
    await Promise.all(running.map(({ ended }) => ended))
  }

  /** Tells `status` at once that the service has stopped, and lets another instance take over. */
  async #resign(): Promise<void> {
    await this.#stopJobs()
    const written = this.#written
    if (written === undefined) return
    await this.#inVault(AbortSignal.timeout(RETRY_MS), async (at) => {
      const { content: stored, cas } = await readRecord(HEARTBEAT, at)
      const content = { ...written, at: Date.now(), isStopped: true, jobs: this.#state.jobs }
      if (stored?.instance === this.#instance) await writeRecord(HEARTBEAT, at, { content, cas })
    }).catch((error: unknown) => this.#options.log(`could not record the stop in Vault: ${messageOf(error)}`))
  }
}

async function statusOf(session: Session, more: readonly StatusSection[]): Promise<string> {
  const outcomes = await withSelection({ environment: session.environment }, () =>
    measure(session, { checks: ['backup'] }),
  )
  const at = Date.now()
  const sections = sectionsOf(outcomes, at).filter(({ name }) => name === 'backup')
  return statusText([...sections, ...more].map((one) => ({ ...one, at })))
}

/** Changes when one of the program's files is replaced or moved. */
function identityOf(program: readonly string[]): string {
  return program.map((path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs).join()
}

/** Waits until the time is up, or until `signal` or `wake` aborts. */
async function pause(ms: number, signal: AbortSignal, wake: AbortController): Promise<void> {
  const end = (): void => wake.abort()
  signal.addEventListener('abort', end)
  try {
    if (!signal.aborted) await wait(ms, undefined, { signal: wake.signal })
  } catch (error) {
    if (!wake.signal.aborted) throw error
  } finally {
    signal.removeEventListener('abort', end)
  }
}
