/** Tests the logs that `plenum plan --sarif` and `plenum verify --sarif` write. */
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { explain } from '../../../src/base/findings/index.ts'
import { newPlace, plenum, UP, usePlaces, work } from '../../support/hub-place.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

usePlaces()

const HEAD = `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded } }
projects:
  trading:
    variables:
`

/** Runs `plan` on a hub with only the given variable, or in a folder without a hub if `variable` is undefined. */
async function plan(variable: string | undefined): Promise<{ status: number | null; stderr: string; log: unknown }> {
  const cwd = mkdtempSync(join(work, 'repository-'))
  mkdirSync(join(cwd, 'my hub'))
  if (variable !== undefined) writeFileSync(join(cwd, 'my hub/plenum.yaml'), `${HEAD}      ${variable}\n`)
  const { status, stderr } = await runPlenum(['plan', '-q', '--hub', 'my hub', '--sarif', 'log'], {
    cwd,
    env: { HOME: cwd },
  })
  const file = join(cwd, 'log')
  return { status, stderr, log: existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined }
}

it('logs an error with its location, hint and rule, and the command still fails', async () => {
  const { status, stderr, log } = await plan('project_trading_key: { env: TRADING_KEY }')
  expect(status).toBe(1)
  expect(stderr).toContain('[hub-unresolved]')
  const rule = { id: 'hub-unresolved', help: { text: explain('hub-unresolved')?.fix } }
  const place = { artifactLocation: { uri: 'my%20hub/plenum.yaml' }, region: { startLine: 8, startColumn: 28 } }
  const result = { ruleId: rule.id, level: 'error', locations: [{ physicalLocation: place }] }
  expect(log).toMatchObject({ version: '2.1.0', runs: [{ tool: { driver: { rules: [rule] } }, results: [result] }] })
  expect(JSON.stringify(log)).toContain('set TRADING_KEY')
})

it('logs warnings, even with -q', async () => {
  expect((await plan('project_trading_desk: east\n  idle: {}')).log).toMatchObject({
    runs: [{ results: [{ level: 'warning' }] }],
  })
})

it('reports a plaintext secret without its value', async () => {
  const { log } = await plan('project_trading_password: planted-Zq81xTw4')
  expect(log).toMatchObject({ runs: [{ results: [{ level: 'error' }] }] })
  expect(JSON.stringify(log)).not.toContain('planted')
})

it('writes no log if there is no hub or Vault does not respond', async () => {
  expect(await plan('project_trading_symbols: AAPL')).toMatchObject({ status: 1, log: undefined })
  expect(await plan(undefined)).toMatchObject({ status: 1, log: undefined })
})

it('logs nothing for a healthy hub, and locates findings of plan and verify at the declaration', async () => {
  const place = newPlace()
  await plenum(place, [...UP, '--detach'])
  onTestFinished(async () => void (await plenum(place, ['down'])))
  const check = async (command: string) => {
    const { stderr } = await plenum(place, [command, '--sarif', 'log'], { env: { GITHUB_ACTIONS: 'true' } })
    return { stderr, results: JSON.parse(readFileSync(join(place.hub, 'log'), 'utf8')).runs[0].results }
  }
  expect(await check('plan')).toEqual({ stderr: '', results: [] })
  appendFileSync(join(place.hub, 'plenum.yaml'), '      absent: { external: true }\n')
  for (const [command, ruleId] of [
    ['plan', 'plan-missing'],
    ['verify', 'verify-lookup'],
  ] as const) {
    const { stderr, results } = await check(command)
    expect(results.slice(1)).toMatchObject(command === 'plan' ? [] : [{ ruleId: 'airflow-lookup', level: 'warning' }])
    expect(results.slice(0, 1)).toMatchObject([
      { ruleId, locations: [{ physicalLocation: { region: { startLine: 12 } } }] },
    ])
    expect(stderr).toContain(`line=12,col=7,title=plenum ${ruleId}::variable absent`)
  }
})
