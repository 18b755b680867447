import type { S3Encryption } from './s3-encryption.ts'

/** The settings needed to open a backup destination. They contain no credentials. */
export interface DestinationSettings extends S3Encryption {
  /** A folder, or `s3://BUCKET/FOLDER`. */
  readonly address: string
  /** The URL of an S3-compatible server, from `--s3-endpoint` or the environment. */
  readonly s3Endpoint?: string | undefined
}

/** A folder or bucket that stores backups as named files. Writes are atomic. */
export interface Destination extends DestinationSettings {
  /** Returns the size in bytes of each file whose name starts with `prefix`, keyed by name. */
  list(prefix: string): Promise<Map<string, number>>
  /** Reads a file. Returns undefined if it does not exist, and 'too-large' if it exceeds `maxBytes`. */
  read(name: string, maxBytes: number): Promise<Buffer | 'too-large' | undefined>
  write(name: string, bytes: Buffer): Promise<void>
  /** Deletes a file. Returns `hidden` if a versioned bucket only added a delete marker and kept the file's versions. */
  remove(name: string): Promise<'deleted' | 'hidden'>
}
