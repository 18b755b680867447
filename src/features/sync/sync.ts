/**
 * Keeps Vault up to date with Airflow's database: in a single pass (`syncOnce`), or pass after pass until it is stopped
 * (`followDatabase`).
 */
import {
  Alarm,
  isUpstreamFailure,
  type Outcome,
  type PassResult,
  runSync,
  type SyncEvent,
  outageOf,
} from './model/index.ts'
import { againAfterLostAnswer, type VaultClient } from '../../vault/index.ts'
import { databaseOf, type DatabaseSource } from '../import/index.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type HubOptions, type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import type { SyncOptions } from './options.ts'
import { Session } from './session.ts'
import { connect } from '../../core/runtime/connect.ts'
import { checkNamespace } from '../../core/runtime/ignored-namespace.ts'

export interface SyncCall extends OperationOptions {
  readonly options: SyncOptions & HubOptions
  /** Called for each object in each pass, with what was done about it. */
  readonly onOutcome: (address: string, outcome: Outcome) => void
  readonly onEvent: (event: SyncEvent) => void
}

export interface OnePass {
  readonly result: PassResult
  readonly outcomes: readonly (readonly [address: string, Outcome])[]
}

/** With `dryRun` in the options nothing is written. */
export async function syncOnce(
  hub: OpenHub,
  call: SyncCall & { readonly port?: number | undefined },
): Promise<OnePass> {
  const { options, port, observer, onEvent } = call
  const source = await databaseOf(options)
  return withVault({
    hub,
    port,
    observer,
    signal: call.signal,
    isLook: options.dryRun,
    as: 'sync',
    async work(_, client) {
      const session = openSession(hub, call, { source, client, onNotify: () => undefined })
      try {
        const started = Date.now()
        // If an answer of Vault is lost, another pass is safe: it compares again, and continues where the first one
        // ended.
        const result = await againAfterLostAnswer(() => session.full())
        onEvent({ kind: 'pass', result, durationMs: Date.now() - started })
        return { result, outcomes: [...session.outcomes()] }
      } finally {
        await session.close()
      }
    },
  })
}

/** Whether the pass has left nothing for a person, or for another pass. */
export function isInStep({ result: { findings = [] }, outcomes }: OnePass): boolean {
  const isWaiting = outcomes.some(([, outcome]) => isUpstreamFailure(outcome) || outcome.kind === 'raced')
  return !isWaiting && findings.every(({ severity }) => severity !== 'error')
}

export interface Following {
  /** Where the database is, without credentials. */
  readonly from: string
  /** The address of Vault. */
  readonly to: string
  readonly outcomes: () => Iterable<readonly [address: string, Outcome]>
}

export interface FollowCall extends SyncCall {
  /** Between two passes, in ms. */
  readonly intervalMs: number
  /** Between two passes that compare all objects, in ms. Default: ten minutes, or one minute with `bothWays`. */
  readonly fullEveryMs?: number | undefined
  /**
   * Called after the first attempt to reach the database and Vault. The function that it returns is called at the end.
   */
  readonly onStart: (following: Following) => Promise<() => Promise<void>>
}

/** Resolves when `signal` aborts. Fails with an error that waiting cannot resolve. */
export async function followDatabase(hub: OpenHub, call: FollowCall): Promise<void> {
  const { options, intervalMs, onStart, onEvent, signal } = call
  const { fullEveryMs = options.bothWays === true ? 60_000 : 600_000 } = call
  const source = await databaseOf(options)
  const endpoint = await endpointOf(hub)
  const client = connect(hub, { as: 'sync', endpoint })
  const alarm = new Alarm()
  const session = openSession(hub, call, { source, client, onNotify: () => alarm.ring() })
  try {
    await requirePossible(signal, async () => {
      await checkNamespace(hub, endpoint, client, call.observer)
      await session.open()
    })
    const end = await onStart({ from: source.target.label, to: endpoint.address, outcomes: () => session.outcomes() })
    try {
      await runSync({
        passes: session,
        intervalMs,
        fullEveryMs,
        wait: (ms) => alarm.wait(ms, signal),
        now: () => performance.now(),
        random: Math.random,
        onEvent(event) {
          if (event.kind === 'trouble') alarm.reset()
          onEvent(event)
        },
        signal,
      })
    } finally {
      await end()
    }
  } finally {
    await session.close()
    await client.close()
  }
}

interface Sides {
  readonly source: DatabaseSource
  readonly client: VaultClient
  readonly onNotify: () => void
}

function openSession(hub: OpenHub, { options, onOutcome, observer, signal }: SyncCall, sides: Sides): Session {
  return new Session({
    ...sides,
    options,
    hub,
    reopenHub: () => reopenHub(hub, 'unchecked'),
    onOutcome,
    observer,
    onHubProblem: (error) =>
      warn(observer, `plenum.yaml cannot be used, so its last good version still applies: ${error.message}`),
    signal,
  })
}

/**
 * Tries to open both sides. Throws an error that waiting cannot resolve, such as a wrong key, before the first pass
 * begins.
 */
async function requirePossible(signal: AbortSignal, open: () => Promise<void>): Promise<void> {
  try {
    await open()
  } catch (error) {
    // Sync was stopped while it waited for one of the two sides. That is no error.
    if (signal.aborted) return
    const outage = outageOf(error)
    if (outage === undefined || !PASSING.has(outage.code)) throw error
  }
}

/** Errors that may go away by themselves. */
const PASSING: ReadonlySet<string> = new Set([
  'import-database-refused',
  'import-database-host',
  'import-database-timeout',
  'import-database-lost',
  'import-database-busy',
  'vault-unreachable',
  'vault-timeout',
  'vault-sealed',
  'vault-rate-limited',
  'vault-server',
])
