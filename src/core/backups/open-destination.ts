/** Chooses between a folder and a bucket. Connects to nothing yet. */
import { resolve } from 'node:path'
import { wrongCall } from '../../base/findings/failure.ts'
import type { Destination, DestinationSettings } from './destination.ts'
import { folderPlace } from './folder.ts'
import { s3Place } from './s3.ts'

export function openDestination(
  { address, s3Endpoint, s3Sse, s3SseKmsKeyId }: DestinationSettings,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Destination {
  if (address.startsWith('s3://')) return s3Place(address, { endpoint: s3Endpoint, s3Sse, s3SseKmsKeyId, env, signal })
  if ((s3Sse ?? s3SseKmsKeyId) !== undefined)
    throw wrongCall('--s3-sse and --s3-sse-kms-key-id apply only to a bucket', 'remove them, or use s3://BUCKET/FOLDER')
  if (address !== '' && !/^\w+:\//.test(address) && s3Endpoint === undefined) return folderPlace(resolve(address))
  throw wrongCall(
    'a place is a folder or s3://BUCKET/FOLDER',
    'give the address of an S3-compatible server with --s3-endpoint, beside an s3:// place',
  )
}
