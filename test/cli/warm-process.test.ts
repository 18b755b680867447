/** Most tests run commands in a reused process. This checks that a reused process behaves like a new one. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { runPlenum, startPlenum } from '../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-warm-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

it("does not inherit the previous command's folder, environment, output or exit status", async () => {
  const hub = mkdtempSync(join(work, 'hub-'))
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1
hub: warm
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded } }
projects: { shop: { variables: { region: { env: REGION } } } }
`,
  )
  const calls = [
    [['plan'], { cwd: hub, env: { HOME: work, REGION: 'north', VAULT_ADDR: 'no address' } }],
    [['plan'], { cwd: hub, env: { HOME: work } }],
    [['plan'], { cwd: work, env: { HOME: work, REGION: 'north' } }],
    [['plan', '--nonsense'], { cwd: hub }],
    [['--version'], { cwd: hub }],
  ] as const
  const [warm, fresh] = [[], []]
  for (const [args, options] of calls) {
    warm.push(await runPlenum(args, options))
    fresh.push(await startPlenum(args, options).ended)
  }
  expect(warm).toEqual(fresh)
  expect(warm.map(({ status, stderr }) => [status, /\[([a-z-]+)]$/m.exec(stderr)?.[1]])).toEqual([
    [1, 'vault-setting'],
    [1, 'hub-unresolved'],
    [1, 'hub-not-found'],
    [2, 'call-wrong'],
    [0, undefined],
  ])
})
