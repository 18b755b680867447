/** Tests how Airflow is found and what needs consent. Shell scripts take the place of docker, ssh and Python. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { findWorkloads, locationOf } from '../../src/core/workloads/find.ts'
import { SMALL } from '../support/adopt.helper.ts'
import { useDocker } from '../support/docker/docker.helper.ts'
import { newPlace, plenum, UP, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()
useDocker()

const { signal } = new AbortController()
const AGREED = { obtain: async () => true, isWithheld: () => false }

class Machine {
  readonly place = newPlace()
  readonly hub = this.place.hub
  readonly env: Record<string, string> = {
    HOME: this.place.home,
    XDG_CONFIG_HOME: join(this.place.home, 'config'),
    PATH: `${this.hub}/bin:${this.place.home}/bin`,
  }

  write(files: Record<string, string>): this {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.hub, name)), { recursive: true })
      writeFileSync(join(this.hub, name), text, { mode: 0o700 })
    }
    return this
  }

  declare(location: object | undefined, more: object = {}): this {
    const dev = JSON.stringify({ vault: 'embedded', airflow_location: location, ...more })
    return this.write({
      'plenum.yaml': `version: 1\nhub: demo\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: ${dev}\nprojects:\n  pit:\n    variables:\n      region: north\n`,
    })
  }

  /** Lets adopt find the stand-in that runs the Vault service. */
  withDocker(): this {
    this.env['PATH'] += `:${process.env['PATH']}`
    return this
  }

  install(name: string, script = '', folder = '../home/bin'): this {
    return this.write({ [`${folder}/${name}`]: `#!/bin/sh\n: >"$HOME/started"\n${script}\n` })
  }

  /** Returns whether an installed program ran since the last call. */
  hasStarted(): boolean {
    const file = join(this.place.home, 'started')
    const exists = existsSync(file)
    rmSync(file, { force: true })
    return exists
  }

  async starts(line: string, env: object = {}): Promise<boolean> {
    assert.notEqual((await this.plenum(line, env)).status, 2, line)
    return this.hasStarted()
  }

  plenum(line: string, env: object = {}) {
    return plenum(this.place, line.split(' '), { env: { ...this.env, ...env } })
  }

  open() {
    return openHub({ hub: this.hub, environment: 'dev', processEnv: this.env }, silent, 'unchecked')
  }

  async hasConsent(): Promise<boolean> {
    const { obstacles } = await findWorkloads(this.open(), { observer: silent, signal })
    return obstacles[0]?.cause !== 'no-consent'
  }

  /** Runs `program` in each workload. Returns what it printed or why it failed, then the other obstacles. */
  async ask(program = '', timeoutMs = 30_000): Promise<string[]> {
    const found = await findWorkloads({ ...this.open(), consent: AGREED }, { observer: silent, signal })
    const runs = await Promise.all(
      found.workloads.map((one) => one.runPython(sensitive(program), { timeoutMs, signal })),
    )
    assert.doesNotMatch(JSON.stringify([runs.map(({ failure }) => failure), found.obstacles]), /canary/)
    return [
      ...runs.map(({ stdout, failure }) => failure?.cause ?? stdout.reveal().trim()),
      ...found.obstacles.map(({ cause }) => cause),
    ]
  }
}

it.each([
  [{}, 'hub-airflow-location'],
  [{ python: 'auto', compose: {} }, 'hub-airflow-location'],
  [{ compose: {}, home: '.' }, 'hub-airflow-location'],
  [{ command: [] }, 'hub-airflow-location'],
  [{ command: ['a\0'] }, 'hub-airflow-location'],
  [{ command: 'ssh host python' }, 'hub-type'],
  [{ compose: { file: ['a'] } }, 'hub-unknown-key'],
])('rejects the location %j', async (location, code) => {
  expect((await new Machine().declare(location).plenum('plan')).stderr).toContain(`[${code}]`)
})

it('recognises a project that was adopted without the key', () => {
  const machine = new Machine()
  const found = (more = {}) => locationOf(machine.declare(undefined, more).open())
  const kubernetes = { service_accounts: ['worker'], namespaces: ['airflow'] }
  expect(found()).toBeUndefined()
  expect(found({ vault: 'service' })).toEqual({ compose: {} })
  expect(found({ vault: { address: 'https://127.0.0.1', airflow_auth: { kubernetes } } })).toEqual({ kubernetes: {} })
  machine.write({ 'airflow/airflow.cfg': '[secrets]\nbackend_kwargs_cmd = cat ../.plenum/credentials/dev/airflow/x' })
  expect(found()).toEqual({ python: 'auto', home: 'airflow' })
})

describe('consent', () => {
  it('is needed in scripts and CI, covers one command, and is not used by commands that only look', async () => {
    const machine = new Machine().declare({ command: ['hop', 'one'] }).install('hop')
    onTestFinished(async () => void (await machine.plenum('down')))
    expect(await machine.starts(`${UP.join(' ')} --detach --yes`)).toBe(false)
    for (const env of [{}, { CI: 'true' }]) expect(await machine.starts('verify', env)).toBe(false)
    expect([await machine.starts('verify --trust'), await machine.starts('why region')]).toEqual([true, true])
    for (const line of ['doctor', 'status', 'plan', 'up --dry-run', 'apply --dry-run', 'adopt --dry-run'])
      expect(await machine.starts(`${line} --trust`), line).toBe(false)
    expect(await machine.declare({ command: ['hop', 'two'] }).starts('verify')).toBe(false)
    expect((await machine.plenum('trust list')).stdout).toContain('hop one')
    await machine.plenum('trust remove')
    // That also withdrew the consent to use the store.
    expect((await machine.plenum('init --trust')).status).toBe(0)
    expect(await machine.declare({ command: ['hop', 'one'] }).starts('verify')).toBe(false)
  })

  it('comes from confirming adopt, but not from init or a dry run', async () => {
    const machine = new Machine().withDocker().write(SMALL)
    rmSync(join(machine.hub, 'plenum.yaml'))
    await machine.plenum('init --yes')
    expect(locationOf(machine.open())).toEqual({ compose: { files: ['compose.yaml'] } })
    await machine.plenum('adopt --yes --dry-run --skip database')
    expect(await machine.hasConsent()).toBe(false)
    await machine.plenum('adopt --yes --skip database')
    expect(await machine.hasConsent()).toBe(true)
  })

  it('does not come from adopt for a command that plenum.yaml brought', async () => {
    const machine = new Machine()
      .withDocker()
      .write(SMALL)
      .declare({ command: ['hop'] })
      .install('hop')
    const { status, stderr } = await machine.plenum('adopt --yes --skip database --skip proof')
    expect(status, stderr).toBe(0)
    expect([await machine.hasConsent(), machine.hasStarted()]).toEqual([false, false])
  })

  it.each([
    ['docker', { compose: {} }],
    ['kubectl', { kubernetes: {} }],
    ['hop', { command: ['hop'] }],
  ])('does not cover a %s in the repository', async (name, location) => {
    const machine = new Machine().declare(location).install(name, '', 'bin')
    expect([await machine.ask(), machine.hasStarted()]).toEqual([['failed'], false])
  })
})

it.each([{ command: ['hop', '-p', 22] }, { python: 'hop', home: '.' }])(
  "keeps Plenum's logins from %j",
  async (location) => {
    const vault = { address: 'https://127.0.0.1', auth: { token: { env: 'DEPLOY' } } }
    const machine = new Machine().declare(location, { vault }).install('hop', 'echo $VAULT_TOKEN $DEPLOY $OTHER')
    Object.assign(machine.env, { VAULT_TOKEN: 'a', DEPLOY: 'b', OTHER: 'kept' })
    expect(await machine.ask()).toEqual(['kept'])
  },
)

describe('Docker', () => {
  it.each([
    ['Cannot connect to the Docker daemon', 'not-running'],
    ['Got permission denied while trying to connect to the Docker daemon socket', 'no-access'],
    ['canary', 'failed'],
  ])('that says "%s" gives its cause', async (error, cause) => {
    const machine = new Machine().declare({ compose: {} }).install('docker', `echo ${error} >&2; exit 1`)
    expect(await machine.ask()).toEqual([cause])
  })

  it('leads to the containers of an adopted Astro project, and says why one does not answer', async () => {
    const machine = new Machine()
      .withDocker()
      .declare(undefined)
      .write({ 'sky/.astro/config.yaml': '', 'sky/Dockerfile': 'FROM astrocrpublic.azurecr.io/runtime:3.1-1\n' })
    const { status, stdout, stderr } = await machine.plenum('adopt --yes --skip database --backend plenum')
    expect(status, stdout + stderr).toBe(0)
    // plenum.yaml has a value that is not in the new store yet.
    expect(stdout + stderr).toMatch(/plenum up\n\s+cd sky/)
    expect(locationOf(machine.open())).toEqual({ compose: { files: ['sky/docker-compose.override.yml'] } })
    const Labels = {
      'io.astronomer.docker.cli': 'true',
      'com.docker.compose.project.working_dir': `${machine.hub}/sky`,
    }
    const Config = { Image: 'sky/airflow:latest', Cmd: ['airflow', 'scheduler'], Labels }
    const inspected = JSON.stringify({
      Id: 'abc',
      Image: '',
      State: { Status: 'running', StartedAt: '' },
      Config,
      NetworkSettings: {},
    })
    const withExec = (exec: string) =>
      machine.install('docker', `case $1 in ps) echo abc;; container) echo '${inspected}';; *) ${exec};; esac`)
    expect(await withExec('echo $3').ask()).toEqual(['abc'])
    expect(await withExec('echo canary >&2; exit 127').ask()).toEqual(['failed'])
    expect(await withExec('exec /bin/sleep 60').ask('', 200)).toEqual(['timeout'])
  })
})

it("asks a local Airflow with its process's variables, and ignores other hubs and environments", async ({ skip }) => {
  if (!existsSync('/proc/self/environ')) skip('this system has no /proc')
  const machine = new Machine().declare({ python: 'venv/python' }).write({ 'venv/airflow': 'echo; read line' })
  const { hub, place } = machine
  symlinkSync('/bin/sh', join(hub, 'venv/python'))
  const start = async (cwd: string, env: object): Promise<void> => {
    const child = spawn(join(hub, 'venv/python'), [join(hub, 'venv/airflow'), 'scheduler'], {
      cwd,
      env: { HOME: place.home, ...env },
    })
    onTestFinished(() => void child.kill())
    await once(child.stdout, 'data')
  }
  const ask = async () => (await machine.ask('echo $WHO')).sort()
  await start(place.home, { WHO: 'stranger' })
  await start(hub, { WHO: 'prod', PLENUM_ROLE_FOLDER: `${hub}/.plenum/credentials/prod/airflow` })
  expect(await ask()).toEqual(['not-running'])
  Object.assign(machine.env, { WHO: 'shell', AIRFLOW__SECRETS__BACKEND: 'vault' })
  expect(await ask()).toEqual(['shell'])
  await start(place.home, { WHO: 'run', PLENUM_ROLE_FOLDER: `${hub}/.plenum/credentials/dev/airflow` })
  await start(hub, { WHO: 'plain', AIRFLOW_HOME: hub })
  expect(await ask()).toEqual(['plain', 'run'])
  // The title of an Airflow 2 process under SPT_NOENV: one string, without its last letter.
  const argv0 = `${hub}/venv/python ${hub}/venv/airflow triggere`
  const joined = spawn('/bin/sh', { argv0, cwd: hub, env: { HOME: place.home, WHO: 'joined' } })
  onTestFinished(() => void joined.kill())
  await expect.poll(ask).toEqual(['joined', 'plain', 'run'])
  machine.write({ 'airflow.cfg': '[secrets]\nbackend = vault\n' })
  utimesSync(join(hub, 'airflow.cfg'), new Date(), new Date(Date.now() + 5000))
  expect(await ask()).toEqual(['failed', 'joined', 'run'])
  await start(hub, { HOME: undefined })
  expect(await ask()).toContain('no-access')
})
