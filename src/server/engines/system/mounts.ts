/** `sys/mounts` and `sys/auth`, including their tune endpoints. The two paths share their route definitions. */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import type { MountsPort, MountView, SystemHost } from './host.ts'
import { type MountFamily, mountObject, newMount, tuned, tuningObject } from './mount-settings.ts'

interface Family {
  readonly prefix: 'mounts' | 'auth'
  readonly family: MountFamily
  readonly port: MountsPort
  readonly missing: (path: string) => string
}

export function mountRoutes(host: SystemHost): Route[] {
  const secrets: Family = {
    prefix: 'mounts',
    family: 'secret',
    port: host.secrets,
    missing: (path) => `No secret engine mount at ${path}`,
  }
  const auths: Family = {
    prefix: 'auth',
    family: 'auth',
    port: host.auths,
    missing: (path) => `No auth engine at ${path}`,
  }
  return [
    // Vault's legacy path for tuning an auth mount.
    tuneRoute(host, 'mounts/auth', auths),
    ...routesOf(host, secrets),
    ...routesOf(host, auths),
  ]
}

function find({ port, missing }: Family, path: string): MountView {
  const view = port.get(path)
  if (view === undefined) throw invalidRequest(missing(path))
  return view
}

function tuneRoute(host: SystemHost, below: string, family: Family): Route {
  return {
    pattern: new RegExp(`${below}/(?<path>.+?)/tune`),
    operations: {
      read: (_, { path = '' }) => ({ kind: 'data', data: tuningObject(find(family, `${path}/`), host.leaseTtl) }),
      update: async ({ data }, { path = '' }) => {
        const view = find(family, `${path}/`)
        let isUpgraded = false
        await family.port.change(view.path, (now) => {
          const changes = tuned(now, data, family.family, host.leaseTtl)
          isUpgraded = now.type === 'kv' && changes.options?.['version'] !== now.options?.['version']
          return changes
        })
        // Return Vault's warning that the KV upgrade is in progress, because clients and users expect it. On this
        // server the upgrade has in fact already finished.
        return { kind: 'none', warnings: isUpgraded ? [UPGRADED] : [] }
      },
    },
  }
}

function routesOf(host: SystemHost, family: Family): Route[] {
  const { prefix, port } = family
  return [
    {
      pattern: new RegExp(`${prefix}/?`),
      operations: {
        read: () => ({
          kind: 'data',
          data: Object.fromEntries(port.list().map((view) => [view.path, mountObject(view)])),
        }),
      },
    },
    tuneRoute(host, prefix, family),
    {
      pattern: new RegExp(`${prefix}/(?<path>.+?)/?`),
      operations: {
        read: (_, { path = '' }) => ({ kind: 'data', data: mountObject(find(family, `${path}/`)) }),
        update: (request, { path = '' }) => enable(host, family, `${path}/`, request),
        delete: async (_, { path = '' }) => {
          await port.disable(`${path}/`)
          return { kind: 'none' }
        },
      },
    },
  ]
}

async function enable(
  host: SystemHost,
  { family, port }: Family,
  path: string,
  { data }: LogicalRequest,
): Promise<LogicalResponse> {
  await port.enable(newMount(path, data, family, host.leaseTtl))
  return { kind: 'none' }
}

const UPGRADED =
  'Upgrading mount from version 1 to version 2. This mount will be unavailable for a brief period and will resume service shortly.'
