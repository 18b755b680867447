/** Records what a host or person could read at the time of their revocation. */
import { randomBytes } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { readRole, serverTime } from '../../vault/index.ts'
import { batchTokenMs, TOKEN_MARGIN_MS } from '../credentials/tokens.ts'
import { type Entry, isLive, versionOf } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import { warn } from '../runtime/observer.ts'
import { changeExposure, type Exposure } from './exposure.ts'
import { readReach } from './reach.ts'
import { digestIn, fieldIn, readSecretsAt, traceOf } from './secrets.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Loss extends Pick<Exposure, 'of' | 'suspects' | 'machines' | 'mayHaveShares' | 'holders'> {
  /** The Vault names of the roles whose secret IDs are about to be destroyed. Each has a policy of the same name. */
  readonly roles: readonly string[]
  readonly reach: readonly Entry[]
}

/**
 * Records first, because nothing shows what was readable once the secret IDs are gone. If that fails, access still ends.
 * @throws {CommandError | VaultError}
 */
export async function recordThenEnd<T>(session: Session, loss: Loss, end: () => Promise<T>): Promise<T> {
  try {
    await recordExposure(session, loss)
  } catch (error) {
    await end()
    warn(
      session.observer,
      `${loss.of} is revoked, but ${plenum('status')} will not list the secrets that you must replace`,
    )
    throw error
  }
  return end()
}

/** Adds to an earlier record of the same host or person. */
export async function recordExposure(session: Session, { roles, reach, ...loss }: Loss): Promise<void> {
  const { client, signal } = session
  const live = reach.filter(({ stored }) => isLive(stored))
  const found = await mapBounded(live, client.pace, async (entry) => ({
    path: entry.path,
    secrets: await readSecretsAt(session, entry, versionOf(entry)),
  }))
  const lifetimes = await mapBounded([...new Set(roles)], client.pace, async (policy) => {
    const ms = batchTokenMs(await readRole(client, AUTH_MOUNT, policy, signal))
    return ms > 0 && reach.some(await readReach(session, [policy])) ? [{ policy, ms }] : []
  })
  const at = await serverTime(client, signal)
  const tokens = lifetimes.flat().map(({ policy, ms }) => ({ policy, expiresAt: at + ms + TOKEN_MARGIN_MS }))
  const rotated = live.flatMap(({ kind, id, declared }) =>
    (declared?.rotate?.by ?? 'generate') === 'generate' ? [] : `${kind}:${id}`,
  )
  await changeExposure(session, loss.of, (earlier) => {
    const key = earlier?.key ?? randomBytes(32).toString('base64')
    const digests = new Map(Object.entries(earlier?.secrets ?? {}))
    for (const { path, secrets } of found.filter((one) => one.secrets.length > 0)) {
      // A field's earlier secrets must not count as missing from it.
      const former = (digests.get(path) ?? []).map((trace) =>
        secrets.some(({ field }) => field === fieldIn(trace)) ? digestIn(trace) : trace,
      )
      digests.set(path, [...new Set([...former, ...secrets.map((one) => traceOf(one, key))])])
    }
    return {
      ...loss,
      mayHaveShares: loss.mayHaveShares || earlier?.mayHaveShares === true,
      at,
      key,
      tokens: [...(earlier?.tokens.filter(({ policy }) => !roles.includes(policy)) ?? []), ...tokens],
      secrets: Object.fromEntries(digests),
      rotated: [...new Set([...(earlier?.rotated ?? []), ...rotated])],
    }
  })
}

export function exposureStep(of: string): string {
  return `fail ${plenum('status')} until the secrets that ${of} could read are replaced, or you accept the risk`
}
