/** Checks the guarantees that apply to every `--dry-run`. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'

interface Output {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Returns the contents under `folder` by path. Skips the data and logs of nodes, which change while a node runs. */
function contentsUnder(folder: string): Record<string, string> {
  const found = readdirSync(folder, { recursive: true, withFileTypes: true })
    .map((one) => ({ path: join(one.parentPath, one.name), isFile: one.isFile() }))
    .filter(({ path }) => !/\/bao-\d\/(?:data|logs)\/|\/lock\.mdb$|\/audit[^/]*\.log$/.test(path))
  return Object.fromEntries(found.map(({ path, isFile }) => [path, isFile ? readFileSync(path, 'latin1') : '']))
}

/** Runs a dry run, expects it to succeed without changing anything under `folder`, and returns its stdout. */
export async function previewIn(folder: string, run: () => Promise<Output>): Promise<string> {
  const before = contentsUnder(folder)
  const { status, stdout, stderr } = await run()
  expect(status, stderr).toBe(0)
  expect(stderr).toMatch(/nothing (?:was changed|to do)\n$/)
  expect(contentsUnder(folder)).toEqual(before)
  return stdout
}
