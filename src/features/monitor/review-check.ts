/** The check of access reviews, which only the monitor runs. */
import type { Session } from '../../core/entries/find.ts'
import { type Checked, sample, secondsUntil } from '../../core/health/metrics.ts'
import { readLastReview } from '../access/index.ts'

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
