/** Tests the log that `plenum plan --sarif` writes. No server runs, because the log is written before Vault is asked. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { explain } from '../../src/findings/index.ts'

const main = join(import.meta.dirname, '../../dist/cli/main.js')
const work = mkdtempSync(join(tmpdir(), 'plenum-sarif-'))
afterAll(() => rmSync(work, { recursive: true, force: true }))

const HEAD = `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded } }
projects:
  trading:
    variables:
`

/** Plans a hub with this one variable, or a folder without a hub. */
function plan(variable: string | undefined): { status: number | null; stderr: string; log: unknown } {
  const cwd = mkdtempSync(join(work, 'repository-'))
  mkdirSync(join(cwd, 'my hub'))
  if (variable !== undefined) writeFileSync(join(cwd, 'my hub/plenum.yaml'), `${HEAD}      ${variable}\n`)
  const { status, stderr } = spawnSync(process.execPath, [main, 'plan', '-q', '--hub', 'my hub', '--sarif', 'log'], {
    cwd,
    env: { HOME: cwd },
    encoding: 'utf8',
  })
  const file = join(cwd, 'log')
  return { status, stderr, log: existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined }
}

it('has an error with its place, hint and rule, and the command fails as it does without the option', () => {
  const { status, stderr, log } = plan('project_trading_key: { env: TRADING_KEY }')
  expect(status).toBe(1)
  expect(stderr).toContain('[hub-unresolved]')
  const rule = { id: 'hub-unresolved', help: { text: explain('hub-unresolved')?.mend } }
  const place = { artifactLocation: { uri: 'my%20hub/plenum.yaml' }, region: { startLine: 8, startColumn: 28 } }
  const result = { ruleId: rule.id, level: 'error', locations: [{ physicalLocation: place }] }
  expect(log).toMatchObject({ version: '2.1.0', runs: [{ tool: { driver: { rules: [rule] } }, results: [result] }] })
  expect(JSON.stringify(log)).toContain('set TRADING_KEY')
})

it('has warnings, also with -q', () => {
  expect(plan(`project_trading_desk: "\${DESK}"`).log).toMatchObject({ runs: [{ results: [{ level: 'warning' }] }] })
})

it('reports a secret in clear text without its value', () => {
  const { log } = plan('project_trading_password: planted-Zq81xTw4')
  expect(log).toMatchObject({ runs: [{ results: [{ level: 'error' }] }] })
  expect(JSON.stringify(log)).not.toContain('planted')
})

it('is empty for a hub without mistakes, and is not written without a hub', () => {
  expect(plan('project_trading_symbols: AAPL').log).toMatchObject({ runs: [{ results: [] }] })
  expect(plan(undefined)).toMatchObject({ status: 1, log: undefined })
})
