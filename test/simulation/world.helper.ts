/**
 * Everything around the hub: two Vaults, the checkouts, the pipeline's settings, the provider and the
 * clock. Alice's machine also runs the timers and the health commands.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { vi } from 'vitest'
import { run } from '../../src/cli/run.ts'
import { marksOf } from '../../src/hub/index.ts'
import type { RunningDatabase } from '../support/postgres.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { Checkout, type Repository } from './checkout.helper.ts'
import { Clone } from './clone.helper.ts'
import { saveFiles } from './files.helper.ts'
import { CANARY, type Declaration, entriesOf, firstDeclaration, VARIABLES } from './hub.helper.ts'
import { type Interference, Network, type Traffic } from './network.helper.ts'
import { postgresProvider, type Provider, scriptProvider } from './provider.helper.ts'
import { type Contents, Vault } from './vault.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

/** Staging shares prod's Vault, under a prefix. */
export const ENVIRONMENTS = ['dev', 'prod', 'staging'] as const
export type Environment = (typeof ENVIRONMENTS)[number]

/** Servers that outlive a run. Without them, prod is an embedded server and the clock is simulated. */
export interface RealServers {
  readonly vault: { readonly address: string; readonly token: string; readonly share: string }
  readonly postgres: RunningDatabase
}

export interface Command {
  readonly at: Checkout
  /** The arguments after `plenum`. `~/` stands for the world's folder. */
  readonly line: string
  readonly input?: string
  /** The policies of the command's token, or `admin`. Default: the `operator` role's policy. */
  readonly as?: 'admin' | readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

export interface Ran extends Traffic {
  readonly status: number
  /** Both streams, in the order of writing. */
  readonly output: string
  readonly stdout: string
}

export interface Credential {
  readonly role_id: string
  readonly secret_id: string
}

const START = Date.UTC(2031, 0, 6)
const ROW_MARKS = { 'plenum-version': '1', 'sync-version': '1', 'sync-digest': 'a'.repeat(64) }

export class World {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'plenum-simulation-'))
  readonly hub: string
  readonly vaults: Readonly<Record<Environment, Vault>>
  readonly isReal: boolean
  readonly provider: Provider
  readonly firstDeclaration: Declaration
  readonly repository: Repository
  readonly alice: Checkout
  readonly bob: Checkout
  /** The cluster administrator's checkout. */
  readonly chief: Checkout
  /** The pipeline's checkout. Its `variables` file represents the pipeline's settings. */
  readonly pipeline: Checkout
  /** The checkout with real git history, for the steps that depend on it. */
  readonly carol: Clone
  /** A developer's clone, whose only environment is embedded. */
  readonly laptop: Clone
  /** A human-readable log of what happened. */
  readonly log: string[] = []
  readonly #network: Network

  private constructor(dev: Vault, prod: Vault, real: RealServers | undefined) {
    this.vaults = { dev, prod, staging: prod }
    this.#network = new Network([dev, prod])
    this.isReal = real !== undefined
    this.hub = real === undefined ? 'hub' : `hub${randomBytes(4).toString('hex')}`
    this.provider =
      real === undefined ? scriptProvider(join(this.folder, 'provider')) : postgresProvider(real.postgres, this.hub)
    const addresses = { dev: dev.address, prod: prod.address }
    this.firstDeclaration = firstDeclaration(this.hub, addresses, this.provider.connections)
    this.repository = { head: this.firstDeclaration }
    this.alice = new Checkout('alice', this.folder, this.repository)
    this.bob = new Checkout('bob', this.folder, this.repository)
    this.chief = new Checkout('chief', this.folder, this.repository)
    this.pipeline = new Checkout('pipeline', this.folder, this.repository)
    this.carol = new Clone('carol', this.folder, this.repository)
    this.laptop = new Clone('laptop', this.folder, this.repository)
  }

  static async create(real: RealServers | undefined): Promise<World> {
    if (real === undefined) vi.useFakeTimers({ toFake: ['Date'], now: START })
    const prod = real === undefined ? await Vault.embedded() : new Vault(real.vault)
    return new World(await Vault.embedded(), prod, real)
  }

  /** Sets up the hub as the docs describe: dev first, then a promotion to prod. */
  async setUp(): Promise<void> {
    const { alice, bob, pipeline, provider } = this
    const variables = Object.entries(VARIABLES).map(([name, variable]) => `${variable}=${CANARY}${name}-0\n`)
    for (const checkout of [alice, bob]) {
      checkout.write('.env', variables.join(''))
      checkout.write('legacy.env', legacyFile(`${CANARY}reports-0`))
    }
    pipeline.write('variables', variables.join(''))
    const key = await generateX25519Identity()
    writeFileSync(join(this.folder, 'backup.key'), key, { mode: 0o600 })
    writeFileSync(join(this.folder, 'backup.pub'), await identityToRecipient(key))
    writeFileSync(join(this.folder, 'shares'), this.vaults.prod.share ?? '', { mode: 0o600 })
    mkdirSync(join(this.folder, 'backups'), { mode: 0o700 })

    const must = async (line: string, input = ''): Promise<void> => {
      const { status, output } = await this.run({ at: alice, line, input, as: 'admin' })
      if (status !== 0) throw new Error(`plenum ${line} failed during setup:\n${output}`)
    }
    if (provider.firstUser !== undefined) {
      // Without a terminal, only `set` can fill a `prompt` field, and `set` needs the mount that an apply creates.
      const { declaration } = alice
      delete declaration.projects['trading']?.connections?.['warehouse']
      alice.declaration = declaration
      await must('apply -e dev --yes')
      alice.declaration = this.repository.head
      await must('set warehouse login -e dev --yes', provider.firstUser)
    }
    await must('apply -e dev --yes')
    await must(`${IMPORT} -e dev`)
    alice.push()
    bob.pull()
    await must('promote --from dev --to prod --yes --share-secrets')
    await this.#saveInAirflow(`${CANARY}crm-0`)
    await must('up -e prod --yes')
    await must('monitor setup -e prod')
    const contents = await this.vaults.prod.contents(this.hub)
    const entries = entriesOf(alice.declaration)
    await provider.open((name) => contents.get(entries.find((one) => one.name === name)?.path ?? '')?.live ?? {})
    // An entry that was never rotated or tested raises no alert (docs/guides/rotation.md).
    await must('rotate --check -e prod')
  }

  /** Runs a command line in this process. A cut simulates a kill, so the files are left as they were at that moment. */
  async run({ at, line, input = '', as, env }: Command, interference: Interference = {}): Promise<Ran> {
    const token = async (vault: Vault): Promise<string> =>
      as === 'admin' ? vault.token : vault.tokenWith(as ?? [`plenum-${this.hub}-operator`])
    let output = ''
    let stdout = ''
    const screen = (isStdout: boolean): Writable =>
      new Writable({
        write(chunk: Buffer, _, done) {
          output += chunk.toString()
          if (isStdout) stdout += chunk.toString()
          done()
        },
      })
    const io = {
      env: {
        PATH: process.env['PATH'],
        HOME: at.folder,
        XDG_CONFIG_HOME: join(at.folder, '.config'),
        PLENUM_VAULT: PROGRAMS.vault,
        VAULT_MAX_RETRIES: '0',
        ...(env ?? { DEV_TOKEN: await token(this.vaults.dev), PROD_TOKEN: await token(this.vaults.prod) }),
      },
      stdin: Readable.from([Buffer.from(input)], { objectMode: false }),
      stdout: screen(true),
      stderr: screen(false),
    }
    const argv = line.split(' ').map((word) => word.replace(/^~/, this.folder).replace(/^\.(?=\/)/, at.folder))
    argv.splice(argv.includes('--') ? argv.indexOf('--') : argv.length, 0, '--hub', at.folder)
    let status = 0
    let restoreFiles: (() => void)[] = []
    const carry = () =>
      this.#network.carry(
        {
          ...interference,
          onCut: () => void (restoreFiles = [at.folder, join(this.folder, 'backups')].map(saveFiles)),
          // Advance the clock faster after a cut, so that a polling command reaches its deadline.
          onRequest: (isCutOff) => this.pass(isCutOff ? 10_000 : 10),
        },
        async () => void (status = await unlessStuck(line, run(argv, io), () => output)),
      )
    const command = async (): Promise<Traffic> => {
      const seen = await carry()
      for (const restore of restoreFiles) restore()
      return seen
    }
    // The checkouts also stand for the machines of the roles' clients.
    const issues = /^(?:up|cluster harden) -e prod /.test(line)
    const traffic = await (issues ? withEveryLogin(at.folder, 'prod', command) : command())
    return { ...traffic, status, output, stdout }
  }

  /**
   * Holds `first` before one of its writes, and runs `second` until it exits or waits for its turn. Only one of them
   * makes progress at a time, so the result is repeatable. If `first` makes fewer writes, `second` runs afterwards.
   */
  async runAtOnce(first: Command, second: Command, write: number): Promise<[Ran, Ran]> {
    let other: Promise<Ran> | undefined
    const held: Promise<Ran> = this.run(first, {
      beforeWrite: (number) =>
        new Promise((resolve) => {
          if (number !== write) return resolve()
          const onWait = async (): Promise<void> => {
            resolve()
            await held
          }
          other = this.run(second, { onWait }).finally(resolve)
        }),
    })
    return [await held, await (other ?? this.run(second))]
  }

  contents(environment: Environment): Promise<Contents> {
    return this.vaults[environment].contents(this.hub, environment === 'staging' ? 'staging/' : '')
  }

  /** Advances the simulated clock, which the commands and the embedded servers share. */
  pass(milliseconds: number): void {
    if (!this.isReal) vi.setSystemTime(Date.now() + milliseconds)
  }

  /** Returns a role's credential from Alice's machine or, if she has none, from the machine that issued it. */
  credential(role: string): Credential | undefined {
    for (const checkout of [this.alice, this.bob, this.chief]) {
      const read = (file: string): string => checkout.read(`.plenum/credentials/prod/${role}/${file}`).trim()
      if (read('secret_id') !== '') return { role_id: read('role_id'), secret_id: read('secret_id') }
    }
    return undefined
  }

  async close(): Promise<void> {
    this.#network.close()
    for (const vault of new Set(Object.values(this.vaults))) await vault.close?.()
    vi.useRealTimers()
    rmSync(this.folder, { recursive: true, force: true })
  }

  /** Writes the connection `crm`, which plenum.yaml does not declare, as a save of its row in Airflow does. */
  async #saveInAirflow(password: string): Promise<void> {
    const path = 'airflow/connections/crm'
    const marks = {
      ...marksOf({ hub: this.hub, project: 'analytics', owner: undefined, source: 'sync' }),
      ...ROW_MARKS,
    }
    await this.vaults.prod.request('POST', `${this.hub}/data/${path}`, {
      data: { conn_type: 'http', host: 'crm.test', password },
    })
    await this.vaults.prod.request('POST', `${this.hub}/metadata/${path}`, { custom_metadata: marks })
  }
}

/** Names a command that hangs, which the test's own timeout cannot do. */
function unlessStuck(line: string, running: Promise<number>, output: () => string): Promise<number> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`plenum ${line} hangs after:\n${output()}`)), 200_000)
    running.finally(() => clearTimeout(timer)).then(resolve, reject)
  })
}

export const IMPORT = 'import env-file ./legacy.env --project analytics --yes'

export function legacyFile(password: string): string {
  return `AIRFLOW_CONN_REPORTS=http://reports:${password}@reports.test\n`
}
