/** Projects for `plenum adopt` in a temporary folder, which also has the user's configuration folder. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, vi } from 'vitest'
import { silent } from '../../src/operations/observer.ts'
import type { AdoptOptions } from '../../src/operations/adopt/adopt.ts'

export const work: string = mkdtempSync(join(tmpdir(), 'plenum-adopt-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))
vi.stubEnv('XDG_CONFIG_HOME', join(work, '.config'))
for (const name of ['VAULT_ADDR', 'VAULT_TOKEN', 'VIRTUAL_ENV']) vi.stubEnv(name, undefined)

export const YES: AdoptOptions = {
  environment: 'dev',
  observer: silent,
  signal: new AbortController().signal,
  show: () => undefined,
  mayRun: async () => true,
  approve: async () => true,
}

/** Without `files`, a copy of examples/before-plenum. */
export function project(files?: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(work, 'project-'))
  if (files === undefined)
    cpSync(join(import.meta.dirname, '../../examples/before-plenum'), folder, { recursive: true })
  for (const [path, text] of Object.entries(files ?? {})) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}
