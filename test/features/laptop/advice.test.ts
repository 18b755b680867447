/** On a laptop, `plenum status` is quiet when all is well, and the command that it prints for a problem fixes it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HUB = `version: 1
hub: shop
airflow: { version: "3.3", provider: "4.8", backend: plenum }
store: shop-0a1b2c3d
environments:
  dev: { vault: embedded }
projects:
  main:
    connections:
      orders: { external: true }
    variables:
      region: north
    env_vars:
      API_KEY: { external: true }
`
const URI = 'postgres://clerk:planted-password@db.invalid/orders'
const UP = 'up --detach --port 0'
let place: Place

const at = (name: string): string => join(place.hub, name)
const remove = (path: string) => rmSync(path, { recursive: true })
const edit = (old: string, now: string) =>
  write('plenum.yaml', readFileSync(at('plenum.yaml'), 'utf8').replace(old, now))
const declare = (key: string, line: string) => edit(`${key}:\n`, `${key}:\n      ${line}\n`)

function write(name: string, text: string): void {
  mkdirSync(dirname(at(name)), { recursive: true })
  writeFileSync(at(name), text)
}

async function run(line: string, { exit = 0, input = '', env = {} } = {}): Promise<string> {
  const { status, stdout, stderr } = await plenum(place, line.split(' '), { input, env })
  expect(status, `plenum ${line}\n${stdout}${stderr}`).toBe(exit)
  expect(stdout + stderr).not.toContain('planted')
  return stdout + stderr
}

async function expectHealthy(env = {}): Promise<void> {
  expect(await run('status', { env })).toMatch(/^shop \(dev\): no problems\nnot checked: .+\n$/)
}

beforeEach(async () => {
  place = newPlace()
  write('plenum.yaml', HUB)
  await run('add connection orders --yes --from-file -', { input: URI })
  await run('add env API_KEY --yes', { input: 'planted-key' })
  await run(UP)
})

afterEach(() => run('down'))

interface Problem {
  readonly name: string
  cause(): unknown
  readonly says: string
  /** What a script adds to the command, where a person would answer prompts. */
  readonly flags?: string
  readonly input?: string
  readonly exit?: number
  /** Whether `verify` must print the same command. */
  readonly inVerify?: true
}

const TYPED_URI = { flags: '--yes --from-file -', input: URI }
const useInDag = (code: string) => write('dags/a.py', `from airflow.sdk import BaseHook, Variable\n${code}\n`)

const PROBLEMS: Problem[] = [
  {
    name: 'a fresh clone',
    async cause() {
      await run('down')
      place = newPlace()
      write('plenum.yaml', HUB)
      write('team.env', `API_KEY=planted-key\nAIRFLOW_CONN_ORDERS=${URI}\n`)
    },
    says: '3 missing: orders, region, API_KEY',
    flags: '--from team.env --detach --port 0',
  },
  {
    name: "a teammate's new environment variable",
    async cause() {
      await run('down')
      declare('env_vars', 'MAIL_KEY: { external: true }')
    },
    says: 'MAIL_KEY has no value',
    input: 'planted-mail',
    inVerify: true,
  },
  {
    name: 'an environment variable in a new secret',
    async cause() {
      await run('down')
      edit('env_vars:', 'secrets: { mail: { external: true } }\n    env_vars:')
      declare('env_vars', 'MAIL_KEY: { secret: mail }')
    },
    says: 'MAIL_KEY has no value',
    input: 'planted-mail',
    inVerify: true,
  },
  {
    name: "a teammate's new connection",
    cause: () => declare('connections', 'stock: { external: true }'),
    says: 'stock does not exist',
    inVerify: true,
    ...TYPED_URI,
  },
  {
    name: 'a changed value in an env file',
    async cause() {
      edit('projects:', 'env_files: [.env]\nprojects:')
      edit('north', '{ env: REGION }')
      write('.env', 'REGION=north\n')
      await run(UP)
      write('.env', 'REGION=south\n')
    },
    says: 'not applied: region',
  },
  {
    name: 'an edit of .env after the variable moved to Vault',
    cause: () => write('.env', 'API_KEY=planted-new\n'),
    says: '.env differs',
    input: 'planted-new',
    exit: 0,
  },
  {
    name: 'a declared value that was changed in Vault',
    async cause() {
      edit('north', '{ external: true }')
      await run('set region --yes', { input: 'west' })
      write('plenum.yaml', HUB)
    },
    says: 'changed in Vault: region',
  },
  {
    name: 'a removed entry that is declared again',
    async cause() {
      await run('remove orders --yes')
      write('plenum.yaml', HUB)
    },
    says: 'orders is deleted',
    inVerify: true,
  },
  {
    name: "a DAG's missing connection",
    cause: () => useInDag('BaseHook.get_connection("stock")'),
    says: 'not defined: stock',
    exit: 0,
    inVerify: true,
    ...TYPED_URI,
  },
  {
    name: 'deleted credential files',
    cause: () => ['role_id', 'secret_id'].map((name) => remove(at(`.plenum/credentials/dev/airflow/${name}`))),
    says: 'role_id is missing',
    inVerify: true,
  },
]

it.each(PROBLEMS)('fixes $name', async ({ cause, says, flags = '--yes', input, exit = 1, inVerify }) => {
  await cause()
  const shown = await run('status', { exit })
  expect(shown).toMatch(/^shop \(dev\): 1 (problem|warning)\n[x!] .+\n {2}> .+\nnot checked: .+\n$/)
  const [, message, hint] = shown.split('\n')
  expect(message).toContain(says)
  const commands = [...hint.matchAll(/`plenum (.+?)`/g)].map(([, line]) => line)
  expect(commands).toHaveLength(1)
  if (inVerify) expect(await run('verify', { exit })).toContain(`\`plenum ${commands[0]}\``)
  await run(`${commands[0]} ${flags}`, { input })
  await expectHealthy()
})

it("leaves another branch's declarations to the next command that starts a program", async () => {
  edit('north', 'south')
  declare('env_vars', 'REGION: { variable: region }')
  expect(await run('status')).toMatch(/no problems\n.*the changes that the next `plenum run` applies/)
  expect(await run('exec -- printenv REGION')).toMatch(/^south\n/)
})

it('has no problems after `set`, after `run`, after `git clean`, or a month later', async () => {
  await expectHealthy()
  for (const line of [
    'set FIRST_KEY --yes',
    'down',
    'set API_KEY --yes',
    'set NEW_KEY --yes',
    'verify',
    'run -- true',
  ]) {
    await run(line, { input: 'planted-next' })
    await expectHealthy()
  }
  write('later.cjs', 'const { now } = Date; Date.now = () => now() + 35 * 86_400_000')
  await expectHealthy({ NODE_OPTIONS: `--require ${at('later.cjs')}` })
  remove(place.run)
  await expectHealthy()
  expect(await run('status --verbose')).toContain('no credential files')
})

it('accepts an old backup, but not a lost one', async () => {
  await run(`backup --to backups --recipient ${await identityToRecipient(await generateX25519Identity())}`)
  write('later.cjs', 'const { now } = Date; Date.now = () => now() + 5 * 86_400_000')
  const env = { NODE_OPTIONS: `--require ${at('later.cjs')}` }
  expect(await run('status', { env })).toMatch(/no problems\n.*backups \(the last was 5 days ago\)/)
  remove(at('backups'))
  expect(await run('status', { exit: 1 })).toContain('no recent backup')
})

it("names a DAG's missing variable in a new hub, and verifies that hub before its first start", async () => {
  await run('down')
  place = newPlace()
  remove(at('plenum.yaml'))
  await run('init')
  useInDag('Variable.get("day")')
  expect(await run('status')).toMatch(/: 1 warning\n[^]*`plenum add variable day`/)
  await run('add variable day --yes', { input: 'monday' })
  expect(await run('verify')).toContain('1 of 1 lookups succeeded')
})

it('reads a DAG with a stray import of unittest, but no test', async () => {
  useInDag('from unittest import result\nVariable.get("day")')
  expect(await run('status')).toContain('not defined: day')
  useInDag('import pytest\ndef test_day():\n    Variable.get("day")')
  await expectHealthy()
})

it('says why `verify` could not ask Airflow', async () => {
  const [, why] = /not checked in Airflow: (.+)/.exec(await run('verify'))
  expect(await run('status')).toContain(`not checked: Airflow (${why})`)
})

it.runIf(process.platform === 'linux')("forgets a process's failure once it has ended, but not a pod's", async () => {
  const child = spawn('sleep', ['600'])
  onTestFinished(() => void child.kill())
  const failIn = (evidence: string) => {
    const result = {
      code: 'airflow-lookup',
      state: 'problem',
      subject: null,
      evidence,
      workloads: evidence.split(', '),
      message: 'old',
      hint: 'restart',
    }
    const probe = { at: Date.now(), scope: null, basis: { declarations: '' }, isComplete: true, passed: false }
    write(
      '.plenum/probes.dev.json',
      JSON.stringify({ version: 1, runs: [{ ...probe, answered: [evidence], results: [result] }] }),
    )
  }
  failIn(`process ${child.pid} (scheduler)`)
  expect(await run('status', { exit: 1 })).toMatch(/old.*\n {2}> restart\nnot checked/)
  child.kill()
  await once(child, 'exit')
  await expectHealthy()
  expect(await run('status --strict', { exit: 1 })).toContain('stopped or restarted')
  failIn(`process ${child.pid} (scheduler), pod worker-0`)
  await run('status', { exit: 1 })
})
