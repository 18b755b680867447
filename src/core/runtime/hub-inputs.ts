/** Records which files, links and variables `loadHub` reads, to decide later whether it would give the same result. */
import { createHash } from 'node:crypto'
import type { LoadOptions } from '../../hub/index.ts'

export type Sources = Pick<LoadOptions, 'env' | 'files'>

/** The target of a link and the value of a variable are paths. The content of a file is not recorded. */
export type Input = readonly [kind: 'file' | 'link' | 'variable', name: string, value?: string | undefined]

export interface Recording extends Sources {
  /** In the order in which they were first read. */
  readonly inputs: readonly Input[]
  /** Returns a digest of the seed and of everything that was read. */
  digest(): Buffer
}

/** Wraps the sources. Each input is read only once, so the digest covers exactly what the caller saw. */
export function recordInputs({ env, files }: Sources, seed: Buffer): Recording {
  const inputs: Input[] = []
  const hash = createHash('sha256').update(seed)
  const lookup = (kind: Input[0], read: (name: string) => string | undefined): typeof read =>
    once((name) => {
      const value = read(name)
      inputs.push([kind, name, value])
      return value
    })
  const read = once((path) => {
    const content = files.read(path)
    inputs.push(['file', path])
    hash.update(`${content?.length}\0`).update(content ?? '')
    return content
  })
  return {
    inputs,
    env: { get: lookup('variable', (name) => env.get(name)) },
    files: { ...files, read, readLink: lookup('link', (path) => files.readLink?.(path)) },
    digest: () => hash.copy().update(JSON.stringify(inputs)).digest(),
  }
}

/**
 * Reads the inputs again. Stops and returns false at the first changed link or variable, because a file that follows
 * may now be one that `loadHub` refuses to open.
 */
export function replayInputs(inputs: readonly Input[], { env, files }: Sources): boolean {
  return inputs.every(([kind, name, value]) => {
    if (kind === 'file') return files.read(name) !== undefined
    return (kind === 'link' ? files.readLink?.(name) : env.get(name)) === value
  })
}

function once<T>(read: (name: string) => T): (name: string) => T {
  const known = new Map<string, { readonly value: T }>()
  return (name) => {
    const found = known.get(name) ?? { value: read(name) }
    known.set(name, found)
    return found.value
  }
}
