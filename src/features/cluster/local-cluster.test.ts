import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { silent } from '../../core/runtime/observer.ts'
import { previewStart, startRehearsal } from './local-cluster.ts'

function machineWith(...programs: string[]) {
  const home = mkdtempSync(join(tmpdir(), 'plenum-local-cluster-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  for (const name of programs) writeFileSync(join(home, name), '', { mode: 0o755 })
  return { dir: join(home, 'cluster'), environment: 'local', processEnv: { HOME: home, PATH: home } }
}

it.each([
  [['bao'], /^start bao-3 .*\/bao$/],
  [['vault'], /^start vault-3 .*\/vault$/],
  [['bao', 'vault'], /^start bao-3 .*\/bao$/],
])('chooses the server of a new cluster from %j on the PATH', async (programs, start) => {
  expect((await previewStart(machineWith(...programs), silent)).at(-1)).toMatch(start)
})

it('says how to install a server, and writes nothing, if there is none', async () => {
  const options = machineWith()
  await expect(startRehearsal(options, silent)).rejects.toMatchObject({
    code: 'cluster-no-openbao',
    hint: expect.stringContaining('install OpenBao'),
  })
  expect(existsSync(options.dir)).toBe(false)
})
