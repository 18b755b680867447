/** Runs a command with `--dry-run` in this process, so that its requests to Vault can be checked. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import { expect, vi } from 'vitest'
import { run } from '../../src/cli/run.ts'
import { VaultClient } from '../../src/vault/index.ts'
import { clean } from './entries.helper.ts'

/** Paths that are sent a POST request but store nothing, apart from the command's own session. */
const READS = /\/(?:login|lookup|lookup-accessor|capabilities-self|revoke-self)$/

const contentsOf = (folder: string) =>
  readdirSync(folder, { recursive: true, withFileTypes: true }).map((one) => {
    const path = join(one.parentPath, one.name)
    return [path, one.isFile() ? readFileSync(path, 'latin1') : '']
  })

/** Expects the dry run to succeed without writing to the hub's folder or to Vault, and returns its changes as lines. */
export async function changesOf({ folder }: { readonly folder: string }, words: string): Promise<string> {
  const before = contentsOf(folder)
  const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()]
  const output = Promise.all([text(stdout), text(stderr)])
  const spy = vi.spyOn(VaultClient.prototype, 'request')
  const args = [...words.split(' '), '--dry-run', '--json', '--trust', '--hub', folder]
  const status = await run(args, { env: process.env, stdin, stdout, stderr })
  const writes = spy.mock.calls.filter(([method, path]) => method !== 'GET' && method !== 'LIST' && !READS.test(path))
  spy.mockRestore()
  stdout.end()
  stderr.end()
  const [json, messages] = clean(await output)
  expect(status, messages).toBe(0)
  expect(writes.map(([method, path]) => `${method} ${path}`)).toEqual([])
  expect(contentsOf(folder)).toEqual(before)
  const { dryRun, changes } = JSON.parse(json) as { dryRun: boolean; changes: string[] }
  expect(dryRun).toBe(true)
  return changes.join('\n')
}
