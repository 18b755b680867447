/** The checks of access reviews and sync, which only the monitor runs. */
import type { Session } from '../../core/entries/find.ts'
import { type Checked, sample, secondsUntil } from '../../core/health/metrics.ts'
import { readLastReview } from '../access/index.ts'
import { fetchSyncHealth } from '../sync/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkReview({ client, hub, endpoint }: Session): Promise<Checked> {
  const last = await readLastReview(client, hub)
  // The OpenBao service is one user's Vault, so no first review is due.
  if (last === undefined && endpoint.kind === 'service') return { samples: [] }
  const { at = -Infinity, dueAt = -Infinity } = last ?? {}
  return {
    samples: [
      sample('plenum_access_review_age_seconds', -secondsUntil(at)),
      sample('plenum_access_review_left_seconds', secondsUntil(dueAt)),
    ],
  }
}

export async function checkSync(url: string): Promise<Checked> {
  const health = await fetchSyncHealth(url)
  if (health === undefined) return { gaps: [`no response from plenum sync at ${url}`] }
  const { lagSeconds, problems, status } = health
  return {
    samples: [
      sample('plenum_sync_age_seconds', lagSeconds ?? Infinity),
      sample('plenum_sync_problems', problems + Number(status !== 'ok'), {}, [
        `run ${plenum('sync status')} for details`,
      ]),
    ],
  }
}
