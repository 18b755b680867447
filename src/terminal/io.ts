/** The environment and streams for one CLI run. `process` satisfies this interface, and tests pass their own. */
import type { Readable, Writable } from 'node:stream'

export interface OutputStream extends Writable {
  readonly isTTY?: boolean
  readonly columns?: number
}

export interface Io {
  readonly env: NodeJS.ProcessEnv
  readonly stdin: Readable & { readonly isTTY?: boolean; setRawMode?(isRaw: boolean): unknown }
  readonly stdout: OutputStream
  readonly stderr: OutputStream
  /** The inherited file descriptors above 2. Default: none. */
  readonly descriptors?: readonly number[]
  /** The wheel's script, if that started this process. */
  readonly launcher?: string | undefined
}

/** Resolves when the stream has accepted the text. */
export function writeTo(stream: OutputStream, text: string): Promise<void> {
  return new Promise((resolve, reject) => {
    stream.write(text, (error) => (error ? reject(error) : resolve()))
  })
}
