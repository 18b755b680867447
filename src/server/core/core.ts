/**
 * The server core. It owns the storage, the barrier and the seal. While the server is unsealed, it also owns a
 * `Session` with the mounts and tokens.
 *
 * The core's job is to wire the server's modules together. The `http` module stays outside and calls the core. All
 * requests enter through `handle`, and go on to `handle.ts` and the pipeline. Endpoints that work while sealed are in
 * `status.ts`.
 */
import { randomFillSync } from 'node:crypto'
import { createBarrier, keySpace } from '../barrier/index.ts'
import { LogicalError } from '../logical/index.ts'
import { createSeal } from '../seal/index.ts'
import { type PhysicalStorage, stageStorage } from '../storage/index.ts'
import type { AuditEnvironment } from './audit-devices.ts'
import { createSteadyClock } from './clock.ts'
import { type Content, contentOf, fill } from './content.ts'
import type { Report } from './events.ts'
import { handleUnsealed } from './handle.ts'
import { createAuditedRoot } from './root-token.ts'
import { replyToError } from './reply.ts'
import type { CoreReply, CoreRequest } from './request.ts'
import { openSession, type Session } from './session.ts'
import { createSnapshots } from './snapshots.ts'
import { isStatusPath, type StatusHost, statusReply } from './status.ts'

export interface CoreOptions {
  readonly storage: PhysicalStorage
  readonly storageType: 'inmem' | 'lmdb'
  /** Returns Unix milliseconds and never goes backwards. Default: the steady system clock from `clock.ts`. */
  readonly now?: () => number
  /** Default: the system's random number generator. */
  readonly random?: (bytes: number) => Buffer
  /** Absolute paths of the folders where audit files are allowed. Default: none. */
  readonly auditFolders?: readonly string[]
  /** This process's resources and limits for audit devices. */
  readonly auditPlace?: AuditEnvironment
  /** Receives server events. By default they are discarded. */
  readonly report?: Report
  /** Whether to temporarily lock out users after repeated failed logins. Default: true. */
  readonly userLockout?: boolean | undefined
  /** Whether that also applies to AppRole. Default: true. */
  readonly appRoleLockout?: boolean | undefined
  /** Interval in milliseconds for purging expired tokens and checking whether key rotation is due. Default: 30,000. */
  readonly sweepEveryMs?: number
}

export interface InitializeOptions {
  readonly shares: number
  readonly threshold: number
  /**
   * Called with the unseal keys before anything is written. If the returned promise rejects, nothing
   * is written.
   */
  readonly beforeCommit?: ((keys: readonly Buffer[], storeId: string) => Promise<void>) | undefined
  /** Initial contents, copied from another store. Default: empty. */
  readonly content?: Content | undefined
}

export interface Core {
  handle(request: CoreRequest): CoreReply | Promise<CoreReply>
  readonly initialized: boolean
  readonly sealed: boolean
  /** Empty while uninitialised. */
  readonly storeId: string
  /** Returns all stored data except tokens, to initialize another store. @throws {BarrierError} while sealed */
  content(): Content
  /**
   * Leaves the server sealed, as Vault does. After a crash, the server is either uninitialised or fully initialised.
   */
  initialize(options: InitializeOptions): Promise<{ readonly keys: readonly Buffer[]; readonly rootToken: string }>
  /**
   * @throws if the key does not belong to this store. Also throws if audit devices are enabled but none can be opened.
   */
  unsealWithKey(key: Buffer): Promise<void>
  /** Checks the key without unsealing. @throws if the key does not belong to this store */
  verifyKey(key: Buffer): void
  /** Number of key shares required to unseal. 0 while uninitialised. */
  readonly threshold: number
  /**
   * Creates a root token, given the unseal key. In the audit log, this call appears as an anonymous request to
   * `sys/generate-root/update`.
   */
  generateRootToken(key: Buffer): Promise<string>
  seal(): Promise<void>
  /** Reopens all audit devices, as Vault does on SIGHUP. Failures are reported as events. */
  reopenAudit(): void
  /**
   * Runs the periodic cleanup now: purges expired tokens and rotates the encryption key if due. Useful with a fake
   * clock. Does nothing while sealed.
   */
  tidyUp(): Promise<void>
  close(): Promise<void>
}

/** Reads the monotonic clock, in milliseconds. */
const elapsed = (): number => performance.now()

export function createCore(options: CoreOptions): Core {
  const { storage, random = systemRandom, report = () => undefined } = options
  const { now = createSteadyClock(Date.now, elapsed) } = options
  const reportBug = (error: unknown, requestId = ''): void => report({ kind: 'internal-error', error, requestId })
  const barrier = createBarrier({ lower: storage, random, now })
  const seal = createSeal({ lower: storage, barrier, random })
  const snapshots = createSnapshots({ storage, barrier, seal, now, sealServer: () => sealNow() })
  let session: Session | undefined
  /** Shared by concurrent unseal calls, so that the unsealed state (`Session`) is created only once. */
  let opening: Promise<void> | undefined
  let sweeper: NodeJS.Timeout | undefined

  const status: StatusHost = {
    status: () => seal.status(),
    initialize: (init) => initialize(init),
    async submitKey(text) {
      await snapshots.settled()
      const result = await seal.submitUnsealKey(text)
      if (!result.sealed) await startSession()
      return result
    },
    resetUnseal: () => seal.resetUnseal(),
    storageType: options.storageType,
    now,
  }

  function startSession(): Promise<void> {
    if (session !== undefined) return Promise.resolve()
    opening ??= openNewSession().finally(() => {
      opening = undefined
    })
    return opening
  }

  async function openNewSession(): Promise<void> {
    let started: Session
    try {
      started = await openSession({
        barrier,
        now,
        random,
        auditFolders: options.auditFolders ?? [],
        userLockout: options.userLockout ?? true,
        appRoleLockout: options.appRoleLockout ?? true,
        auditPlace: options.auditPlace ?? {},
        report,
        sealServer: sealNow,
        snapshots,
      })
    } catch (error) {
      seal.sealNow()
      throw error
    }
    if (barrier.sealed) {
      started.occupancy.end()
      throw new LogicalError('sealed', 'Vault is sealed', 'bare')
    }
    session = started
    sweeper = setInterval(() => void tidyUp(started), options.sweepEveryMs ?? 30_000).unref()
  }

  /**
   * Rotates the encryption key if due, and purges expired tokens in bounded batches. Expired tokens are already
   * invalid, so the purge only frees space.
   */
  async function tidyUp(current: Session): Promise<void> {
    try {
      if (session === current) await barrier.rotateIfDue()
      let removed: number
      do {
        removed = session === current ? await current.tokens.sweep(now()) : 0
      } while (removed > 0)
    } catch (error) {
      // Ignore the error if the server was sealed during the cleanup. The work resumes after the next unseal.
      if (session === current) reportBug(error)
    }
  }

  function sealNow(): Promise<void> {
    const ending = session
    session = undefined
    clearInterval(sweeper)
    seal.sealNow()
    ending?.tokens.reset()
    ending?.occupancy.end()
    return Promise.resolve()
  }

  async function initialize({
    shares,
    threshold,
    beforeCommit,
    content,
  }: InitializeOptions): Promise<{ keys: readonly Buffer[]; rootToken: string }> {
    // Initialize through a temporary barrier and buffer all writes. One final commit makes the writes permanent.
    const staged = stageStorage(storage)
    const newBarrier = createBarrier({ lower: staged, random, now })
    const newSeal = createSeal({ lower: staged, barrier: newBarrier, random })
    const { keys, rootKey } = await newSeal.init({ shares, threshold })
    newBarrier.unseal(rootKey)
    if (content !== undefined) await fill(newBarrier, content)
    const first = await openSession({
      barrier: newBarrier,
      now,
      random,
      auditFolders: [],
      userLockout: false,
      appRoleLockout: false,
      auditPlace: {},
      report: () => undefined,
      sealServer: () => Promise.resolve(),
      snapshots,
    })
    const { token } = await first.tokens.createRoot()
    await beforeCommit?.(keys, newSeal.status().storeId)
    await staged.release()
    newBarrier.seal()
    return { keys, rootToken: token }
  }

  return {
    get initialized() {
      return seal.status().initialized
    },
    get sealed() {
      return session === undefined
    },
    get storeId() {
      return seal.status().storeId
    },
    get threshold() {
      return seal.status().threshold
    },
    handle(request) {
      if (isStatusPath(request.path))
        return statusReply(request, status).catch((error: unknown) => replyToError(error, reportBug))
      if (session === undefined) return replyToError(new LogicalError('sealed', 'Vault is sealed', 'bare'), reportBug)
      return handleUnsealed(request, session)
    },
    content: () => contentOf(barrier),
    initialize,
    async unsealWithKey(key) {
      await snapshots.settled()
      await seal.unsealWithKey(key)
      await startSession()
    },
    verifyKey: (key) => seal.verifyKey(key),
    async generateRootToken(key) {
      if (session === undefined) throw new LogicalError('sealed', 'Vault is sealed', 'bare')
      seal.verifyKey(key)
      return createAuditedRoot(session)
    },
    seal: sealNow,
    tidyUp: async () => {
      if (session !== undefined) await tidyUp(session)
    },
    reopenAudit: () => session?.audit.reopen(),
    async close() {
      if (session !== undefined) await sealNow()
      await storage.close()
    },
  }
}

/** Returns random bytes in memory that can be wiped, because they may be used as a key. */
function systemRandom(bytes: number): Buffer {
  return randomFillSync(keySpace(bytes))
}
