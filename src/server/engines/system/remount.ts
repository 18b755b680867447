/**
 * `sys/remount`: moves a mount to a new path. Vault does this in the background and returns an ID to poll. This server
 * finishes the move before it responds, because clients read the mounts right afterwards. The status of a move is
 * therefore always `success`.
 *
 * As in Vault, migration statuses are kept only in memory, so they are lost when the server is sealed.
 */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import { stringField } from '../../logical/fields.ts'
import type { SystemHost } from './host.ts'

interface Migration {
  readonly from: string
  readonly to: string
}

/** The maximum number of migration statuses to keep. Clients only poll the status of recent migrations. */
const MAX_MIGRATION_STATUSES = 1000
const BUILT_IN_MOUNT_PATH = /^(?:sys|cubbyhole|identity|auth\/token)\/$/

export function remountRoutes(host: SystemHost): Route[] {
  const done = new Map<string, Migration>()

  async function remount({ data }: LogicalRequest): Promise<LogicalResponse> {
    const from = mountPath(data, 'from')
    const to = mountPath(data, 'to')
    if (from === to) throw invalidRequest("'from' and 'to' are the same path")
    if (BUILT_IN_MOUNT_PATH.test(from)) throw invalidRequest(`cannot remount ${JSON.stringify(from)}`)
    if (from.startsWith('auth/') !== to.startsWith('auth/')) {
      throw invalidRequest('cannot remount a secrets engine to an auth path, or an auth method to a secrets path')
    }
    await host.remount(from, to)
    const id = host.uuid()
    done.set(id, { from, to })
    const [oldest] = done.keys()
    if (done.size > MAX_MIGRATION_STATUSES && oldest !== undefined) done.delete(oldest)
    return {
      kind: 'data',
      data: { migration_id: id },
      warnings: ['Mount migration is complete. Use the migration ID to read its status'],
    }
  }

  return [
    {
      pattern: /remount/,
      about: 'Moves a mount to a new path.',
      fields: {
        from: { type: 'string', about: 'The current mount path.' },
        to: { type: 'string', about: 'The new mount path.' },
      },
      operations: { update: remount },
    },
    {
      pattern: /remount\/status\/(?<migration_id>[^/]+)/,
      about: 'Returns the status of a remount.',
      fields: { migration_id: { type: 'string', in: 'path', about: 'The migration ID that the remount returned.' } },
      operations: {
        read: (_, { migration_id: id = '' }): LogicalResponse => {
          const migration = done.get(id)
          if (migration === undefined) return { kind: 'none' }
          const { from, to } = migration
          return {
            kind: 'data',
            data: { migration_id: id, migration_info: { source_mount: from, target_mount: to, status: 'success' } },
          }
        },
      },
    },
  ]
}

function mountPath(data: LogicalRequest['data'], name: 'from' | 'to'): string {
  const given = (stringField(data, name) ?? '').replace(/^\/+|\/+$/g, '')
  if (given === '') throw invalidRequest(`no '${name}' mount path specified`)
  return `${given}/`
}
