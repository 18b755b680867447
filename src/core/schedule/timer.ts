/** Generates the files that run a command on a schedule: a systemd timer or a cron entry. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { type Period, PERIODS, type Scheduler } from './periods.ts'

/** A command line, with the user and folder to run it in. */
export interface Invocation {
  /** The job's name. Limited to lower-case letters, digits and hyphens, which every scheduler accepts. */
  readonly name: string
  readonly summary: string
  /** The command that starts Plenum on this machine. Its first word is an absolute path. */
  readonly program: readonly string[]
  /** The wheel's script, if that started `program`. */
  readonly launcher?: string | undefined
  readonly args: readonly string[]
  readonly folder: string
  readonly user: string
  /** Environment variables that are not secret. Secrets come from a file that the user creates. */
  readonly env: Readonly<Record<string, string>>
}

export interface Timer extends Invocation {
  readonly every: Period
  /** The names of the secret environment variables that the job requires. The user must supply their values. */
  readonly variables?: readonly string[]
}

/** Returns the contents of the timer's files, keyed by file name. */
export function timerFiles(
  scheduler: Exclude<Scheduler, 'kubernetes'>,
  timer: Timer,
): Readonly<Record<string, string>> {
  switch (scheduler) {
    case 'systemd':
      return { [`${timer.name}.service`]: service(timer), [`${timer.name}.timer`]: systemdTimer(timer) }
    case 'cron':
      // No extension, because Debian's cron ignores files with a dot in their name.
      return { [timer.name]: cronEntry(timer) }
  }
}

/**
 * Returns false if any value contains a line break or a backslash. A line break would end the cron entry, and cron
 * implementations differ in how they handle a backslash.
 */
export function isSchedulable({ program, args, folder, user, env }: Invocation): boolean {
  return ![...program, ...args, folder, user, ...Object.values(env)].some((text) => /[\p{Cc}\\]/u.test(text))
}

export function variablesFile(name: string): string {
  return `/etc/plenum/${name}.env`
}

export const unitText = (text: string): string => text.replaceAll('%', '%%')
export const unitWord = (text: string): string =>
  /^[\w./:=@-]+$/.test(text) ? text : `"${unitText(text).replaceAll('"', '\\"')}"`

/** Returns the `[Service]` lines that define the command, its user, its folder and its environment. */
export function unitBody({ name, program, args, folder, user, env }: Invocation, needsVariables = false): string {
  const settings = Object.entries(env).map(([key, value]) => `Environment=${unitWord(`${key}=${value}`)}\n`)
  // systemd expands variables in the arguments but not in the program's path, so escape `$` only in the arguments.
  const words = [...program, ...args]
    .map(unitWord)
    .map((word, at) => (at === 0 ? word : word.replaceAll('$', () => '$$')))
  return `User=${unitText(user)}
WorkingDirectory=${unitText(folder)}
${settings.join('')}EnvironmentFile=${needsVariables ? '' : '-'}${variablesFile(name)}
ExecStart=${words.join(' ')}
`
}

function service(timer: Timer): string {
  return `[Unit]
Description=${unitText(timer.summary)}
Wants=network-online.target
After=network-online.target

[Service]
Type=oneshot
${unitBody(timer, (timer.variables ?? []).length > 0)}`
}

function systemdTimer({ summary, every }: Timer): string {
  return `[Unit]
Description=${unitText(summary)}

[Timer]
OnCalendar=${PERIODS[every].calendar}
# If a run was missed while the machine was off, run it after the next boot.
Persistent=true

[Install]
WantedBy=timers.target
`
}

function cronEntry({ name, summary, every, program, args, folder, user, env }: Timer): string {
  const file = variablesFile(name)
  const settings = Object.entries(env).map(([key, value]) => `${key}=${shellQuote(value)}`)
  const call = [...settings, ...[...program, ...args].map(shellQuote)].join(' ')
  const line = `set -a; [ ! -e ${file} ] || . ${file}; cd ${shellQuote(folder)} && ${call}`
  return `# ${summary}\n${PERIODS[every].cron} ${user} ${line.replaceAll('%', '\\%')}\n`
}
