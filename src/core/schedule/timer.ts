/** Makes the files that run one command again and again: a systemd timer or a cron entry. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { type Period, PERIODS, type Scheduler } from './periods.ts'

/** A command line, and who runs it where. */
export interface Invocation {
  /** Lower-case letters, digits and hyphens, which every scheduler takes for a name. */
  readonly name: string
  readonly summary: string
  /** The words that start Plenum on this machine. They are absolute, because a timer has another PATH. */
  readonly program: readonly string[]
  readonly args: readonly string[]
  readonly folder: string
  readonly user: string
  /** Settings that are no secrets. Secrets come from a file that the user makes. */
  readonly env: Readonly<Record<string, string>>
}

export interface Timer extends Invocation {
  readonly every: Period
  /** Names of secret variables without which it fails. Their values are left to the user. */
  readonly variables?: readonly string[]
}

/** The texts by their file names. */
export function timerFiles(
  scheduler: Exclude<Scheduler, 'kubernetes'>,
  timer: Timer,
): Readonly<Record<string, string>> {
  switch (scheduler) {
    case 'systemd':
      return { [`${timer.name}.service`]: service(timer), [`${timer.name}.timer`]: systemdTimer(timer) }
    case 'cron':
      // Debian's cron ignores a file whose name has a dot.
      return { [timer.name]: cronEntry(timer) }
  }
}

/** Returns false for a line break, which would end the entry, and for a backslash, on which the crons disagree. */
export function isSchedulable({ program, args, folder, user, env }: Invocation): boolean {
  return ![...program, ...args, folder, user, ...Object.values(env)].some((text) => /[\p{Cc}\\]/u.test(text))
}

export function variablesFile(name: string): string {
  return `/etc/plenum/${name}.env`
}

export const unitText = (text: string): string => text.replaceAll('%', '%%')
export const unitWord = (text: string): string =>
  /^[\w./:=@-]+$/.test(text) ? text : `"${unitText(text).replaceAll('"', '\\"')}"`

/** The lines of `[Service]` that say what runs. */
export function unitBody({ name, program, args, folder, user, env }: Invocation, needsVariables = false): string {
  const settings = Object.entries(env).map(([key, value]) => `Environment=${unitWord(`${key}=${value}`)}\n`)
  // systemd expands variables in the arguments, and not in the program's path.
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
# A run that was missed while the machine was off follows its start.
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
