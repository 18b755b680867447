import { readFile } from 'node:fs/promises'

/**
 * Returns Plenum's version from package.json, which is at the same relative path in the sources and in the built
 * package.
 */
export async function readVersion(): Promise<string> {
  const manifest: unknown = JSON.parse(await readFile(new URL('../../../package.json', import.meta.url), 'utf8'))
  return typeof manifest === 'object' && manifest !== null && 'version' in manifest
    ? String(manifest.version)
    : 'unknown'
}
