/**
 * `sys/storage/raft`: store snapshots. The store does not use Raft, but clients expect them at this path.
 */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import type { SnapshotsPort } from './host.ts'

export function raftRoutes(snapshots: SnapshotsPort): Route[] {
  return [
    {
      pattern: /storage\/raft\/snapshot/,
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
      operations: { update: (request) => restore(snapshots, request, true) },
    },
  ]
}

async function restore(snapshots: SnapshotsPort, { upload }: LogicalRequest, force: boolean): Promise<LogicalResponse> {
  if (upload === undefined) throw invalidRequest('the request body must be a snapshot uploaded over HTTP')
  await snapshots.restore(upload, force)
  return { kind: 'none' }
}
