/** Remembers when Vault was restored, because no earlier result from Airflow says anything about the restored Vault. */
import * as z from 'zod'
import { serverTime } from '../../vault/index.ts'
import { changeBackupState } from '../backups/state.ts'
import type { Session } from '../entries/find.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { readLocalRecord } from './local-record.ts'
import { changePublished } from './published.ts'

/** For other machines. The machine that restores also keeps a local record, because it may be unable to log in. */
export async function shareRestore(session: Session): Promise<void> {
  const { client, hub, signal } = session
  const restoredAt = await serverTime(client, signal)
  await changeBackupState(client, hub, (state) => ({ ...state, restoredAt }))
  await changePublished(session, async ({ sections, probes }) =>
    probes.length === 0 ? undefined : { probes: [], sections: sections.filter(({ name }) => name !== 'airflow') },
  )
}

/** Returns 0 if no restore is known. */
export async function readRestoredAt({ session, backup, isTeammate }: CheckContext): Promise<number> {
  const here = readLocalRecord(session, 'restored', z.object({ at: z.number() }))
  const shared = session.target.kind === 'remote' && !isTeammate ? await backup().catch(ifDenied) : undefined
  return Math.max(here?.at ?? 0, shared?.restoredAt ?? 0)
}
