/** Describes where a declared field gets its value, given the current checkout and process environment. */
import { basename, relative } from 'node:path'
import { URI_FIELD } from './connection-uri.ts'
import type { DeclaredEntry } from './hub.ts'
import { describeReference, formatPosition } from './messages.ts'
import { isOverridden } from './override-merge.ts'
import { layersOf, type ResolveOptions, type ValueSource } from './resolve.ts'

/** Matches the names of sample files, such as `.env.example`. These files are templates and contain no secrets. */
export const SAMPLE: RegExp = /(?:^|[-_.])(?:example|sample|template|dist)(?:$|[-_.])/

/**
 * Like `SAMPLE`, but matches only file extensions. Used for `file` references, so that `example.com.key` is not
 * mistaken for a sample file.
 */
const SAMPLE_EXTENSION = /\.(?:example|sample|template|dist)(?:\.(?:json|pem|txt|key))?$/

export function isSampleFile(path: string): boolean {
  return SAMPLE.test(basename(path).toLowerCase())
}

export function valueSource(entry: DeclaredEntry, field: string, options: ResolveOptions): ValueSource {
  const { hub, env } = options
  const reference = entry.fields.get(field) ?? (entry.kind === 'connection' ? entry.fields.get(URI_FIELD) : undefined)
  if (reference === undefined || reference.kind === 'literal') {
    const { at } = (isOverridden(entry, field) ? entry.override : undefined) ?? entry
    return { text: formatPosition(at, hub.folder), isSample: false }
  }
  if (reference.kind !== 'env') {
    const isSample = reference.kind === 'file' && SAMPLE_EXTENSION.test(basename(reference.path).toLowerCase())
    return { text: describeReference(reference, hub), isSample }
  }
  const { name } = reference
  const file = layersOf(options).files.find(({ content }) => content?.values.has(name))
  if (file === undefined || env.get(name) !== undefined) return { text: `${name} in the environment`, isSample: false }
  return {
    text: `${name} in ${relative(hub.folder, file.path)}`,
    isSample: isSampleFile(file.path),
  }
}
