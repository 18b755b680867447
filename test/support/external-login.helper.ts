/** A hub whose Airflow logs in with a `userpass` user and a policy that the company manages. */
import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newPlace, type Place, plenum } from './hub-place.helper.ts'
import type { Target } from './target.helper.ts'

export const LOGIN_PASSWORD = 'planted-login-password'

let hubs = 0

interface Declaration {
  /** More keys of the environment's `vault`. */
  readonly vault?: string
  readonly airflow?: string
  readonly location?: string
}

export class ExternalLoginHub {
  readonly place: Place = newPlace()
  readonly target: Target
  readonly name: string

  constructor(target: Target) {
    this.target = target
    this.name = target.unique(`shop${++hubs}`)
  }

  get policy(): string {
    return `plenum-${this.name}-airflow`
  }

  declare({
    vault = 'airflow_auth: external',
    airflow = 'version: "3.4", provider: "4.8", backend: wheel',
    location,
  }: Declaration = {}): this {
    const { name } = this
    const text = `version: 1
hub: ${name}
airflow: { ${airflow} }
vault: { mount: ${name} }
environments:
  prod:
    vault: { address: "${this.target.address}", ${vault} }
${location === undefined ? '' : `    airflow_location: { ${location} }\n`}projects:
  sales:
    connections: { db: { conn_type: postgres, host: db, password: { generate: {} } } }
    variables: { region: eu }
`
    writeFileSync(join(this.place.hub, 'plenum.yaml'), text)
    return this
  }

  async run(command: string) {
    const args = [...command.split(' '), '-e', 'prod', '--trust']
    const ran = await plenum(this.place, args, { env: { VAULT_TOKEN: this.target.token } })
    const said = ran.stdout + ran.stderr
    assert.ok(!said.includes(LOGIN_PASSWORD), "the output has the login's password")
    return { ...ran, said }
  }

  async ok(command: string): Promise<void> {
    const { status, said } = await this.run(command)
    assert.equal(status, 0, said)
  }

  async json(command: string) {
    const { status, stdout } = await this.run(`${command} --json`)
    return { status, ...JSON.parse(stdout) }
  }

  /** Creates the company's login, whose own policy reads the whole mount. */
  async createLogin(): Promise<void> {
    const { name, target } = this
    await target.request('POST', `sys/auth/${name}`, { body: { type: 'userpass' } })
    const policy = `path "${name}/data/*" { capabilities = ["read"] }`
    await target.request('PUT', `sys/policies/acl/${name}`, { body: { policy } })
    await this.changeLogin({ password: LOGIN_PASSWORD, token_policies: [name] })
  }

  async changeLogin(body: object): Promise<void> {
    const { status } = await this.target.request('POST', `auth/${this.name}/users/airflow`, { body })
    assert.ok(status < 300, `Vault answered ${status}`)
  }

  /** Writes the airflow.cfg that the company has, with the changes that `plenum airflow config` lists. */
  async configureAirflow(password = LOGIN_PASSWORD): Promise<string> {
    const { settings, kwargs } = await this.json('airflow config')
    const login = { url: this.target.address, auth_type: 'userpass', auth_mount_point: this.name, username: 'airflow' }
    const home = join(this.place.hub, 'airflow')
    mkdirSync(home, { recursive: true })
    writeFileSync(
      join(home, 'airflow.cfg'),
      `[secrets]\nbackend = ${settings[0].value}\nbackend_kwargs = ${JSON.stringify({ ...login, password, ...kwargs })}\n`,
    )
    return home
  }
}
