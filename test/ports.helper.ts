/**
 * Ports for servers that start later, or that stop and come back. A server that listens at once and only once takes
 * port 0.
 *
 * The ports lie below those that the system gives to outgoing connections, and below those of `plenum up --port 0`. Test
 * files run side by side, so each holds the UDP port of the same number until its process ends, as a lock.
 */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { freePorts } from '../src/core/runtime/ports.ts'

/** The first of `count` ports in a row that no other test gets. */
export async function freePort(count = 1): Promise<number> {
  // `fetch` and browsers refuse port 10080.
  const first = await freePorts(count, randomInt(10_100, 13_900))
  const held = await Promise.all(Array.from({ length: count }, (_, index) => hold(first + index)))
  return held.every(Boolean) ? first : freePort(count)
}

function hold(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = createSocket('udp4').unref()
    socket.once('error', (error: NodeJS.ErrnoException) =>
      socket.close(() => (error.code === 'EADDRINUSE' ? resolve(false) : reject(error))),
    )
    socket.bind(port, '127.0.0.1', () => resolve(true))
  })
}
