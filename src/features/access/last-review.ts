/**
 * Stores the result of the last access review in the hub's Vault. Used for monitoring, and to remind users when the
 * next review is due.
 */
import * as z from 'zod'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, writeSecret } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'

/** Times are Unix milliseconds. */
export interface LastReview {
  readonly at: number
  readonly dueAt: number
  /** Whether the logs covered the period. */
  readonly isCovered: boolean
  /** The number of unused grants that could be removed. */
  readonly unused: number
}

const STORED = z.object({
  version: z.literal(1),
  last: z.object({ at: z.number(), dueAt: z.number(), isCovered: z.boolean(), unused: z.number() }),
})

const pathOf = (hub: Hub) => `${ownFolder(hub)}/access-review`

/** Returns the last access review, or undefined if there has been none. */
export async function readLastReview(client: VaultClient, hub: Hub): Promise<LastReview | undefined> {
  return (await read(client, hub)).last
}

/**
 * Stores a review and the due date of the next one. The due date never moves earlier. A review whose audit logs had
 * gaps leaves the due date unchanged.
 */
export async function recordReview(client: VaultClient, hub: Hub, review: LastReview): Promise<void> {
  const { last, cas } = await read(client, hub)
  const dueAt = review.isCovered ? Math.max(review.dueAt, last?.dueAt ?? 0) : (last?.dueAt ?? review.dueAt)
  await writeSecret(client, hub.vault.mount, pathOf(hub), sensitive({ version: 1, last: { ...review, dueAt } }), cas)
}

async function read(client: VaultClient, hub: Hub): Promise<{ last?: LastReview; cas: number }> {
  const found = await readSecret(client, hub.vault.mount, pathOf(hub))
  if (found.kind !== 'found') return { cas: found.kind === 'absent' ? 0 : found.version }
  const { data } = STORED.safeParse(found.data.reveal())
  if (data !== undefined) return { last: data.last, cas: found.version }
  throw new CommandError(
    'access-record-format',
    `${hub.vault.mount}/${pathOf(hub)} is not a valid access review record (expected format version 1)`,
    {
      hint: 'upgrade Plenum to the release that wrote this record, or delete the record',
    },
  )
}
