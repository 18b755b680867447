/** A hub with `confined: true` on a real Vault, with its operator and Vault's administrator. */
import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { stringify } from 'yaml'
import { newPlace, type Place, plenum } from '../support/hub-place.helper.ts'
import type { Ran } from '../support/plenum.helper.ts'
import { GO_SETTINGS, PROGRAMS } from '../support/real-server.helper.ts'
import { field, type Target } from '../support/target.helper.ts'

export class ConfinedHub {
  readonly place: Place = newPlace()
  /** The operator's token. Set by `signIn`. */
  token: string | undefined
  readonly vault: Target
  readonly name: string

  constructor(vault: Target, name: string) {
    this.vault = vault
    this.name = name
  }

  /** Declares the hub. `more` contains extra keys for the environment's `vault`. */
  declare(projects: object, { teams = 'together', more = {} }: { teams?: string; more?: object } = {}): this {
    const { name } = this
    const hub = {
      version: 1,
      hub: name,
      teams,
      airflow: { version: '3.3', provider: '4.8' },
      vault: { mount: 'hubs', connections: `${name}/c`, variables: `${name}/v`, projects: `${name}/p` },
      environments: { dev: { vault: { address: this.vault.address, confined: true, ...more } } },
      projects,
    }
    writeFileSync(join(this.place.hub, 'plenum.yaml'), stringify(hub))
    return this
  }

  run(line: string, { input, env = {} }: { input?: string; env?: Record<string, string> } = {}): Promise<Ran> {
    const token = this.token === undefined ? {} : { VAULT_TOKEN: this.token }
    return plenum(this.place, line.split(' '), { env: { ...token, ...env }, ...(input === undefined ? {} : { input }) })
  }

  /** Runs a command that must succeed, and returns its stdout. */
  async ok(...args: Parameters<ConfinedHub['run']>): Promise<string> {
    const { status, stdout, stderr } = await this.run(...args)
    if (status !== 0) throw new Error(`plenum ${args[0]} exited with ${status}:\n${stdout}${stderr}`)
    return stdout
  }

  /** Runs a program as the administrator. */
  administer(program: string, args: readonly string[], input = ''): Ran {
    const env = {
      ...GO_SETTINGS,
      PATH: `${dirname(PROGRAMS.vault)}:${process.env['PATH']}`,
      HOME: this.place.home,
      VAULT_ADDR: this.vault.address,
      VAULT_TOKEN: this.vault.token,
      CHECKPOINT_DISABLE: '1',
    }
    return spawnSync(program, args, { cwd: this.place.home, env, input, encoding: 'utf8' })
  }

  /** Pipes a script into the administrator's shell. */
  execute(script: string): void {
    const { status, stderr } = this.administer('sh', [], script)
    if (status !== 0) throw new Error(`the script exited with ${status}:\n${stderr}`)
  }

  /** Logs in as a role, with a secret ID issued using `token` (default: the administrator's token). */
  async loginAs(role: string, token?: string): Promise<string> {
    const path = `auth/approle/role/plenum-${this.name}-${role}`
    const how = token === undefined ? {} : { token }
    const body = {
      role_id: field(await this.vault.request('GET', `${path}/role-id`, how), 'data', 'role_id'),
      secret_id: field(await this.vault.request('POST', `${path}/secret-id`, how), 'data', 'secret_id'),
    }
    return String(field(await this.vault.request('POST', 'auth/approle/login', { body }), 'auth', 'client_token'))
  }

  async signIn(): Promise<void> {
    this.token = await this.loginAs('operator')
  }
}

/** Text that a shell or Terraform would evaluate. */
export const HOSTILE: string = `it's "x", $(touch run) \`touch run\` \${a} $\${b} %{if} %%{c} \\n\nEOF\nEOT\n\b##[x] ü`

/** Enables a JWT auth method and returns the matching `airflow_auth` setting. */
export async function hostileLogin(vault: Target, publicKey: string): Promise<object> {
  await vault.request('POST', 'sys/auth/jwt', { body: { type: 'jwt' } })
  await vault.request('POST', 'auth/jwt/config', { body: { jwt_validation_pubkeys: [publicKey] } })
  return { jwt: { audience: 'vault', claims: { team: HOSTILE, '${key}': 'a' }, token_file: '/nowhere/token' } }
}
