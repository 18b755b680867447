/**
 * The syslog audit device: sends lines to the system log with priority `info`.
 *
 * On nearly every system, `/dev/log` is a Unix datagram socket, which Node cannot write to. The device therefore pipes
 * each batch of lines to the `logger` program from util-linux. That program is present wherever syslog is.
 *
 * Invariant: a delivery succeeds only if `logger` exits with status 0 and writes nothing to stderr. The status alone is
 * not enough. When a line is too long or the log is unavailable, `logger` reports the problem on stderr but still exits
 * with status 0.
 */
import { createBatchSink } from './batch-sink.ts'
import type { AuditSink } from './line-sink.ts'
import { run } from '../../base/system/run.ts'

export const SYSLOG_FACILITIES = [
  'kern',
  'user',
  'mail',
  'daemon',
  'auth',
  'syslog',
  'lpr',
  'news',
  'uucp',
  'cron',
  'authpriv',
  'ftp',
  'local0',
  'local1',
  'local2',
  'local3',
  'local4',
  'local5',
  'local6',
  'local7',
] as const

export type SyslogFacility = (typeof SYSLOG_FACILITIES)[number]

export interface SyslogDeviceOptions {
  readonly facility: SyslogFacility
  /** The syslog tag of the entries. */
  readonly tag: string
  /** The syslog socket. Defaults to `/dev/log`, which is the default of `logger`. */
  readonly socket?: string
}

/**
 * The length at which `logger` would truncate a line. This limit is deliberately higher than the socket's datagram
 * limit. An oversized entry then causes an error instead of being silently truncated.
 */
const MAX_LINE_LENGTH = 1 << 20
const TIMEOUT_MS = 5000

export function createSyslogDevice({ facility, tag, socket }: SyslogDeviceOptions): AuditSink {
  const parameters = [
    `--priority=${facility}.info`,
    `--tag=${tag}`,
    `--id=${process.pid}`,
    `--size=${MAX_LINE_LENGTH}`,
    '--socket-errors=on',
    ...(socket === undefined ? [] : [`--socket=${socket}`]),
  ]
  return createBatchSink({
    name: `the system log (tag ${tag})`,
    send: (lines) => runLogger(parameters, lines.join('')),
    reopen: () => undefined,
    close: () => undefined,
  })
}

async function runLogger(parameters: readonly string[], input: string): Promise<void> {
  const env = { PATH: process.env['PATH'] ?? '', LC_ALL: 'C' }
  const result = await run('logger', parameters, {
    env,
    input,
    stdout: 'ignore',
    stderr: 'pipe',
    timeoutMs: TIMEOUT_MS,
  })
  if (result.startError !== undefined) throw result.startError
  if (result.signal !== null) throw new Error(`logger was killed by ${result.signal} (its timeout is ${TIMEOUT_MS} ms)`)
  const [reason = ''] = result.stderr.trim().split('\n')
  if (reason !== '') throw new Error(reason)
  if (result.failure !== undefined) throw new Error(`logger ${result.failure}`)
}
