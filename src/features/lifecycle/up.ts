/**
 * Implements `plenum up`. If the environment uses the embedded server, starts that server in this process. Then
 * prepares the hub in Vault.
 */
import { CommandError } from '../../base/findings/failure.ts'
import type { ResolvedEntry } from '../../hub/index.ts'
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import { checkEmbeddedStore, findEmbeddedLoss, rememberStore } from '../../core/runtime/embedded/missing-store.ts'
import { forgetStarter } from '../../core/runtime/embedded/on-demand.ts'
import {
  type PreparationPreview,
  prepareHub,
  previewPreparation,
  prepareOwnHub,
  type ReadyOptions,
} from './prepare-hub.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub } from '../../core/runtime/open-hub.ts'
import { portFor, settlePort } from '../../core/runtime/embedded/ports.ts'
import { embeddedEndpoint, type Endpoint, endpointOf } from '../../core/runtime/endpoint.ts'
import { findRunning } from '../../core/runtime/embedded/running.ts'
import type { RunningServer } from '../../core/runtime/embedded/server-file.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import { isTemporary, requestHandover } from '../../core/runtime/embedded/temporary-server.ts'
import { inTurn, waitForOthersTurn } from '../../core/runtime/embedded/turn.ts'
import type { VaultClient } from '../../vault/index.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { bringUpAsMember, isMember, type MemberReport } from './up-member.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The Vault that `plenum up` will use. */
export type UpPlace =
  /** A Vault that is already running. If that Vault is an embedded server, `running` describes the server's process. */
  | { readonly kind: 'there'; readonly endpoint: Endpoint; readonly running: RunningServer | undefined }
  /** An embedded server that must be started on this port. */
  | { readonly kind: 'here'; readonly port: number }

/**
 * Determines which Vault `plenum up` will use, without starting anything. `port` is the embedded server's port, and
 * `core/runtime/embedded/ports.ts` explains the default. With `dryRun`, nothing is recorded about the server.
 * @throws {CommandError} if the OpenBao service is stopped: `bringUpService` starts it
 */
export async function placeToBringUp(
  hub: OpenHub,
  {
    port,
    observer,
    dryRun = false,
    keepsOnDemand = false,
  }: {
    readonly port?: number | undefined
    readonly observer: Observer
    readonly dryRun?: boolean | undefined
    /** If true, it is no problem when the server is stopped later. Default false. */
    readonly keepsOnDemand?: boolean
  },
): Promise<UpPlace> {
  if (hub.target.kind === 'remote') return { kind: 'there', endpoint: await endpointOf(hub), running: undefined }
  warnOfVaultAddr(hub, observer)
  if (hub.target.kind === 'service') return { kind: 'there', endpoint: await endpointOf(hub, {}), running: undefined }
  if (!dryRun && isTemporary(hub)) await waitForOthersTurn(hub, { observer })
  const running = await findRunning(hub.run)
  // Another command's server is taken over at its address, which that command's program uses.
  const held = running !== undefined && isTemporary(hub) ? Number(new URL(running.address).port) : undefined
  if (held !== undefined && port !== 0 && held !== (await portFor(hub, port)))
    throw new CommandError(
      'store-locked',
      `another command (process ${running?.pid}) runs the server on port ${held}`,
      {
        hint: `run ${plenum(`up --port ${held}`, hub.environment)}, or wait for that command to exit`,
      },
    )
  if (!dryRun && !keepsOnDemand) forgetStarter(hub, 'run')
  if (!dryRun && held !== undefined) return { kind: 'here', port: held }
  if (!dryRun && running !== undefined) rememberStore(hub, running.storeId, observer)
  if (running !== undefined) return { kind: 'there', endpoint: embeddedEndpoint(running), running }
  return { kind: 'here', port: await settlePort(hub, port, observer) }
}

export function warnOfVaultAddr(hub: OpenHub, observer: Observer): void {
  if (hub.target.kind !== 'remote' && hub.env.get('VAULT_ADDR'))
    warn(
      observer,
      `VAULT_ADDR is set: ${plenum('up')} ignores it and uses ${LOCAL_VAULT[hub.target.kind]}, but other commands will connect to VAULT_ADDR`,
      `unset VAULT_ADDR to use ${LOCAL_VAULT[hub.target.kind]} everywhere`,
    )
}

export interface UpOptions extends OperationOptions {
  readonly overwrite?: boolean | undefined
  readonly atOnce?: boolean | undefined
}

/**
 * Prepares the hub on a Vault that is already running. Returns undefined if the plan was not approved. The embedded
 * server needs no approval. A user without the `operator` role gets as much done as their own role allows.
 * @throws {CommandError | VaultError}
 */
export async function bringUpThere(
  hub: OpenHub,
  endpoint: Endpoint,
  options: UpOptions & Pick<ReadyOptions, 'approve' | 'beforeConnecting'>,
): Promise<UpReport | MemberReport | undefined> {
  const { observer, signal, overwrite = false } = options
  const how = { ...options, overwrite, endpoint, resolved: resolveIncluded(hub) }
  const work = async (_: Endpoint, client: VaultClient) => {
    const session = { ...hub, endpoint, client, observer, signal, mount: hub.hub.vault.mount }
    return (await isMember(session)) ? bringUpAsMember(session, how) : prepareHub(hub, { ...how, client })
  }
  return withVault({ hub, endpoint, observer, signal, work })
}

/**
 * Returns what `bringUpThere` or `bringUpHere` would change in Vault. A stopped embedded server is not started.
 * @throws {CommandError | VaultError}
 */
export async function previewUp(
  hub: OpenHub,
  place: UpPlace | { readonly kind: 'service' },
  options: UpOptions,
): Promise<PreparationPreview> {
  const { overwrite = false, atOnce, observer, signal } = options
  const resolved = resolveIncluded(hub)
  const work = (endpoint: Endpoint, client: VaultClient) =>
    previewPreparation(hub, { resolved, endpoint, client, overwrite, atOnce, observer, signal })
  if (place.kind === 'there')
    return withVault({ hub, endpoint: place.endpoint, observer, signal, readOnly: true, work })
  if (place.kind === 'here') {
    const { requireFreePort } = await import('../../core/runtime/embedded/embedded.ts')
    await requireFreePort(place.port)
  }
  // Pass no environment variables, because `up` uses the Vault on this machine even if VAULT_ADDR is set.
  return withVault({ hub, observer, signal, env: {}, readOnly: true, work })
}

export interface StartedHub {
  readonly report: UpReport
  /** Reopens the audit log after log rotation has moved the file. */
  reopenAudit(): void
  /** Stops the server without deleting its data. */
  close(): Promise<void>
}

/**
 * Starts the embedded server, which runs until `close` is called. The plan is executed without confirmation, because no
 * one else is using the server yet.
 */
export async function bringUpHere(
  hub: OpenHub,
  port: number,
  { overwrite = false, atOnce, observer, signal }: UpOptions,
): Promise<StartedHub> {
  // Resolve references first, so that a broken reference fails before anything is started.
  const resolved: readonly ResolvedEntry[] = resolveIncluded(hub)
  // Imported lazily. When `plenum up` launches the server in the background, the parent process does not need this
  // code.
  const { startEmbedded } = await import('../../core/runtime/embedded/embedded.ts')
  // If the store is missing, fail before `inTurn` creates empty folders in its place.
  if (findEmbeddedLoss(hub)?.isError === true) checkEmbeddedStore(hub, observer)
  // `plenum ui` may have the store open, but closes the store when another command is waiting.
  const embedded = await inTurn(hub, { observer, signal }, async () => {
    await requestHandover(hub, signal)
    return startEmbedded(hub, port, observer)
  })
  try {
    const { endpoint } = embedded
    const report = await embedded.asRoot((client) =>
      prepareOwnHub(hub, { resolved, endpoint, client, overwrite, atOnce, observer, signal }),
    )
    return { report, reopenAudit: () => embedded.reopenAudit(), close: () => embedded.close() }
  } catch (error) {
    await embedded.close()
    throw error
  }
}
