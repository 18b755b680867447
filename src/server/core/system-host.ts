/** Implements the interface that the system backend uses to access the core (`engines/system/host.ts`). */
import type { Lockout } from '../auth/lockout.ts'
import type { LockoutPort, MountsPort, MountView, SnapshotsPort, SystemHost } from '../engines/system/index.ts'
import { invalidRequest, type TokenEntry } from '../logical/index.ts'
import type { UserLockoutConfig } from '../logical/user-lockout.ts'
import type { Entities } from '../identity/index.ts'
import type { Acl, PolicyStore } from '../policy/index.ts'
import { TokenLeases, type TokenStore, type WrappingTokens } from '../token/index.ts'
import { aclOf } from './steps.ts'
import type { AuditDevices } from './audit-devices.ts'
import type { MountEntry, MountTable } from './mounts.ts'
import { SYSTEM_LEASE_TTL } from './lease-ttl.ts'

interface SystemParts {
  readonly mounts: MountTable
  readonly tokens: TokenStore
  readonly policies: PolicyStore
  readonly entities: Entities
  readonly wrapping: WrappingTokens
  readonly lockout: Lockout | undefined
  readonly userLockout: (mount: MountEntry) => UserLockoutConfig
  readonly now: () => number
}

/** Server-level operations that the system backend can use. */
interface ServerControls {
  readonly seal: () => Promise<void>
  readonly snapshots: SnapshotsPort
}

export function createSystemHost(
  parts: SystemParts,
  audit: AuditDevices,
  { seal, snapshots }: ServerControls,
): SystemHost {
  const { mounts, tokens, wrapping, now } = parts
  const acl = (token: TokenEntry): Acl => aclOf(token, parts)
  return {
    secrets: secretsPort(mounts),
    auths: authsPort(mounts, tokens),
    audit,
    lockout: lockoutPort(parts),
    leaseTtl: SYSTEM_LEASE_TTL,
    tokenByText: (token) => (token === '' ? undefined : tokens.lookup(token)),
    tokenByAccessor: (accessor) => tokens.byAccessor(accessor),
    capabilities: (token, path) => [...acl(token).capabilitiesOn(path)].sort(),
    sees: (token, mountPath) => acl(token).canSee(mountPath),
    mountOf(path) {
      const found = mounts.route(path)
      if (found === undefined) return undefined
      const { entry } = found.mounted
      return { view: viewOf(entry), fullPath: entry.path }
    },
    wrapping,
    leases: new TokenLeases(tokens),
    snapshots,
    now,
    seal,
  }
}

function secretsPort(mounts: MountTable): MountsPort {
  return {
    list: () => mounts.list('secret').map(viewOf),
    get: (path) => {
      const entry = mounts.get(path)?.entry
      return entry === undefined || entry.class === 'auth' ? undefined : viewOf(entry)
    },
    enable: (mount) => mounts.enable({ ...mount, class: 'secret' }),
    disable: (path) => mounts.disable(path, `cannot unmount "${path}"`),
    change: (path, decide) => mounts.change(path, (entry) => decide(viewOf(entry))),
  }
}

function authsPort(mounts: MountTable, tokens: TokenStore): MountsPort {
  return {
    list: () => mounts.list('auth').map(viewOf),
    get: (path) => {
      const entry = mounts.get(`auth/${path}`)?.entry
      return entry === undefined ? undefined : viewOf(entry)
    },
    enable: (mount) => {
      if (mount.path === 'token/') throw invalidRequest('path is already in use at token/')
      return mounts.enable({ ...mount, path: `auth/${mount.path}`, class: 'auth' })
    },
    async disable(path) {
      // Revoke the tokens before removing the mount. If the mount were removed first, a crash between the two steps
      // would leave its tokens valid.
      const endTokens = (): Promise<void> => tokens.revokeByPath(`auth/${path}`)
      await mounts.disable(`auth/${path}`, 'token credential backend cannot be disabled', endTokens)
      // Revoke the tokens a second time, because logins that were in flight may have issued new ones.
      await endTokens()
    },
    change: (path, decide) => mounts.change(`auth/${path}`, (entry) => decide(viewOf(entry))),
  }
}

function lockoutPort({ mounts, lockout, userLockout, now }: SystemParts): LockoutPort {
  return {
    locked() {
      const configs = new Map(mounts.list('auth').map((entry) => [entry.accessor, userLockout(entry)]))
      return lockout?.locked((accessor) => configs.get(accessor), now()) ?? []
    },
    unlock: (accessor, alias) => lockout?.clear({ accessor, alias }),
  }
}

function viewOf(entry: MountEntry): MountView {
  return { ...entry, path: entry.class === 'auth' ? entry.path.slice('auth/'.length) : entry.path }
}
