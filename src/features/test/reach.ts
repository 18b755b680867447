/** Resolves a host and opens a TCP connection to it. Nothing is sent. */
import { connect } from 'node:net'
import { codeOf } from '../../airflow/db/index.ts'
import type { Address } from './model/address.ts'
import { FAILURES, failed, type Verdict } from './model/result.ts'

export interface Limits {
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

export interface AttemptOptions extends Limits {
  readonly showsError?: boolean | undefined
}

/** Tries to open a TCP connection. Returns the failure, or undefined if the port is open. */
export async function probe({ host, port }: Address, { timeoutMs, signal }: Limits): Promise<Verdict | undefined> {
  signal.throwIfAborted()
  const socket = connect({ host, port, signal })
  let isResolved = !/[g-z]/i.test(host)
  socket.once('lookup', () => (isResolved = true))
  let timer: NodeJS.Timeout | undefined
  const verdict = await new Promise<Verdict | undefined>((resolve) => {
    timer = setTimeout(() => resolve(isResolved ? FAILURES.tcpTimeout : failed('dns', 'timed out')), timeoutMs)
    socket.once('connect', () => resolve(undefined))
    socket.on('error', (error) => resolve(networkFailure(error)))
  })
  clearTimeout(timer)
  socket.destroy()
  signal.throwIfAborted()
  return verdict
}

/** Classifies an error that occurred before the TCP connection was established. */
export function networkFailure(error: Error): Verdict {
  if ('syscall' in error && error.syscall === 'getaddrinfo') return FAILURES.dns
  return codeOf(error) === 'ETIMEDOUT' ? FAILURES.tcpTimeout : FAILURES.refused
}
