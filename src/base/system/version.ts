import { readFileSync } from 'node:fs'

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
