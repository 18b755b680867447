/**
 * A hub with a CI pipeline and two teams. Team cranes has one secret of each kind, and the test controls what team
 * barges does.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { listAllSecrets, readPolicy } from '../../src/vault/index.ts'
import { type Ran, runPlenum } from './plenum.helper.ts'
import { field } from './target.helper.ts'
import { LATER, type Merge, UNDECLARED, type Write } from './team-writes.helper.ts'
import { TeamsHub } from './teams.helper.ts'
import { withEveryLogin } from './every-login.helper.ts'

const PROJECTS = '{ barges: { file: barges.yaml }, cranes: { file: cranes.yaml } }'
const secret = (name: string): string => `canary-${name}-of-cranes`
const SECRETS = ['variable', 'file', 'dotenv', 'company', 'runner', 'before-sharing', 'outside', ...UNDECLARED].map(
  secret,
)
const PLANTED = 'planted-by-barges'
const AT = 'airflow/connections'
const http = (password: unknown): object => ({ conn_type: 'http', password })

export class TwoTeams {
  readonly #hub: TeamsHub
  readonly #cranes: Record<string, object> = {
    hoist: http({ env: 'HOIST_PASSWORD' }),
    signer: http({ file: 'keys/cranes.pem' }),
    mail: http({ env: 'MAIL_PASSWORD' }),
    company: http({ vault: { path: 'company/cranes', field: 'password' } }),
    outside: { external: true },
    prices: { external: true, share_with: ['barges'] },
    logs: { external: true, shared: true },
  }
  readonly #tokens = new Map<string, string>()
  #login: Record<string, string> = {}
  /** The ids that team barges has declared in a merged change. */
  readonly #declared = new Set<string>()

  private constructor(provider: string) {
    this.#hub = new TeamsHub().declare({
      projects: PROJECTS,
      airflow: { version: '2.11', provider, backend: 'provider' },
    })
  }

  static async start(provider: string): Promise<TwoTeams> {
    const teams = new TwoTeams(provider)
    await teams.#setUp()
    return teams
  }

  async #setUp(): Promise<void> {
    const hub = this.#hub
    const { name, target, folder } = hub
    mkdirSync(join(folder, 'keys'))
    this.#save('keys/cranes.pem', secret('file'))
    this.#save('.env', `MAIL_PASSWORD=${secret('dotenv')}\n`)
    symlinkSync('keys/cranes.pem', join(folder, 'link.pem'))
    this.#saveFiles({ variables: { day: 'monday' } })
    await target.request('POST', `sys/mounts/${name}`, { body: { type: 'kv', options: { version: '2' } } })
    // The client waits until a new mount is ready.
    await listAllSecrets(target.client, name, '', { concurrency: 1 })
    await target.request('POST', `${name}/data/company/cranes`, { body: { data: { password: secret('company') } } })
    for (const id of ['prices', 'logs'])
      for (const password of [secret('before-sharing'), 'shared'])
        await hub.write(`connections/cranes/${id}`, http(password))
    for (const id of ['outside', ...UNDECLARED])
      for (const end of ['1', '2']) await hub.write(`connections/cranes/${id}`, http(secret(id) + end))
    const custom_metadata = {
      'managed-by': 'plenum',
      hub: name,
      project: 'cranes',
      source: 'ui',
      'plenum-version': '2',
    }
    await target.request('POST', `${name}/metadata/${AT}/cranes/added`, { body: { custom_metadata } })
    await target.request('DELETE', `${name}/data/${AT}/cranes/retired`)

    const up = await withEveryLogin(folder, 'dev', () => this.#run(['up', '--yes'], { VAULT_TOKEN: target.token }))
    assert.equal(up.status, 0, up.stdout + up.stderr)
    for (const role of ['ci-barges', 'team-barges', 'project-barges']) this.#tokens.set(role, await hub.tokenOf(role))
    const person = await target.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${name}-edit-barges`] },
    })
    this.#tokens.set('person', String(field(person, 'auth', 'client_token')))
    const [roleId = '', secretId = ''] = ['role_id', 'secret_id'].map((file) =>
      readFileSync(hub.file('ci', file), 'utf8'),
    )
    this.#login = { PLENUM_ROLE_ID: roleId, PLENUM_SECRET_ID: secretId, CI_COMMIT_BRANCH: 'main' }
    rmSync(join(folder, '.plenum'), { recursive: true })
    const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m start'
    execFileSync('sh', ['-ec', `git init -q -b main; ${commit}; git remote add origin .`], { cwd: folder })
  }

  /** Attempts a write with the CI token of team barges. Returns whether Vault accepted the write. */
  async writeAsBarges(write: Write): Promise<boolean> {
    const { name, target } = this.#hub
    const send = async (path: string, body: object): Promise<boolean> =>
      (await target.request('POST', `${name}/${path}`, { token: this.#tokens.get('ci-barges') ?? '', body })).status <
      300
    // As docs/guides/team-isolation.md describes, the owner of a shared id may write that id's path in the other team's folder.
    if (write.kind !== 'catalog' && write.path.includes('/cranes/') && this.#declared.has(idOf(write.path)))
      if (!UNDECLARED.some((id) => id === idOf(write.path))) return false
    if (write.kind === 'delete') return send(`delete/${write.path}`, { versions: [1, 2, 3, 4, 5, 6, 7, 8, 9] })
    if (write.kind === 'catalog') {
      const entries = write.entries.map(({ id, path, password }) => {
        const [[kind, to] = []] = Object.entries(password)
        const reference = { kind, ...(typeof to === 'object' ? to : { [kind === 'env' ? 'name' : 'path']: to }) }
        return { kind: 'connection', id, path, copies: [path], external: false, fields: { password: reference } }
      })
      const json = JSON.stringify({ format: 1, project: 'barges', vaultName: 'barges', parts: 1, entries })
      return send(`data/plenum/${name}/catalog/${write.name}`, { data: { json } })
    }
    const custom_metadata = write.marks === undefined ? {} : { 'managed-by': 'plenum', hub: name, ...write.marks }
    return (
      (await send(`data/${write.path}`, { data: http(PLANTED) })) && send(`metadata/${write.path}`, { custom_metadata })
    )
  }

  runPipeline({ file, declaresLater }: Merge): Promise<Ran> {
    // If barges declares an id and later drops it, the id is transferred. That is intended.
    for (const id of Object.keys(file.connections)) this.#declared.add(id)
    if (declaresLater && !this.#declared.has(LATER)) this.#cranes[LATER] = http({ generate: {} })
    this.#saveFiles(file)
    return this.#run(['ci', 'apply', '--approle'], this.#login)
  }

  async secretsOfCranes(): Promise<string[]> {
    const paths = ['projects/cranes/service', ...(LATER in this.#cranes ? [`${AT}/cranes/${LATER}`] : [])]
    const generated = await Promise.all(paths.map((path) => this.#get(`data/${path}`)))
    const passwords = generated
      .filter(({ status }) => status === 200)
      .map((one) => String(field(one, 'data', 'data', 'password')))
    assert(!passwords.includes(PLANTED), 'cranes uses a password that barges has planted')
    return [...SECRETS, ...passwords, this.#login['PLENUM_SECRET_ID'] ?? '']
  }

  /** Returns every version of every path in the mount that a role or member of team barges can read. */
  async allThatBargesReads(): Promise<string> {
    const { target, name } = this.#hub
    const paths = await listAllSecrets(target.client, name, '', { concurrency: 4 })
    const texts: string[] = []
    for (const token of this.#tokens.values()) {
      const body = { paths: paths.map((path) => `${name}/data/${path}`) }
      const capabilities = await target.request('POST', 'sys/capabilities', { body: { ...body, token } })
      for (const path of paths) {
        if (!(field(capabilities, 'data', `${name}/data/${path}`) as string[]).includes('read')) continue
        for (const version of Object.keys(field(await this.#get(`metadata/${path}`), 'data', 'versions') ?? {}))
          texts.push((await target.request('GET', `${name}/data/${path}?version=${version}`, { token })).text)
      }
    }
    assert(texts.some((text) => text.includes('"password":"shared"')))
    return texts.join('\n')
  }

  /**
   * Returns the metadata of each entry of team cranes and the policies of its readers. The metadata shows any new or
   * deleted version and any mark.
   */
  async stateOfCranes(): Promise<Record<string, unknown>> {
    const { target, name } = this.#hub
    const paths = [...Object.keys(this.#cranes), ...UNDECLARED].map((id) => `${AT}/cranes/${id}`)
    const state: Record<string, unknown> = {}
    for (const path of [...paths, 'projects/cranes/service', 'company/cranes']) {
      const answer = await this.#get(`metadata/${path}`)
      if (answer.status === 200) state[path] = JSON.stringify(field(answer, 'data'))
    }
    for (const role of ['team', 'project'])
      state[role] = await readPolicy(target.client, `plenum-${name}-${role}-cranes`)
    return state
  }

  #get(path: string) {
    return this.#hub.target.request('GET', `${this.#hub.name}/${path}`)
  }

  #run(args: readonly string[], login: Record<string, string>): Promise<Ran> {
    const { folder } = this.#hub
    const values = { HOIST_PASSWORD: secret('variable'), MAIL_PASSWORD: secret('dotenv'), BARGES_PASSWORD: 'of barges' }
    // GitHub ignores case in the names of secrets.
    const runner = { hoist_password: secret('variable'), GITHUB_TOKEN: secret('runner') }
    const env = { ...values, ...runner, ...login, XDG_CONFIG_HOME: join(folder, 'config') }
    return runPlenum([...args, '-e', 'dev'], { cwd: folder, env })
  }

  #saveFiles(barges: object): void {
    const plain = { aliasDuplicateObjects: false }
    this.#save('barges.yaml', stringify(barges, plain))
    const secrets = { service: { password: { generate: {} } } }
    this.#save('cranes.yaml', stringify({ connections: this.#cranes, secrets }, plain))
  }

  #save(file: string, text: string): void {
    writeFileSync(join(this.#hub.folder, file), text, { mode: 0o600 })
  }
}

function idOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
