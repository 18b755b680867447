/** Creates a folder or bucket destination from its address, without connecting. */
import { resolve } from 'node:path'
import { usageError } from '../../base/findings/failure.ts'
import type { Destination, DestinationSettings } from './destination.ts'
import { folderDestination } from './folder.ts'
import { s3Destination } from './s3.ts'

export function openDestination(
  { address, s3Endpoint, s3Sse, s3SseKmsKeyId }: DestinationSettings,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Destination {
  if (address.startsWith('s3://'))
    return s3Destination(address, { endpoint: s3Endpoint, s3Sse, s3SseKmsKeyId, env, signal })
  if ((s3Sse ?? s3SseKmsKeyId) !== undefined)
    throw usageError(
      '--s3-sse and --s3-sse-kms-key-id apply only to S3 destinations',
      'remove these options, or use a destination of the form s3://BUCKET/FOLDER',
    )
  if (address !== '' && !/^\w+:\//.test(address) && s3Endpoint === undefined) return folderDestination(resolve(address))
  throw usageError(
    'invalid backup destination: expected a folder or s3://BUCKET/FOLDER',
    'for an S3-compatible server, use an s3:// destination and pass the server URL with --s3-endpoint',
  )
}
