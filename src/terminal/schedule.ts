/**
 * Implements `--schedule`. With this option, a command does not do its usual work. Instead it writes the files for a
 * timer or a service. A timer runs the command periodically, and a service keeps the command running.
 */
import type { PodNeeds } from '../core/schedule/kubernetes.ts'
import type { TimerLogin } from '../core/schedule/login.ts'
import { type Period, PERIODS, SCHEDULERS } from '../core/schedule/periods.ts'
import type { ServiceJob } from '../core/schedule/write.ts'
import type { OpenHub } from '../core/runtime/open-hub.ts'
import { startDryRun } from './dry-run.ts'
import type { Flags } from './globals.ts'
import type { Screen } from './screen.ts'
import type { DRY_RUN } from './shared-options.ts'

export type ScheduleOptions = Flags<ReturnType<typeof scheduleOptions> & typeof DRY_RUN>

export interface ScheduledJob {
  /** Part of the timer's name, such as `backup`. */
  readonly name: string
  readonly summary: string
  /** Flags that an unattended run needs, such as `--yes`. */
  readonly flags?: readonly string[]
  /** The names of the secret environment variables that the job requires. */
  readonly variables?: readonly string[]
  /** How the job logs in. Default: with the `operator` role. */
  readonly login?: TimerLogin
  /** What the pod of a CronJob needs. By default, it needs plenum.yaml and nothing else. */
  readonly pod?: PodNeeds
}

export const RENEWS_IN_FOLDER: PodNeeds = { folder: 'the job writes the new credentials to that folder' }

export function scheduleOptions(usual: Period = 'day') {
  return {
    '--schedule <by>': {
      help: "write a timer instead of running now; may create the job's Vault role",
      choices: SCHEDULERS,
    },
    '--every <period>': { help: 'how often the timer runs', choices: Object.keys(PERIODS) as Period[], default: usual },
    '--image <image>': 'for a CronJob: a container image that includes plenum',
    '--namespace <name>': {
      help: 'for a CronJob: the Kubernetes namespace; also sets up a separate service account and files for the job',
      needs: 'schedule',
    },
  } as const
}

/**
 * The `--overwrite-role` option. It applies to commands that can run as a CronJob and log in with a Kubernetes service
 * account.
 */
export const OVERWRITE_ROLE = {
  '--overwrite-role': {
    help: "for a CronJob: change the namespace or audience of the job's Vault role; LOCKS OUT the job that is already installed",
    needs: 'namespace',
  },
} as const

/** The `--schedule` option for commands that run until they are stopped. */
export const SERVICE_OPTION = {
  help: 'write a sandboxed service for this command instead of running now',
  choices: ['systemd'],
} as const

/** The `--dry-run` option for commands that make changes only when `--schedule` is passed. */
export const SERVICE_DRY_RUN = {
  '--dry-run': { help: 'with --schedule: show what would be written without writing it', needs: 'schedule' },
} as const

const OWN_FLAG = /^--(?:overwrite-role|dry-run)$/
const OWN_OPTION = /^--(?:schedule|every|image|namespace)$/

function withoutSchedule(args: readonly string[]): string[] {
  return args.filter(
    (word, at) =>
      !OWN_OPTION.test(word.split('=')[0] ?? '') && !OWN_OPTION.test(args[at - 1] ?? '') && !OWN_FLAG.test(word),
  )
}

/**
 * Writes the timer's files, prints the install command and returns the exit status. With `dryRun`, only lists the
 * changes. Modules are imported lazily, because `--help` loads this file.
 */
export async function writeSchedule(job: ScheduledJob, options: ScheduleOptions, screen: Screen): Promise<number> {
  const { shellQuote } = await import('../airflow/index.ts')
  const { openHub, shown } = await import('../core/runtime/open-hub.ts')
  const { scheduleJob } = await import('../core/schedule/write.ts')
  const { variablesFile } = await import('../core/schedule/timer.ts')
  const { schedule = 'systemd', every, image, namespace } = options
  const given = withoutSchedule(screen.argv)
  const args = [...given, ...(job.flags ?? []).filter((flag) => !given.includes(flag))]
  const dryRun = startDryRun(options, screen)
  const timer = { ...job, every, image, namespace, ...ownProgram(screen), args, preview: dryRun?.preview }
  const { notes, ...written } = await scheduleJob(openHub(options, screen, 'unchecked'), schedule, timer, screen)
  const { name } = written
  const paths = written.files.map((file) => shellQuote(shown(file)))
  const files = paths.join(' ')
  const install = {
    systemd: `sudo install -m 644 ${files} /etc/systemd/system/ && sudo systemctl enable --now ${name}.timer`,
    cron: `sudo install -m 644 ${files} /etc/cron.d/`,
    kubernetes: `kubectl apply ${paths.map((path) => `-f ${path}`).join(' ')}`,
  }[schedule]
  if (written.warning !== undefined) screen.warn(written.warning)
  if (dryRun !== undefined) return dryRun.conclude({ name, files: written.files, every })
  for (const file of written.kept) screen.say(`the previous version of a timer file was saved to ${shown(file)}`)
  const { variables = [] } = job
  for (const note of notes) screen.say(note)
  if (variables.length > 0)
    screen.warn(
      `the timer will fail without ${variables.join(' and ')}`,
      `before you install the timer, set each variable in ${schedule === 'kubernetes' ? `the Secret ${name}` : `${variablesFile(name)}, with mode 0600`}`,
    )
  screen.say(`to install the timer, which runs every ${every}:`)
  screen.print(install)
  screen.document({ ...written, every, install })
  return 0
}

function ownProgram({ io }: Screen): { program: string[]; launcher: string | undefined } {
  return { program: process.argv.slice(0, 2), launcher: io.launcher }
}

/** Like `writeSchedule`, but writes a service. `hub` is undefined for a command that does not read plenum.yaml. */
export async function writeService(
  hub: OpenHub | undefined,
  job: ServiceJob,
  options: Flags<typeof DRY_RUN>,
  screen: Screen,
): Promise<number> {
  const { shellQuote } = await import('../airflow/index.ts')
  const { shown } = await import('../core/runtime/open-hub.ts')
  const { scheduleService } = await import('../core/schedule/write.ts')
  // Leave `--trust` out of the service's command line. The option writes to the configuration folder, and the service's
  // sandbox makes that folder read-only.
  const args = withoutSchedule(screen.argv).filter((word) => word !== '--trust')
  const dryRun = startDryRun(options, screen)
  const service = { ...job, ...ownProgram(screen), args, preview: dryRun?.preview }
  const written = scheduleService(hub, service, options.processEnv)
  const { name } = written
  const files = written.files.map((file) => shellQuote(shown(file))).join(' ')
  const install = `sudo install -m 644 ${files} /etc/systemd/system/ && sudo systemctl enable --now ${name}.service`
  if (written.warning !== undefined) screen.warn(written.warning)
  if (process.getuid?.() === 0)
    screen.warn(
      'the service will run as root, because this command was run as root',
      'to run the service as another user, run this command again as that user',
    )
  if (dryRun !== undefined) return dryRun.conclude({ name, files: written.files })
  for (const file of written.kept) screen.say(`the previous unit file was saved to ${shown(file)}`)
  screen.say('to install and start the service:')
  screen.print(install)
  screen.document({ ...written, install })
  return 0
}
