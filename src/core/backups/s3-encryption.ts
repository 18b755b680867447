/** The server-side encryption settings for S3 uploads. A bucket policy may reject uploads without them. Pure. */
import { usageError } from '../../base/findings/failure.ts'

export interface S3Encryption {
  /**
   * `AES256`, `aws:kms` or `aws:kms:dsse`. Default: `aws:kms` if a key is specified, otherwise the bucket's default.
   */
  readonly s3Sse?: string | undefined
  /** The ID, ARN or alias of a KMS key. */
  readonly s3SseKmsKeyId?: string | undefined
}

const METHODS = ['AES256', 'aws:kms', 'aws:kms:dsse']

/**
 * Returns the encryption headers. Send them only with PUT, because Amazon S3 rejects a GET that has them.
 * @throws {CommandError}
 */
export function encryptionHeaders({ s3Sse, s3SseKmsKeyId: key }: S3Encryption): Record<string, string> {
  if (s3Sse !== undefined && !METHODS.includes(s3Sse))
    throw usageError('invalid value for --s3-sse', `valid values: ${METHODS.join(', ')}`)
  if (key === undefined) return s3Sse === undefined ? {} : { 'x-amz-server-side-encryption': s3Sse }
  if (s3Sse === 'AES256')
    throw usageError(
      '--s3-sse AES256 cannot be used with a KMS key',
      'pass --s3-sse aws:kms, or remove --s3-sse-kms-key-id',
    )
  if (!/^[\w:/.-]{1,2048}$/.test(key))
    throw usageError('invalid value for --s3-sse-kms-key-id', 'pass the ID, ARN or alias of a KMS key')
  return { 'x-amz-server-side-encryption': s3Sse ?? 'aws:kms', 'x-amz-server-side-encryption-aws-kms-key-id': key }
}
