/** Where backups lie: files by name, in a folder or a bucket. A file appears whole or not at all. */
export interface Destination {
  /** For messages. It holds no credential. */
  readonly address: string
  list(prefix: string): Promise<string[]>
  /** Undefined if there is no such file. */
  read(name: string): Promise<Buffer | undefined>
  write(name: string, bytes: Buffer): Promise<void>
  remove(name: string): Promise<void>
}
