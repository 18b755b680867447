/**
 * `sys/storage/raft`: store snapshots and the single-node configuration. The store does not use Raft, but clients
 * expect these features at this path.
 */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import type { NodeView, SnapshotsPort } from './host.ts'

export function raftRoutes(snapshots: SnapshotsPort, node: NodeView): Route[] {
  return [
    {
      pattern: /storage\/raft\/snapshot/,
      about: 'Downloads an encrypted snapshot of the whole store, or restores the store from an uploaded one.',
      operations: {
        read: () => ({
          kind: 'stream',
          stream: { contentType: 'application/gzip', chunks: snapshots.save() },
        }),
        update: (request) => restore(snapshots, request, false),
      },
    },
    {
      pattern: /storage\/raft\/snapshot-force/,
      about: "Restores a snapshot even if its unseal keys differ from this server's.",
      operations: { update: (request) => restore(snapshots, request, true) },
    },
    {
      pattern: /storage\/raft\/configuration/,
      about: 'Lists the cluster nodes. This server is always the only node.',
      fields: {},
      operations: {
        read: () => {
          const self = { node_id: node.hostname, address: '', leader: true, protocol_version: '3', voter: true }
          return { kind: 'data', data: { config: { servers: [self], index: 0 } } }
        },
      },
    },
  ]
}

async function restore(snapshots: SnapshotsPort, { upload }: LogicalRequest, force: boolean): Promise<LogicalResponse> {
  if (upload === undefined) throw invalidRequest('the request body must be a snapshot uploaded over HTTP')
  await snapshots.restore(upload, force)
  return { kind: 'none' }
}
