/**
 * Marks an embedded server as running for one command only, so that `plenum up` does not report it as the hub's regular
 * server.
 */
import { join } from 'node:path'
import { acquireLock, isLocked } from '../../server/storage/lock.ts'
import type { Embedded } from './embedded.ts'
import type { OpenHub } from './open-hub.ts'

/**
 * Marks the server as temporary by holding `temporary.lock` until the server closes. The lock is always free at this
 * point, because the caller is the only process with the store open.
 */
export function asTemporary(hub: OpenHub, embedded: Embedded): Embedded {
  const lock = acquireLock(markOf(hub))
  return {
    ...embedded,
    close() {
      lock.release()
      return embedded.close()
    },
  }
}

export function isTemporary(hub: OpenHub): boolean {
  return isLocked(markOf(hub))
}

function markOf({ run }: OpenHub): string {
  return join(run.home, 'temporary.lock')
}
