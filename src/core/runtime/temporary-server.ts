/** Marks an embedded server that runs for one command only, so that `plenum up` does not report it as the hub's. */
import { join } from 'node:path'
import { acquireLock, isLocked } from '../../server/storage/lock.ts'
import type { Embedded } from './embedded.ts'
import type { OpenHub } from './open-hub.ts'

/** Only the process that has the store open gets here, so the mark is free. */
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
