/**
 * The system backend, `sys/`: mounts, policies, capabilities, audit devices, wrapping, leases, snapshots and sealing.
 *
 * It is stateless: its data belongs to the core (`host.ts`) and the policy store. The endpoints that need no token and
 * work while sealed (health, init, unseal, ...) are in `core/status.ts`.
 */
import { type Backend, router } from '../../logical/index.ts'
import type { PolicyStore } from '../../policy/index.ts'
import { auditRoutes } from './audit.ts'
import { capabilityRoutes } from './capabilities.ts'
import type { SystemHost } from './host.ts'
import { LEASE_SUDO, leaseRoutes } from './leases.ts'
import { mountRoutes } from './mounts.ts'
import { policyRoutes } from './policies.ts'
import { raftRoutes } from './raft.ts'
import { uiRoutes } from './ui.ts'
import { lockedUserRoutes } from './user-lockout.ts'
import { wrappingRoutes } from './wrapping.ts'

/** Paths that require sudo. Every path under `auth` requires sudo, but reading `auth` itself does not. */
const SUDO = /^(?:auth\/.+|audit(?:\/.*)?|seal|storage\/raft\/snapshot(?:-.*)?)$/
/**
 * Paths that the core serves without authenticating the request. A handler that needs a token must check the token
 * itself.
 */
const UNAUTHENTICATED = /^(?:internal\/ui\/mounts(?:\/.*)?|wrapping\/lookup)$/

export function createSystem(host: SystemHost, policies: PolicyStore): Backend {
  const handle = router([
    ...mountRoutes(host),
    ...policyRoutes(policies),
    ...capabilityRoutes(host),
    ...auditRoutes(host.audit),
    ...uiRoutes(host),
    ...wrappingRoutes(host.wrapping),
    ...leaseRoutes(host),
    ...lockedUserRoutes(host),
    ...raftRoutes(host.snapshots),
    {
      pattern: /seal/,
      operations: {
        update: async () => {
          await host.seal()
          return { kind: 'none' }
        },
      },
    },
  ])
  return {
    type: 'system',
    isUnauthenticated: (path) => UNAUTHENTICATED.test(path),
    needsSudo: (path) => SUDO.test(path) || LEASE_SUDO.test(path),
    exists: () => undefined,
    handle,
  }
}

export type {
  AuditDeviceView,
  AuditPort,
  LockoutPort,
  MountConfig,
  MountsPort,
  MountView,
  SnapshotsPort,
  SystemHost,
} from './host.ts'
export { INHERIT } from './mount-settings.ts'
