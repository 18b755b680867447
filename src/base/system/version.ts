import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Returns Plenum's version from package.json, which is at the same relative path in the sources and in the built
 * package.
 */
export function readVersion(): string {
  const manifest: unknown = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'))
  return typeof manifest === 'object' && manifest !== null && 'version' in manifest
    ? String(manifest.version)
    : 'unknown'
}

export interface Installation {
  readonly version: string
  /** Ends in `-dirty` if the clone had uncommitted changes. Null if Plenum was built without git. */
  readonly commit: string | null
  readonly node: string
  /** The package's folder, which has the docs and the schemas. */
  readonly folder: string
}

export function describeInstallation(): Installation {
  const folder = join(import.meta.dirname, '../../..')
  const file = join(folder, 'dist/commit')
  const commit = existsSync(file) ? readFileSync(file, 'utf8') : ''
  return { version: readVersion(), commit: commit === '' ? null : commit, node: process.versions.node, folder }
}
