/** A hub on a local Vault, with an Airflow that reads from it, which a row of the table can break. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { withVault } from '../../src/core/runtime/with-vault.ts'
import { openHub, silent } from '../../src/api/index.ts'
import { readSecret, sensitive, type VaultClient, writeSecret } from '../../src/vault/index.ts'
import { freePort } from '../ports.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PASSWORD } from './judge.helper.ts'

export const STOCK = 'airflow/connections/stock'
export const ROLE = 'plenum-pier-airflow'
export const ROLE_FOLDER = '.plenum/credentials/dev/airflow'
export const BACKEND = 'airflow.providers.hashicorp.secrets.vault.VaultBackend'
export const AIRFLOW = { version: '3.4', provider: '4.8', backend: 'provider' }

export class Site {
  readonly home = mkdtempSync(join(tmpdir(), 'plenum-health-'))
  readonly cwd = join(this.home, `pier${this.home.slice(-6).toLowerCase()}`)
  readonly env: Record<string, string> = { HOME: this.home, PATH: process.env['PATH'] }

  constructor() {
    mkdirSync(this.cwd)
  }

  /** `environment` has more keys for the environment `dev`. The site is removed when the test ends. */
  async start(environment: object, airflow: object = AIRFLOW): Promise<void> {
    onTestFinished(async () => {
      await runPlenum(['down'], this)
      rmSync(this.home, { recursive: true })
    })
    const declare = (connections: object) =>
      this.write('plenum.yaml', {
        version: 1,
        hub: 'pier',
        airflow,
        environments: { dev: { vault: 'embedded', ...environment } },
        projects: { cranes: { connections, variables: { shift: 'night' } } },
      })
    declare({})
    await this.plenum('up', '--detach', '--yes', '--port', String(await freePort()))
    await this.store({})
    declare({ stock: { external: true } })
    await this.plenum('apply', '--yes')
    await this.plenum('monitor', 'setup')
  }

  async plenum(...args: string[]): Promise<void> {
    const { status, stdout, stderr } = await runPlenum(args, this)
    if (status !== 0) throw new Error(stdout + stderr)
  }

  read(file: string): Record<string, unknown> {
    return JSON.parse(readFileSync(join(this.cwd, file), 'utf8'))
  }

  write(file: string, content: string | object): void {
    writeFileSync(join(this.cwd, file), typeof content === 'string' ? content : JSON.stringify(content))
  }

  inVault(work: (client: VaultClient) => Promise<unknown>): Promise<unknown> {
    const hub = openHub({ hub: this.cwd, environment: 'dev', processEnv: this.env }, silent, 'unchecked')
    return withVault({ hub, observer: silent, work: (_, client) => work(client) })
  }

  /** Writes the connection as another system would. */
  store(fields: object, path = STOCK): Promise<unknown> {
    const data = sensitive({ conn_type: 'postgres', host: 'db', login: 'clerk', password: PASSWORD, ...fields })
    return this.inVault(async (client) => {
      const read = await readSecret(client, 'secret', path)
      await writeSecret(client, 'secret', path, data, read.kind === 'absent' ? 0 : read.version)
    })
  }
}
