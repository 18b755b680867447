/**
 * Temporary folders for test helpers. Test files share a process, which loads each helper only once. A helper's folder
 * therefore has a fixed path, and is recreated empty for each test file.
 */
import { chmodSync, mkdirSync, rmSync } from 'node:fs'
import { afterAll } from 'vitest'

/** Creates the folder now and removes it after the file's tests. Call it at the top of a test file. */
export function useFolder(path: string, mode = 0o700): void {
  mkdirSync(path, { recursive: true })
  chmodSync(path, mode)
  afterAll(() => rmSync(path, { recursive: true, force: true }))
}
