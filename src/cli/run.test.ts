import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { createScreen } from '../terminal/screen.ts'
import { run } from './run.ts'

function createIo(env = {}, terminal = {}) {
  const stream = () => Object.assign(new PassThrough({ highWaterMark: 1e6 }), terminal)
  return { env, stdin: Readable.from([]), stdout: stream(), stderr: stream() }
}

async function plenum(line, env = {}, terminal = {}) {
  const io = createIo(env, terminal)
  const status = await run(line.split(' '), io)
  return { status, stdout: await text(io.stdout.end()), stderr: await text(io.stderr.end()) }
}

afterEach(() => vi.unstubAllEnvs())

it('isolates the environments and streams of concurrent runs', async () => {
  const [text, json] = await Promise.all([
    plenum('agent --role airflow', { PLENUM_CREDENTIALS: '/nowhere' }),
    plenum('agent --role airflow --json --hub /nowhere'),
  ])
  expect(text).toEqual({ status: 2, stdout: '', stderr: expect.stringContaining("'PLENUM_CREDENTIALS'") })
  expect(JSON.parse(json.stdout).errors[0].message).toContain('/nowhere')
  expect(json.stdout + json.stderr).not.toContain('PLENUM_CREDENTIALS')
})

it("ignores the process's variables", async () => {
  vi.stubEnv('PLENUM_CREDENTIALS', '/nowhere')
  expect((await plenum('agent --role airflow --hub /nowhere')).status).toBe(1)
})

it('reports which variable conflicts with an option', async () => {
  const { stderr } = await plenum('agent --role airflow', { PLENUM_CREDENTIALS: '/nowhere' })
  expect(stderr).toContain("environment variable 'PLENUM_CREDENTIALS' cannot be used with option '--role <name>'")
})

it('gives each handler its own environment, including for CI annotations', async () => {
  const hub = mkdtempSync(join(tmpdir(), 'plenum-run-'))
  onTestFinished(() => rmSync(hub, { recursive: true }))
  writeFileSync(join(hub, 'plenum.yaml'), 'version: [\n')
  const [inCi, elsewhere] = await Promise.all([
    plenum(`plan --hub ${hub}`, { GITHUB_ACTIONS: 'true' }),
    plenum(`plan --hub ${hub}`),
  ])
  expect(inCi.stderr).toContain('::error ')
  expect(elsewhere.stderr).toMatch(/^plenum: /)
  expect(elsewhere.stderr).not.toContain('::error ')
})

it.each([
  [{}, { isTTY: true }, true],
  [{ NO_COLOR: '1' }, { isTTY: true }, false],
  [{ TERM: 'dumb' }, { isTTY: true }, false],
  [{ FORCE_COLOR: '1' }, {}, false],
])('decides whether to use colour from %j and %j', async (env, terminal, isColored) => {
  expect((await plenum('plot', env, terminal)).stderr.includes('\u001b[')).toBe(isColored)
})

it('writes help and completion to the given streams', async () => {
  const { log } = console
  const [help, words, script] = await Promise.all([
    plenum('plan --help', {}, { isTTY: true, columns: 200 }),
    plenum('complete -- airflow config c'),
    plenum('completion zsh'),
  ])
  expect(help.stdout).toContain('which fields change, but never their values.')
  expect(words).toEqual({ status: 0, stdout: 'cfg\t\ncompose\t\ncomposer\t\n:4\n', stderr: '' })
  expect(script.stdout).toMatch(/^#compdef plenum\n/)
  expect(console.log).toBe(log)
})

it('omits the process environment from a JSON document that includes the options', async () => {
  const io = createIo({ VAULT_TOKEN: 'canary' })
  createScreen({ argv: [], io, json: true, color: false }).document({ options: { yes: true, processEnv: io.env } })
  expect(JSON.parse(await text(io.stdout.end()))).toEqual({ formatVersion: 1, options: { yes: true } })
})
