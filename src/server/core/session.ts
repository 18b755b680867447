/**
 * The state that exists only while the server is unsealed: mounts, policies, tokens and audit devices. Sealing discards
 * the whole session, so none of it stays reachable or cached after the keys are wiped (security statement S45).
 */
import { randomUUID } from 'node:crypto'
import { AuditBroker } from '../audit/index.ts'
import { createAppRole } from '../auth/approle/index.ts'
import { Lockout } from '../auth/lockout.ts'
import { createPlaceholder } from '../auth/placeholder.ts'
import { createTokenBackend } from '../auth/token/index.ts'
import { createUserpass } from '../auth/userpass/index.ts'
import type { Barrier } from '../barrier/index.ts'
import { createCubbyhole } from '../engines/cubbyhole/index.ts'
import { createKv1, UnversionedSecrets } from '../engines/kv1/index.ts'
import { createKv2 } from '../engines/kv2/index.ts'
import { createSystem, INHERIT, type SnapshotsPort } from '../engines/system/index.ts'
import { Entities } from '../identity/index.ts'
import type { Backend } from '../logical/index.ts'
import { effectiveUserLockout, type UserLockoutConfig } from '../logical/user-lockout.ts'
import { PolicyStore } from '../policy/index.ts'
import { type Storage, keysInSlices, listInSlices } from '../storage/index.ts'
import { TokenStore, WrappingTokens } from '../token/index.ts'
import { type AuditEnvironment, createAuditDevices } from './audit-devices.ts'
import type { Report } from './events.ts'
import { Occupancy } from './occupancy.ts'
import { createSystemHost } from './system-host.ts'
import { effectiveLeaseTtl, type LeaseTtl } from './lease-ttl.ts'
import { type MountEntry, MountTable } from './mounts.ts'

export interface Session {
  readonly mounts: MountTable
  readonly policies: PolicyStore
  readonly tokens: TokenStore
  readonly wrapping: WrappingTokens
  readonly entities: Entities
  /** `undefined` if user lockout is disabled. */
  readonly lockout: Lockout | undefined
  readonly report: Report
  readonly audit: AuditBroker
  readonly now: () => number
  readonly occupancy: Occupancy
  /** Effective lease TTLs of a mount, in seconds. */
  leaseTtl(mount: MountEntry): LeaseTtl
  /** Returns the current effective lockout settings of an auth mount. */
  userLockout(mount: MountEntry): UserLockoutConfig
}

export interface SessionOptions {
  readonly barrier: Barrier
  readonly now: () => number
  readonly random: (bytes: number) => Buffer
  readonly auditFolders: readonly string[]
  /** Whether to temporarily lock out users after repeated failed logins. */
  readonly userLockout: boolean
  readonly appRoleLockout: boolean
  readonly auditPlace: AuditEnvironment
  readonly report: Report
  /** Seals the server that this session belongs to. */
  readonly sealServer: () => Promise<void>
  readonly snapshots: SnapshotsPort
}

/** @throws {AuditWriteError} if audit devices are enabled but none can be opened. The server then stays sealed. */
export async function openSession(options: SessionOptions): Promise<Session> {
  const { barrier, now, random, report } = options
  const policies = new PolicyStore({ storage: barrier.view('sys/policy/'), now })
  await policies.ensureDefault()
  const tokenStorage = barrier.view('sys/token/')
  const tokens = await TokenStore.open({ storage: tokenStorage, cipher: barrier, now, random })
  const wrapping = new WrappingTokens({ tokens, storage: tokenStorage, now })

  const entities = new Entities({ storage: barrier.view('identity/'), now, uuid: randomUUID })

  const core = barrier.view('core/')
  const mounts = new MountTable({
    storage: core,
    create: (entry) =>
      createBackend(entry, barrier.view(dataPrefix(entry)), { ...options, tokens, leaseTtl: () => currentTtl(entry) }),
    async erase(entry) {
      await erase(barrier.view(dataPrefix(entry)))
      await entities.forgetMount(entry.accessor)
    },
    random,
    uuid: randomUUID,
  })
  /** The mount may have been tuned since `entry` was read. */
  const currentTtl = (entry: MountEntry): LeaseTtl => leaseTtlOf(mounts.get(entry.path)?.entry ?? entry)
  const audit = new AuditBroker(report, now)
  const { auditFolders: folders, auditPlace: place } = options
  const devices = createAuditDevices({ storage: core, broker: audit, folders, place, random, report })

  const occupancy = new Occupancy(() => audit.close())
  const lockout = options.userLockout ? new Lockout() : undefined
  const session: Session = {
    mounts,
    policies,
    tokens,
    wrapping,
    entities,
    lockout,
    report,
    audit,
    now,
    occupancy,
    leaseTtl: leaseTtlOf,
    userLockout: ({ type, config }) => ({
      ...effectiveUserLockout(config.userLockout),
      ...(type === 'approle' && !options.appRoleLockout && { disabled: true }),
    }),
  }
  const host = createSystemHost(session, devices, { seal: options.sealServer, snapshots: options.snapshots })
  mounts.addFixed(
    fixedEntry('sys/', 'system', 'system', 'system endpoints used for control, policy and debugging'),
    createSystem(host, policies),
  )
  const token = fixedEntry('auth/token/', 'auth', 'token', 'token based credentials')
  mounts.addFixed(
    token,
    createTokenBackend({
      tokens,
      policies,
      now,
      leaseTtl: () => currentTtl(token),
    }),
  )
  mounts.addFixed(
    fixedEntry('cubbyhole/', 'secret', 'cubbyhole', 'per-token private secret storage'),
    createCubbyhole({
      // Stored under the token store's prefix, so that a cubbyhole is deleted in the same commit as its token.
      storage: barrier.view('sys/token/cubbyhole/'),
      now,
      changeIfActive: (owner, change) => tokens.changeIfActive(owner, change),
    }),
  )
  mounts.load()
  devices.load()
  return session
}

function leaseTtlOf({ config }: MountEntry): LeaseTtl {
  return effectiveLeaseTtl({ default: config.defaultLeaseTtl, max: config.maxLeaseTtl })
}

interface BackendDependencies extends SessionOptions {
  readonly tokens: TokenStore
  /** Returns the mount's effective lease TTLs, in seconds. */
  readonly leaseTtl: () => LeaseTtl
}

/** Creates the secrets engine or auth method for a mount. Returns `undefined` for an unknown type. */
function createBackend(
  entry: MountEntry,
  storage: Storage,
  { now, random, tokens, leaseTtl }: BackendDependencies,
): Backend | undefined {
  if (entry.class === 'secret' && entry.type === 'kv') {
    const version = entry.options?.['version']
    if (version === '1') return createKv1({ storage, now })
    if (version === '2') return createKv2({ storage, now, unversioned: new UnversionedSecrets(storage) })
  }
  if (entry.class === 'auth' && entry.type === 'approle')
    return createAppRole({ storage, now, random, mountPoint: entry.path, leaseTtl, tokens })
  if (entry.class === 'auth' && entry.type === 'userpass')
    return createUserpass({ storage, random, mountPoint: entry.path, leaseTtl, tokens })
  return entry.class === 'auth' ? createPlaceholder(entry.type) : undefined
}

function dataPrefix(entry: MountEntry): string {
  return `${entry.class === 'auth' ? 'auth' : 'logical'}/${entry.uuid}/`
}

function fixedEntry(path: string, of: MountEntry['class'], type: string, description: string): MountEntry {
  return {
    path,
    class: of,
    type,
    uuid: `${type}-0`,
    accessor: `${of === 'auth' ? 'auth_' : ''}${type}_00000000`,
    description,
    // Vault marks the cubbyhole as local, because it is never replicated.
    local: type === 'cubbyhole',
    sealWrap: false,
    externalEntropyAccess: false,
    options: null,
    config: { ...INHERIT, tokenType: type === 'token' ? 'default-service' : '' },
  }
}

/** Deletes in chunks, so that erasing a large mount does not block other requests. */
async function erase(view: Storage): Promise<void> {
  const CHUNK = 1000
  let pending: string[] = []
  const flush = async () => {
    await view.commit(pending.map((key) => ({ kind: 'delete', key })))
    pending = []
  }
  for await (const key of keysInSlices((folder) => listInSlices(view, folder))) {
    pending.push(key)
    if (pending.length >= CHUNK) await flush()
  }
  await flush()
}
