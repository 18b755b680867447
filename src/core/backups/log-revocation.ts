/**
 * Adds an event to every reachable copy of the revocation log. Plenum uses this log to repeat revocations after a
 * restore.
 *
 * Invariant: a logging failure is only a warning. It never stops the revocation itself.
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
import { withTimeLimit } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { hasCheckout } from '../runtime/visitor.ts'

interface LogTarget {
  readonly client: VaultClient
  readonly observer: Observer
}

type Attempt<T> = { readonly value: T; readonly why?: undefined } | { readonly value?: undefined; readonly why: string }

const DESTINATION_TIMEOUT_MS = 5000
/**
 * The timeout for writing the revocation log to Vault. Backup destinations get a shorter timeout. Waiting longer for
 * Vault is worthwhile: Vault is known to be reachable, and the next backup depends on Vault's copy of the log.
 */
const TIMEOUT_MS = 15_000

/**
 * Records the revocations in the log, so that they can be reapplied after a restore. Does nothing if there are no
 * backups yet.
 */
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
  // Team members have permission to remove entries, but not to read the backup state. If all events concern entries,
  // the caller may be a team member, so a failed read is expected.
  const mayBeBlind = revocations.every(({ kind }) => kind.endsWith('-entry'))
  // Without a checkout, backups that Vault has no record of cannot be ruled out.
  if (!hasBackups && (mayBeBlind || (state.why === undefined && hasCheckout(open)))) return

  const events = revocations.map((one) => newEvent(one, Date.now(), randomBytes(8)))
  if (parseEvents(events) === undefined)
    return warn(observer, 'the name is too long to be recorded in the revocation log', undefined, 'revocation-unlogged')
  const local = await attempt(async () => {
    if (!hasCheckout(open)) return events
    addToLocalLog(open, events)
    return readLocalLog(open)
  })
  const inVault = await attempt(async (signal) => {
    await addToVaultLog({ client, hub, signal }, events)
    return readVaultLog({ client, hub, signal })
  })
  const copies = { fromVault: inVault.value, others: local.value ?? events }
  // A visitor gets none of this machine's access to the backups.
  const sent = await Promise.all(
    (open.visitor ? [] : destinations).map((one, at) =>
      attempt((signal) => send(open, { ...one, isLatest: at === 0 }, copies, signal), DESTINATION_TIMEOUT_MS),
    ),
  )
  if (!hasBackups && state.why === undefined && inVault.why === undefined) return
  const failures = [known, ...sent].flatMap(({ why }) => why ?? [])
  // The maintenance service copies Vault's log at its next heartbeat.
  const isCopied = open.target.maintenance?.backup !== undefined && inVault.why === undefined
  if ((sent.length > 0 || isCopied) && failures.length === 0) return
  const why =
    failures.join('; ') || (open.visitor ? 'the web UI does not write there' : 'this machine has not taken any backups')
  const hint =
    inVault.why === undefined
      ? `the change is recorded in Vault: run ${plenum('backup')} to add it to the revocation log at the backup destination`
      : local.why === undefined && hasCheckout(open)
        ? `the change was not recorded in Vault either (${inVault.why}): run ${plenum('backup')} on this machine`
        : `the change was not recorded anywhere (${[inVault.why, local.why ?? []].flat().join('; ')}): repeat this command after any restore`
  warn(
    observer,
    `this change is not yet in the revocation log stored with the backups: ${why}`,
    hint,
    'revocation-unlogged',
  )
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
  // If the most recently used destination is empty, report an error, because it may be an unmounted disk. If an older
  // destination is empty, assume that it is no longer in use.
  else if (known.isLatest) throw new BackupError('backup-place', `no backups found in ${place.address}`)
}

/**
 * Runs `work` with a timeout, and returns its result or the reason it failed. The time limit covers work that ignores
 * the signal, such as a read from a hung network disk.
 */
async function attempt<T>(work: (signal: AbortSignal) => Promise<T>, ms = TIMEOUT_MS): Promise<Attempt<T>> {
  const timeout = new AbortController()
  const expire = (): Error => {
    const error = new BackupError('backup-place', `no response within ${ms / 1000} s`)
    timeout.abort(error)
    return error
  }
  try {
    return { value: await withTimeLimit(work(timeout.signal), ms, expire) }
  } catch (error) {
    return { why: reasonOf(error) }
  }
}
