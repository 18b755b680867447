/**
 * Adds an event to every copy of the revocation log that can be reached.
 *
 * Invariant: it never fails or blocks the command that revokes. What did not work is a warning.
 */
import { randomBytes } from 'node:crypto'
import type { VaultClient } from '../../vault/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { DestinationSettings } from './destination.ts'
import { BackupError, reasonOf } from './errors.ts'
import { readKnownDestinations } from './known-destinations.ts'
import { openDestination } from './open-destination.ts'
import { newEvent, parseEvents, type Revocation, type RevocationEvent } from './revocation-events.ts'
import { addToLocalLog, addToStoredLog, readLocalLog } from './revocation-log.ts'
import { stateWrittenAt } from './state.ts'
import { prefixOf } from './stored.ts'
import { addToVaultLog, readVaultLog } from './vault-log.ts'

interface LogTarget {
  readonly client: VaultClient
  readonly observer: Observer
}

type Attempt<T> = { readonly value: T; readonly why?: undefined } | { readonly value?: undefined; readonly why: string }

const DESTINATION_TIMEOUT_MS = 5000
/** Longer, because Vault has just responded, and the next backup depends on its copy. */
const TIMEOUT_MS = 15_000

/** Does nothing before the first backup, which no event can come after. */
export async function logRevocation(
  open: OpenHub,
  { client, observer }: LogTarget,
  ...revocations: readonly Revocation[]
): Promise<void> {
  const { hub } = open
  const known = await attempt(async () => readKnownDestinations(open))
  const state = await attempt((signal) => stateWrittenAt(client, hub, signal))
  const destinations = known.value ?? []
  const hasBackups = destinations.length > 0 || (state.value ?? 0) > 0
  // A team member's login may remove entries, and sees nothing of the backups.
  const mayBeBlind = revocations.every(({ kind }) => kind.endsWith('-entry'))
  if (!hasBackups && (state.why === undefined || mayBeBlind)) return

  const events = revocations.map((one) => newEvent(one, Date.now(), randomBytes(8)))
  if (parseEvents(events) === undefined)
    return warn(observer, 'this name is too long for the revocation log', undefined, 'revocation-unlogged')
  const local = await attempt(async () => {
    addToLocalLog(open, events)
    return readLocalLog(open)
  })
  const inVault = await attempt(async (signal) => {
    await addToVaultLog({ client, hub, signal }, events)
    return readVaultLog({ client, hub, signal })
  })
  const copies = { fromVault: inVault.value, others: local.value ?? events }
  const sent = await Promise.all(
    destinations.map((one, at) =>
      attempt((signal) => send(open, { ...one, isLatest: at === 0 }, copies, signal), DESTINATION_TIMEOUT_MS),
    ),
  )
  const failures = [known, ...sent].flatMap(({ why }) => why ?? [])
  if (destinations.length > 0 && failures.length === 0) return
  const why = failures.join('; ') || 'this machine has taken none'
  const hint =
    inVault.why === undefined
      ? 'the next `plenum backup` copies it there from Vault'
      : local.why === undefined
        ? `Vault did not record it either (${inVault.why}): run \`plenum backup\` on this machine`
        : `it is recorded nowhere (${inVault.why}; ${local.why}): repeat this command after a restore`
  warn(observer, `this change is not in the revocation log beside the backups yet: ${why}`, hint, 'revocation-unlogged')
}

async function send(
  { hub, environment, env }: OpenHub,
  known: DestinationSettings & { readonly isLatest: boolean },
  copies: { fromVault: readonly RevocationEvent[] | undefined; others: readonly RevocationEvent[] },
  signal: AbortSignal,
): Promise<void> {
  const owner = { hub: hub.name, environment }
  const place = openDestination(known, env.all(), signal)
  if ((await place.list(prefixOf(owner))).size > 0) await addToStoredLog(place, owner, copies)
  // An unmounted disk looks like an empty folder. An earlier destination that is empty has been given up.
  else if (known.isLatest) throw new BackupError('backup-place', `${place.address} has no backups`)
}

/** The race covers work that ignores its signal, such as a read from a network disk that hangs. */
async function attempt<T>(work: (signal: AbortSignal) => Promise<T>, ms = TIMEOUT_MS): Promise<Attempt<T>> {
  const timeout = new AbortController()
  const expired = new Promise<never>((_, reject) => {
    timeout.signal.addEventListener('abort', () => reject(timeout.signal.reason as Error))
  })
  const timer = setTimeout(() => {
    timeout.abort(new BackupError('backup-place', `no response within ${ms / 1000} s`))
  }, ms)
  try {
    return { value: await Promise.race([work(timeout.signal), expired]) }
  } catch (error) {
    return { why: reasonOf(error) }
  } finally {
    clearTimeout(timer)
  }
}
