/** Checks and controls a Linux host on which Plenum installs a unit. */
import { existsSync } from 'node:fs'
import { createServer } from 'node:net'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { visible } from '../../base/sensitive/index.ts'
import { run, type RunResult } from '../../base/system/run.ts'

/** The PATH that systemd gives to a service. */
export const SYSTEM_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

/** Starts Plenum in an installed unit. It names neither Node's folder nor Plenum's, so either can be upgraded. */
export const SYSTEM_PROGRAM: readonly string[] = ['/usr/bin/env', 'plenum']

const TIMEOUT_MS = 180_000

/** Runs a program with a service's environment. */
export function trySystem(program: string, ...args: readonly string[]): Promise<RunResult> {
  return run(program, args, { env: { PATH: SYSTEM_PATH }, stderr: 'pipe', timeoutMs: TIMEOUT_MS })
}

/** Returns the program's output. Its error output is shown, so the program must handle no secret. @throws {CommandError} */
export async function runSystem(program: string, ...args: readonly string[]): Promise<string> {
  const { failure, stdout, stderr } = await trySystem(program, ...args)
  if (failure === undefined) return stdout
  const [reason = ''] = stderr.trim().split('\n')
  throw new CommandError('install-failed', visible(`\`${[program, ...args].join(' ')}\` ${failure}: ${reason}`))
}

/** The journal's ID for "Main process exited", which names the step that failed. */
const PROCESS_EXIT = '98e322203f7a4ed290d09fe03c09fe15'

/**
 * Returns systemd's own words for why `systemd-run` could not start a unit. Its other messages are left out, because
 * they quote invalid lines of an environment file.
 */
export async function startFailureOf(unit: string, stderr: string): Promise<string | undefined> {
  await trySystem('journalctl', '--sync')
  const { stdout } = await trySystem('journalctl', '--output=json', `--unit=${unit}`)
  const logged = stdout
    .split('\n')
    .map(parseRecord)
    .find((one) => one?.['ERRNO'] !== undefined || one?.['MESSAGE_ID'] === PROCESS_EXIT)?.['MESSAGE']
  const [refusal = ''] = stderr.trim().replace(/=\S.*/, '=…').split('\n')
  return visible(typeof logged === 'string' ? logged.replace(`${unit}: `, '') : refusal) || undefined
}

export const isSystemdHost = (): boolean => existsSync('/run/systemd/system')

/**
 * Checks that this process can install a unit, and that a unit with these properties can start Plenum.
 * @throws {CommandError}
 */
export async function requireSystemdHost(...properties: readonly string[]): Promise<void> {
  if (!isSystemdHost())
    throw unfit('this machine does not run systemd', 'run this command on a Linux host that boots systemd')
  if (process.getuid?.() !== 0) throw unfit('this command must run as root', 'run it again with sudo')
  const unit = ['Type=oneshot', ...properties].map((property) => `--property=${property}`)
  const { failure } = await trySystem('systemd-run', '--collect', ...unit, ...SYSTEM_PROGRAM, '--version')
  if (failure !== undefined)
    throw unfit(
      `a service cannot start Plenum: \`plenum --version\` fails with ${[...properties, `PATH=${SYSTEM_PATH}`].join(', ')}`,
      'install Node 26 and Plenum for all users, outside /home and /root (docs/start/install.md#install-on-a-server)',
    )
}

/** @throws {CommandError} if another program listens at the address */
export async function requireFreePort(host: string, port: number, hint: string): Promise<void> {
  const server = createServer()
  const error = await new Promise<NodeJS.ErrnoException | undefined>((resolve) => {
    server.once('error', resolve).listen(port, host, () => server.close(() => resolve(undefined)))
  })
  if (error === undefined) return
  throw unfit(
    error.code === 'EADDRINUSE' ? `port ${port} is in use` : `cannot listen on ${host}:${port} (${error.code})`,
    hint,
  )
}

export async function isUnitActive(unit: string): Promise<boolean> {
  return (await trySystem('systemctl', 'is-active', '--quiet', unit)).failure === undefined
}

/** Returns the numeric ID of a user or group, or undefined if it does not exist. */
export async function idOfAccount(kind: 'passwd' | 'group', name: string): Promise<number | undefined> {
  const { failure, stdout } = await trySystem('getent', kind, '--', name)
  return failure === undefined ? Number(stdout.split(':')[2]) : undefined
}

export function unfit(why: string, hint: string): CommandError {
  return new CommandError('host-unfit', `${why}; nothing was changed`, { hint })
}
