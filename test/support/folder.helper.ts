/**
 * Temporary folders of helpers. Test files share a process, in which a helper is loaded only once. So its folder keeps
 * one path, and each file gets that folder new and empty.
 */
import { chmodSync, mkdirSync, rmSync } from 'node:fs'
import { afterAll } from 'vitest'

/** Call it at the top of a file: it makes the folder now, and removes it after the file's tests. */
export function useFolder(path: string, mode = 0o700): void {
  mkdirSync(path, { recursive: true })
  chmodSync(path, mode)
  afterAll(() => rmSync(path, { recursive: true, force: true }))
}
