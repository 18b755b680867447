/**
 * Finds the systemd services of Airflow's user, and runs a program the way that such a service would.
 *
 * Invariant: systemd sets the environment, after it has switched users. Root never runs with a service's variables.
 */
import { randomUUID } from 'node:crypto'
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { BACKEND_VARIABLE } from '../../../airflow/settings.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { readProcFile } from '../../../base/system/proc.ts'
import { isExecutable } from '../../../base/system/programs.ts'
import { readStoredText } from '../../../base/text/index.ts'
import { credentialFiles } from '../../../core/runtime/credential-files.ts'
import { runSystem, startFailureOf, SYSTEM_PATH, trySystem } from '../../../core/systemd/host.ts'
import { readService, type ServiceProperties } from '../../../core/systemd/service-properties.ts'
import { airflowProcesses } from '../processes.ts'
import { type Account, requireAccount } from './account.ts'
import type { Delivery } from './delivery.ts'

/** How a service starts its program. */
export interface Launch {
  /** In the form that `systemd-run --property` takes. */
  readonly properties: readonly string[]
}

export interface AirflowService extends ServiceProperties {
  readonly unit: string
}

export async function servicesOf({ name, uid }: Account): Promise<AirflowService[]> {
  const list = ['--type=service', '--all', '--plain', '--no-legend']
  const listed =
    (await runSystem('systemctl', 'list-units', ...list)) + (await runSystem('systemctl', 'list-unit-files', ...list))
  // A template cannot be shown, and `user@` is a login session.
  const units = [...new Set(listed.match(/^\S+(?<!@)\.service/gm))].filter((unit) => !/^(?:user@|plenum-)/.test(unit))
  const shown = await runSystem('systemctl', 'show', '--property=Id,User,Transient', '--', ...units)
  const own = shown.split('\n\n').flatMap((block) => {
    const [unit, user, transient] = [/^Id=(.*)/m, /^User=(.*)/m, /^Transient=(.*)/m].map((one) => one.exec(block)?.[1])
    return (user === name || user === String(uid)) && transient !== 'yes' ? (unit ?? []) : []
  })
  return Promise.all(
    [...new Set(own)].map(async (unit) => {
      const service = await readService(unit)
      return { ...service, unit, properties: [`User=${name}`, ...service.properties] }
    }),
  )
}

/** Returns the services of Airflow's user, and those of the API server's. @throws {CommandError} */
export async function joinedServices({ uid, server }: Delivery): Promise<AirflowService[]> {
  const services = []
  for (const one of [uid, server?.uid ?? []].flat())
    services.push(...(await servicesOf(await requireAccount(String(one)))))
  return services
}

/** Returns the arguments for `systemd-run`. */
export function launchArguments({ properties }: Launch, ...command: readonly string[]): string[] {
  return [
    '--quiet',
    '--pipe',
    '--wait',
    '--collect',
    ...properties.map((one) => `--property=${one}`),
    ...['/usr/bin/env', ...command].map((word) => word.replaceAll('$', () => '$$')),
  ]
}

/** The result may contain secrets. @throws {CommandError} */
export async function environmentOf(service: AirflowService): Promise<Map<string, string>> {
  const unit = `plenum-check-${randomUUID()}.service`
  const { failure, stdout, stderr } = await trySystem(
    'systemd-run',
    `--unit=${unit}`,
    ...launchArguments(service, '-0'),
  )
  if (failure === undefined) return variablesIn(stdout)
  const reason = (await startFailureOf(unit, stderr)) ?? `systemd-run ${failure}`
  throw new CommandError(
    'host-unfit',
    `systemd cannot start a program with the settings of ${service.unit}: ${reason}`,
    {
      hint: `check them with \`systemctl cat ${service.unit}\``,
    },
  )
}

/**
 * Returns the variables with which the service's running Airflow uses other settings than those in `folder`. Only this
 * shows what a start script sets. The values may be secret.
 */
export async function otherBackendVariables(
  service: AirflowService,
  folder: string,
  startedAfter = 0,
): Promise<Map<string, string>> {
  const [first] = airflowProcesses()
    .filter(({ pid }) => readProcFile(pid, 'cgroup').split(/[/\n]/).includes(service.unit))
    .sort((a, b) => a.startedAt - b.startedAt)
  if (first === undefined || first.startedAt <= startedAfter) return new Map()
  // As Airflow's user, because root would need CAP_SYS_PTRACE. The output is empty if the process has just ended.
  const { stdout } = await trySystem(
    'systemd-run',
    ...launchArguments(service, '/bin/cat', `/proc/${first.pid}/environ`),
  )
  const variables = [...variablesIn(stdout)]
  const file = credentialFiles(folder).settings
  const settings = readStoredText(file) ?? ''
  const isOwn = (value: string): boolean =>
    (value.endsWith('.VaultBackend') && settings.includes(value)) || value.includes(`${folder}/`)
  return new Map(variables.filter(([name, value]) => BACKEND_VARIABLE.test(name) && !isOwn(value)))
}

function variablesIn(text: string): Map<string, string> {
  return new Map([...text.matchAll(/([^\0=]+)=([^\0]*)\0/g)].map(([, name = '', value = '']) => [name, value]))
}

/** Returns the interpreter of the service's `airflow` command, or of the user's if there is no service. */
export function pythonOf(
  { home }: Account,
  service: AirflowService | undefined,
  path: string = SYSTEM_PATH,
): string | undefined {
  const running = service === undefined || service.pid === 0 ? '' : readProcFile(service.pid, 'cmdline')
  const words = `${service?.command ?? ''} ${running}`.split(/[\s\0'";]+/)
  const scripts = [
    ...words.filter((word) => /^\/.*\/airflow$/.test(word)),
    ...[...path.split(':'), join(home, '.local/bin')].map((folder) => join(folder, 'airflow')),
  ]
  const named = words.filter((word) => /^\/.*\/python[\d.]*$/.test(word))
  return [...named, ...scripts.flatMap((script) => (isExecutable(script) ? (interpreterOf(script) ?? []) : []))][0]
}

function interpreterOf(script: string): string | undefined {
  const file = openSync(script, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const start = Buffer.alloc(512)
    if (fstatSync(file).isFile()) readSync(file, start)
    return /^#!\s*(?:\S*\/env\s+)?([\w./-]*python[\d.]*)\s/.exec(start.toString())?.[1]
  } finally {
    closeSync(file)
  }
}
