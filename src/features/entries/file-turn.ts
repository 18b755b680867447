/** Lets commands that add environment variables at the same time take turns, because each edits plenum.yaml. */
import { join } from 'node:path'
import { waitUntil } from '../../base/system/wait-until.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { EntryOptions } from '../../core/entries/find.ts'
import { tryLock } from '../../core/runtime/embedded/turn.ts'
import { type OpenHub, reopenHub, shown } from '../../core/runtime/open-hub.ts'
import { prepareRunFolder } from '../../core/runtime/run-folder.ts'
import { isEnvVarLike } from '../../hub/env-var-name.ts'
import { entriesWithId, envVarsNamed } from '../../hub/pages.ts'

const WAIT_MS = 300_000

/** `work` gets the hub as the previous command left it. @throws {CommandError} */
export async function inTurnIfNew<T>(
  open: OpenHub,
  name: string,
  { signal, isDryRun }: EntryOptions,
  work: (current: OpenHub) => Promise<T>,
): Promise<T> {
  const isKnown = envVarsNamed(open.hub, name).length + entriesWithId(open.hub, name).length > 0
  if (isDryRun === true || isKnown || !isEnvVarLike(name)) return work(open)
  prepareRunFolder(open.run)
  const lock = await waitUntil({ waitMs: WAIT_MS, intervalMs: 100, signal }, () =>
    tryLock(join(open.run.path, 'edit.lock')),
  )
  if (lock === undefined)
    throw new CommandError('store-locked', `another command is still editing ${shown(open.hub.file)}`)
  try {
    return await work(reopenHub(open, 'unchecked'))
  } finally {
    lock.release()
  }
}
