/** Remembers when Vault was restored, because no earlier result from Airflow says anything about the restored Vault. */
import * as z from 'zod'
import { serverTime } from '../../vault/index.ts'
import { reasonOf } from '../backups/errors.ts'
import { changeBackupState } from '../backups/state.ts'
import { inSession, type Session } from '../entries/find.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { readLocalRecord, writeLocalRecord } from './local-record.ts'
import { changePublished } from './published.ts'
import { plenum } from '../../base/findings/command-line.ts'

const LOCAL = z.object({ at: z.number(), isPending: z.boolean().optional() })

/** For other machines. The machine that restores also keeps a local record, because it may be unable to log in. */
export async function shareRestore(session: Session): Promise<void> {
  const { client, hub, signal } = session
  const restoredAt = await serverTime(client, signal)
  await changeBackupState(client, hub, (state) => ({ ...state, restoredAt, isRekeyed: undefined }))
  await changePublished(session, async ({ sections, probes }) =>
    probes.length === 0 ? undefined : { probes: [], sections: sections.filter(({ name }) => name !== 'airflow') },
  )
  writeLocalRecord(session, 'restored', { at: Date.now() })
}

/** Only warns if the restored Vault rejects the login. The next login then calls this again. */
export async function sharePendingRestore(hub: OpenHub, { observer, signal }: OperationOptions): Promise<void> {
  if (readLocalRecord(hub, 'restored', LOCAL)?.isPending !== true) return
  await inSession(hub, { observer, signal }, 'change', shareRestore).catch((error: unknown) => {
    signal.throwIfAborted()
    const message = `other machines may show Airflow's results from before the restore: ${reasonOf(error)}`
    warn(observer, message, `run ${plenum('login --admin')} on this machine`)
  })
}

/** Returns 0 if no restore is known. */
export async function readRestoredAt({ session, backup, isTeammate }: CheckContext): Promise<number> {
  const here = readLocalRecord(session, 'restored', LOCAL)
  const shared = session.target.kind === 'remote' && !isTeammate ? await backup().catch(ifDenied) : undefined
  return Math.max(here?.at ?? 0, shared?.restoredAt ?? 0)
}
