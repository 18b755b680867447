import type { S3Encryption } from './s3-encryption.ts'

/** What it takes to open a destination. It holds no credential. */
export interface DestinationSettings extends S3Encryption {
  /** A folder, or `s3://BUCKET/FOLDER`. */
  readonly address: string
  /** The S3-compatible server, from the option or the environment. */
  readonly s3Endpoint?: string | undefined
}

/** Where backups are stored: files by name, in a folder or a bucket. A file appears whole or not at all. */
export interface Destination extends DestinationSettings {
  /** From each file's name to its size in bytes. */
  list(prefix: string): Promise<Map<string, number>>
  /** Undefined if there is no such file. One of more than `most` bytes is not read. */
  read(name: string, most: number): Promise<Buffer | 'too-large' | undefined>
  write(name: string, bytes: Buffer): Promise<void>
  /** `hidden`: a versioned bucket has only added a delete marker, and keeps the file's versions. */
  remove(name: string): Promise<'deleted' | 'hidden'>
}
