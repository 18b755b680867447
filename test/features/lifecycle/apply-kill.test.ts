/**
 * Kills `plenum apply` with SIGKILL at random moments. Every entry must be intact, and the next apply must finish the
 * work and leave nothing pending. PLENUM_KILLS sets the number of kills (default 6; 200 before a release).
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { mapBounded } from '../../../src/base/concurrency/index.ts'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { listAllSecrets, readSecret } from '../../../src/vault/index.ts'
import { type Ran, runPlenum, startPlenum } from '../../support/plenum.helper.ts'

const KILLS = Number(process.env['PLENUM_KILLS'] ?? '6')
const ENTRIES = 400
const hub = mkdtempSync(join(tmpdir(), 'plenum-apply-kill-'))
let server: TestServer

beforeAll(async () => {
  server = await startTestServer({ mount: null })
})
afterAll(async () => {
  await server.close()
  rmSync(hub, { recursive: true, force: true })
})

/** Every round changes every entry, so that each apply has the whole hub to write. */
function declare(round: number): void {
  const variables = Array.from(
    { length: ENTRIES },
    (_, index) => `      v${index}: "round ${round}, ${'x'.repeat(100)}"`,
  ).join('\n')
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1\nhub: killed\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects:\n  one:\n    variables:\n${variables}\n`,
  )
}

const options = () => ({
  env: { HOME: hub, XDG_CONFIG_HOME: join(hub, 'config'), VAULT_TOKEN: server.rootToken.reveal() },
})
const plenum = (args: readonly string[]): Promise<Ran> => runPlenum([...args, '--hub', hub], options())

/** Runs apply in its own process, so that the duration of a full run can be used to time the kills in later runs. */
async function applyAlone(killAfterMs?: number): Promise<Ran> {
  const { child, ended } = startPlenum(['apply', '--yes', '--hub', hub], options())
  const timer = killAfterMs === undefined ? undefined : setTimeout(() => child.kill('SIGKILL'), killAfterMs)
  return ended.finally(() => clearTimeout(timer))
}

describe(`kill -9 of plenum apply, ${KILLS} times`, () => {
  it(
    'leaves entries intact, and the next apply finishes the work',
    async () => {
      declare(0)
      const began = Date.now()
      const first = await applyAlone()
      expect(first.status, first.stderr).toBe(0)
      const usual = Date.now() - began
      let midway = 0
      for (let round = 1; round <= KILLS; round += 1) {
        declare(round)
        await applyAlone(usual * (0.3 + Math.random() * 0.7))
        const paths = await listAllSecrets(server.client, 'secret', 'airflow/variables/', { concurrency: 16 })
        expect(paths).toHaveLength(ENTRIES)
        const values = await mapBounded(paths, 16, async (path) => {
          const read = await readSecret(server.client, 'secret', `airflow/variables/${path}`)
          return read.kind === 'found' ? read.data.reveal()['value'] : read.kind
        })
        const [now, before] = [round, round - 1].map((one) => `round ${one}, ${'x'.repeat(100)}`)
        expect(values.filter((value) => value !== now && value !== before)).toEqual([])
        if (values.includes(now ?? '') && values.includes(before ?? '')) midway += 1
        const again = await plenum(['apply', '--yes'])
        expect(again.status, again.stderr).toBe(0)
        const after = await plenum(['plan', '--exit-code'])
        expect(after.status, after.stdout).toBe(0)
      }
      if (KILLS >= 20) expect(midway).toBeGreaterThan(0)
    },
    120_000 + KILLS * 20_000,
  )
})
