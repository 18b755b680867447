/**
 * A hub on a Vault that is shared with other teams. The administrator runs the script that `plenum admin` prints, and
 * none of the hub's tokens can change a policy.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { withoutRecordRules, withoutRevision } from '../support/earlier-vault.helper.ts'
import { listPolicies, readPolicy, readRole, writePolicy } from '../../src/vault/index.ts'
import { usePlaces } from '../support/hub-place.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { ConfinedHub, HOSTILE, hostileLogin } from './confined.helper.ts'
import { makeIssuer } from './platform.helper.ts'

usePlaces()
vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 })

let vault: Target
let hub: ConfinedHub

const TRADING = {
  connections: { broker: { conn_type: 'http', host: 'broker.example.com', password: { generate: {} } } },
  variables: { signing: { generate: {}, rotate: { every: '30d', by: 'generate' } } },
  secrets: { api: { key: { generate: {} } } },
}
const RISK = { variables: { limit: '5' } }

const statusOf = async (token: string | undefined, call: string): Promise<number> => {
  const [method = '', path = ''] = call.split(' ')
  return (await vault.request(method, path, { token: token ?? '', ...(method === 'POST' ? { body: {} } : {}) })).status
}
const stored = async (path: string) => field(await vault.request('GET', `hubs/data/${path}`), 'data', 'data')
const tuning = async () => field(await vault.request('GET', 'sys/auth/approle/tune'), 'data')
const policiesOf = async (part: string) => (await listPolicies(vault.client)).filter((name) => name.includes(part))

beforeAll(async () => {
  vault = await openTarget()
  hub = new ConfinedHub(vault, 'quay').declare({ trading: TRADING })
  hub.execute(await hub.ok('admin --offline --with-rotate --with-backup --with-monitor'))
  await hub.signIn()
  await hub.ok('up --yes')
  await hub.ok('credentials renew ci')
})
afterAll(async () => {
  await vault.close()
})

describe('the first setup', () => {
  it("enables AppRole without lockout, and with a maximum TTL long enough for CI's secret IDs", async () => {
    expect(await tuning()).toMatchObject({ max_lease_ttl: 90 * 86_400, user_lockout_disable: true })
  })

  it('refuses to run a second time, because it would ignore later changes', async () => {
    const again = hub.administer('sh', [], await hub.ok('admin --offline'))
    expect(again).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('already set up') })
  })

  it('leaves existing mounts alone, and preserves user-supplied text exactly', async () => {
    const airflow_auth = await hostileLogin(vault, makeIssuer().publicKey)
    const body = { max_lease_ttl: '2400h', user_lockout_config: { lockout_disable: false } }
    await vault.request('POST', 'sys/auth/approle/tune', { body })
    const before = await tuning()
    const other = new ConfinedHub(vault, 'quay-b').declare({ risk: RISK }, { more: { airflow_auth } })
    other.execute(await other.ok('admin --offline'))
    await other.signIn()
    await other.ok('apply --yes')
    expect(await tuning()).toEqual(before)
    expect(await readRole(vault.client, 'jwt', 'plenum-quay-b-airflow')).toMatchObject({
      bound_claims: { team: [HOSTILE] },
    })
    expect(existsSync(join(other.place.home, 'run'))).toBe(false)
  })

  it('does not replace a policy that someone else created', async () => {
    await writePolicy(vault.client, 'plenum-taken-ci', 'path "x" { capabilities = ["read"] }')
    const other = new ConfinedHub(vault, 'taken').declare({ risk: RISK })
    expect(other.administer('sh', [], await other.ok('admin --offline')).status).toBe(1)
    expect(await policiesOf('-taken-')).toEqual(['plenum-taken-ci'])
  })

  it('stops if its folders contain entries from someone else, until the administrator confirms', async () => {
    await vault.request('POST', 'hubs/data/late/v/theirs', { body: { data: { value: 'x' } } })
    const other = new ConfinedHub(vault, 'late').declare({ tide: RISK })
    const setup = await other.run('admin --offline')
    expect(setup.stderr).not.toContain('default folders')
    expect(other.administer('sh', [], setup.stdout)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('hubs/late/v/ already contains entries'),
    })
    expect(await policiesOf('-late-')).toEqual([])

    // This run also checks that the script survives a rate limit.
    const quota = 'sys/quotas/rate-limit/slow'
    const body = { path: 'auth/approle/role/plenum-late-*', rate: 3, interval: '3s' }
    expect((await vault.request('POST', quota, { body })).status).toBe(204)
    other.execute(`PLENUM_USE_EXISTING_ENTRIES=1\n${setup.stdout}`)
    await vault.request('DELETE', quota)

    const file = join(other.place.hub, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('  projects: late/p\n', ''))
    expect(await other.run('admin terraform --offline')).toMatchObject({
      stdout: expect.stringMatching(/^# .*no other team.*hubs\/projects\//m),
      stderr: expect.stringContaining('default folders'),
    })
  })

  it("stops at an empty folder inside another hub's", async () => {
    const first = new ConfinedHub(vault, 'outer').declare({ tide: RISK })
    first.execute(await first.ok('admin --offline'))
    const second = new ConfinedHub(vault, 'inner').declare({ tide: RISK })
    const file = join(second.place.hub, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace('inner/v', 'outer/v/inner'))
    expect(second.administer('sh', [], await second.ok('admin --offline'))).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('plenum-outer-operator'),
    })
    expect(await policiesOf('-inner-')).toEqual([])
  })

  it('is not needed for an unconfined hub, whose plan shows what the operator can do', async () => {
    const open = new ConfinedHub(vault, 'open').declare({ risk: RISK }, { more: { confined: false } })
    open.token = vault.token
    expect(await open.ok('plan')).toMatch(/plenum-open-operator\s+anyone .* administer the WHOLE Vault/)
    expect(await open.run('admin')).toMatchObject({ status: 2, stdout: '' })
  })
})

describe('a confined token', () => {
  const FORBIDDEN = [
    ...['operator', 'OPERATOR', 'ci', 'airflow', 'project-trading', 'edit', 'rotate', 'new'].flatMap((name) =>
      [
        `sys/policies/acl/plenum-quay-${name}`,
        `sys/policy/plenum-quay-${name}`,
        `auth/approle/role/plenum-quay-${name}`,
      ].flatMap((path) => [`POST ${path}`, `DELETE ${path}`]),
    ),
    ...['policies', 'role-id', 'custom-secret-id', 'bind-secret-id'].map(
      (part) => `POST auth/approle/role/plenum-quay-ci/${part}`,
    ),
    ...['sys/mounts/hubs', 'sys/mounts/hubs/tune', 'sys/auth/approle/tune', 'sys/auth/plenum-quay', 'sys/remount'].map(
      (path) => `POST ${path}`,
    ),
    ...['auth/plenum-quay/users/ada', 'identity/group', 'identity/entity', 'identity/entity-alias', 'hubs/config'].map(
      (path) => `POST ${path}`,
    ),
    ...['create', 'create-orphan', 'roles/x', 'lookup-accessor', 'revoke-accessor'].map(
      (path) => `POST auth/token/${path}`,
    ),
    ...['auth/token/accessors', 'sys/policies/acl', 'auth/approle/role', 'identity/group/name', 'hubs/metadata'].map(
      (path) => `LIST ${path}`,
    ),
    ...['sys/mounts', 'sys/auth', 'sys/audit', 'sys/storage/raft/snapshot', 'secret/data/theirs'].map(
      (path) => `GET ${path}`,
    ),
    // The backup role can read other teams' data.
    'POST auth/approle/role/plenum-quay-backup/secret-id',
    // Paths of the hub quay-b, whose names have the same prefix as this hub's names.
    'GET sys/policies/acl/plenum-quay-b-operator',
    'GET auth/approle/role/plenum-quay-b-operator/role-id',
    'POST auth/approle/role/plenum-quay-b-operator/secret-id',
    'GET hubs/data/quay-b/v/limit',
    'LIST hubs/metadata/plenum/quay-b',
  ]

  it.each(['operator', 'ci', 'airflow', 'project-trading', 'rotate'])(
    "for %s, which the operator can issue, cannot change policies or read other teams' data",
    async (role) => {
      const token = await hub.loginAs(role, hub.token)
      expect(await statusOf(token, 'GET auth/token/lookup-self')).toBe(200)
      const statuses = await Promise.all(FORBIDDEN.map((call) => statusOf(token, call)))
      expect(FORBIDDEN.filter((_, index) => statuses[index] !== 403)).toEqual([])
    },
  )

  it('runs the everyday commands', async () => {
    expect(await hub.ok('plan --exit-code')).toContain('no changes')
    await hub.ok('set broker password --yes', { input: 'typed-password' })
    expect((await hub.ok('show broker --reveal password')).trimEnd()).toBe('typed-password')
    writeFileSync(join(hub.place.hub, 'old.env'), 'AIRFLOW_VAR_REGION=north\n')
    await hub.ok('import env-file old.env --project trading --yes')
    const before = await stored('quay/v/signing')
    for (const line of [
      'rename region area --yes',
      'history area',
      'list',
      'remove area --yes',
      'rotate signing --yes',
      'rotate --due --schedule systemd',
      'credentials renew airflow',
      'credentials retire airflow --yes',
      'credentials',
      'people',
      'apply --yes',
      'verify',
    ])
      await hub.ok(line)
    expect(await stored('quay/v/signing')).not.toEqual(before)
  })

  it('reports that it cannot see lockouts', async () => {
    expect((await hub.run('credentials')).stderr).toContain('not allowed to list lockouts')
    expect((await hub.run('credentials', { env: { VAULT_TOKEN: vault.token } })).stderr).not.toContain('lockouts')
  })

  it("leaves the backup role's credentials to the administrator", async () => {
    expect(await hub.run('backup setup')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('[administrator-needed]'),
    })
    await hub.ok('backup setup', { env: { VAULT_TOKEN: vault.token } })
    await hub.ok('credentials')
    await hub.ok('credentials renew')
  })

  it('can apply from a pipeline', async () => {
    const git = (...args: string[]) =>
      execFileSync('git', ['-c', 'user.name=t', '-c', 'user.email=t@example.com', ...args], { cwd: hub.place.hub })
    hub.declare({ trading: { ...TRADING, variables: { ...TRADING.variables, merged: 'yes' } } })
    git('init', '-qb', 'main')
    git('commit', '-q', '--allow-empty', '-m', 'first')
    git('remote', 'add', 'origin', '.')
    const role = 'auth/approle/role/plenum-quay-ci'
    const env = {
      VAULT_TOKEN: '',
      CI_COMMIT_BRANCH: 'main',
      PLENUM_ROLE_ID: String(field(await vault.request('GET', `${role}/role-id`), 'data', 'role_id')),
      PLENUM_SECRET_ID: String(field(await vault.request('POST', `${role}/secret-id`), 'data', 'secret_id')),
    }
    await hub.ok('ci apply --approle', { env })
    expect(await stored('quay/v/merged')).toEqual({ value: 'yes' })
  })
})

describe('a change to policies or roles', () => {
  async function expectBlocked(what: RegExp, token = hub.token ?? ''): Promise<void> {
    const env = { VAULT_TOKEN: token }
    const planned = await hub.run('plan --exit-code', { env })
    expect(planned).toMatchObject({ status: 3, stdout: expect.stringMatching(what) })
    expect(planned.stdout).toContain('run `plenum admin` to print the commands')
    expect(await hub.run('apply --yes', { env })).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('[administrator-needed]'),
    })
  }

  it('waits for the administrator when a project is added or removed', async () => {
    hub.declare({ trading: TRADING, risk: RISK })
    await expectBlocked(/role +plenum-quay-project-risk +is missing/)
    await expectBlocked(/role +plenum-quay-project-risk +is missing/, vault.token)
    expect(await hub.run('up --yes')).toMatchObject({ status: 1, stderr: expect.stringContaining('`plenum admin`') })
    expect(await hub.run('status')).toMatchObject({ status: 1, stdout: expect.stringContaining('`plenum admin`') })
    hub.execute(await hub.ok('admin --with-people'))
    await hub.ok('up --yes')
    expect(await hub.ok('status')).toContain('quay (dev): no problems')

    hub.declare({ trading: TRADING })
    await expectBlocked(/policy +plenum-quay-edit-risk +is no longer declared/)
    await expectBlocked(/role +plenum-quay-project-risk +is no longer declared/, await hub.loginAs('ci'))
    hub.execute(await hub.ok('admin'))
    expect((await policiesOf('risk')).filter((name) => !name.includes('quay-b'))).toEqual([])
    expect(await readRole(vault.client, 'approle', 'plenum-quay-project-risk')).toBeUndefined()
    expect(await hub.ok('admin')).toBe('')
    await hub.ok('plan --exit-code')
  })

  it('is upgraded only after the administrator has updated its policies', async () => {
    for (const name of (await policiesOf('plenum-quay-')).filter((one) => !one.includes('quay-b-')))
      await writePolicy(vault.client, name, withoutRecordRules((await readPolicy(vault.client, name)) ?? ''))
    await withoutRevision(vault, 'quay', 'hubs')
    expect(await hub.run('upgrade --yes')).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('[administrator-needed]'),
    })
    hub.execute(await hub.ok('admin'))
    expect(await hub.ok('upgrade --yes')).toContain('update the catalogs')
    expect(await hub.ok('upgrade --yes')).toBe('')
    await hub.ok('plan --exit-code')
  })

  it("is refused if it would remove Airflow's role before Airflow has new settings", async () => {
    const ran = await hub.declare({ trading: TRADING }, { teams: 'apart' }).run('admin')
    hub.declare({ trading: TRADING })
    expect(ran).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('[teams-interruption]') })
  })

  it('is detected when a role or an optional policy was changed by hand', async () => {
    await vault.request('POST', 'auth/approle/role/plenum-quay-ci', { body: { token_ttl: 60 } })
    const rules = await readPolicy(vault.client, 'plenum-quay-rotate')
    await writePolicy(vault.client, 'plenum-quay-rotate', `${rules}\npath "x" { capabilities = ["read"] }`)
    await expectBlocked(/plenum-quay-ci +differs[^]*plenum-quay-rotate +differs/)
    hub.execute(await hub.ok('admin'))
    expect(await hub.ok('plan --exit-code')).toContain('no changes')
  })
})

describe('revoking access', () => {
  it('revokes in two steps, rotates only after access is denied, and needs the administrator to lift', async () => {
    const [service, airflow] = [await hub.loginAs('project-trading'), await hub.loginAs('airflow')]
    const reads = () =>
      Promise.all([
        statusOf(service, 'GET hubs/data/quay/p/trading/api'),
        statusOf(airflow, 'GET hubs/data/quay/v/signing'),
      ])
    const before = await stored('quay/v/signing')
    const stale = await hub.run('revoke role:airflow --yes')

    const first = await hub.run('revoke trading --yes')
    expect(first).toMatchObject({ status: 1, stderr: expect.stringContaining('NOT revoked yet') })
    expect(await statusOf(vault.token, 'LIST auth/approle/role/plenum-quay-project-trading/secret-id')).toBe(404)
    expect(await reads()).toEqual([200, 200])
    expect(await stored('quay/v/signing')).toEqual(before)
    hub.execute(first.stdout)
    expect((await hub.run('verify')).stderr).toContain('project:trading is NOT finished')
    expect(await reads()).toEqual([403, 403])
    expect(await statusOf(service, 'GET auth/token/lookup-self')).toBe(403)
    expect(await hub.ok('revoke trading --yes')).toContain('project:trading was revoked in')
    expect(await stored('quay/v/signing')).not.toEqual(before)

    expect((await hub.run('plan')).stderr).not.toContain('project:trading is NOT finished')

    // Commands that were printed before this revocation would undo it.
    expect(hub.administer('sh', [], stale.stdout)).toMatchObject({ status: 1, stdout: '' })
    await hub.ok('revoke role:airflow --lift --yes')
    expect(await hub.ok('admin')).toBe('')
    await hub.ok('revoke trading --accept --yes')
    const lift = await hub.run('revoke trading --lift --yes')
    expect(lift).toMatchObject({ status: 1, stderr: expect.stringContaining('NOT lifted yet') })
    hub.execute(lift.stdout)
    expect(await reads()).toEqual([403, 200])
    await hub.ok('up --yes')
  })

  it('reports a revocation that a concurrent script erased, until another script restores it', async () => {
    const bin = join(import.meta.dirname, '../../bin/plenum.js')
    const meanwhile = `"${process.execPath}" "${bin}" revoke broker --yes --trust --hub "${hub.place.hub}" </dev/null`
    const script = (await hub.run('revoke signing --yes')).stdout.replace(/^vault policy write/m, `${meanwhile}\n$&`)
    expect(hub.administer('sh', [], script)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('may have undone a revocation'),
    })
    expect((await hub.run('verify')).stderr).toContain('[revocation-not-enforced]')
    hub.execute((await hub.run('revoke broker --yes')).stdout)
    await hub.ok('revoke broker --yes')
    expect(await statusOf(await hub.loginAs('airflow'), 'GET hubs/data/quay/c/broker')).toBe(403)
    expect((await hub.run('revoke broker --lift --yes')).stderr).toContain('[value-revoked]')
    for (const id of ['broker', 'signing']) await hub.ok(`revoke ${id} --accept --yes`)
    for (const id of ['broker', 'signing']) hub.execute((await hub.run(`revoke ${id} --lift --yes`)).stdout)
    const { checks } = JSON.parse((await hub.run('verify --json')).stdout)
    expect(checks.filter(({ state }) => state === 'problem')).toEqual([])
  })

  it('keeps denying a role with batch tokens until the tokens have expired', async () => {
    const script = (await hub.run('revoke role:airflow --yes')).stdout
    hub.execute(script)
    const refused = await hub.run('revoke role:airflow --lift --yes')
    expect(refused.stderr).toContain('[revocation-too-early]')
    expect(hub.administer('sh', [], refused.stdout).status).toBe(1)
    hub.execute((await hub.run('revoke role:airflow --lift --at-once --yes')).stdout)
    expect(hub.administer('sh', [], script)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('no longer pending'),
    })
    await hub.ok('up --yes')
  })

  it('reports a pending revocation in every command, and issues no credentials meanwhile', async () => {
    const unfinished = 'role:airflow is NOT finished'
    await hub.ok('monitor setup')
    const script = (await hub.run('revoke role:airflow --yes')).stdout
    const ci = await hub.loginAs('ci')
    for (const [line, status, env] of [
      ['plan', 0, { VAULT_TOKEN: ci }],
      ['up --yes', 1, {}],
      ['credentials renew airflow', 1, {}],
      ['verify', 1, { VAULT_TOKEN: '' }],
    ] as const)
      expect(await hub.run(line, { env }), line).toMatchObject({ status, stderr: expect.stringContaining(unfinished) })
    expect(await statusOf(vault.token, 'LIST auth/approle/role/plenum-quay-airflow/secret-id')).toBe(404)
    expect(await hub.run('status')).toMatchObject({ status: 1, stdout: expect.stringContaining(unfinished) })
    const watched = await hub.run('monitor --once', { env: { VAULT_TOKEN: '' } })
    expect(watched.stdout).toMatch(new RegExp(`PlenumVerifyFailing[^]*${unfinished}`))
    for (const call of ['POST hubs/data', 'DELETE hubs/data', 'POST hubs/delete', 'POST hubs/metadata'])
      expect(await statusOf(ci, `${call}/plenum/quay/pending-revocations`)).toBe(403)

    expect((await hub.run('revoke role:airflow --lift --yes')).stderr).toContain('withdrawn')
    expect(hub.administer('sh', [], script).status).toBe(1)
    expect(await hub.run('up --yes')).toMatchObject({ status: 0, stderr: expect.not.stringContaining('revocation') })
  })

  it('reads a stored pending revocation of format 1', async () => {
    const data = { version: 1, pending: [{ of: 'variable:signing', id: '5f0c', at: 1_790_000_000_000, roles: [] }] }
    await vault.request('POST', 'hubs/data/plenum/quay/pending-revocations', { body: { data } })
    expect(await hub.ok('revoke')).toMatch(/variable:signing +since 2026-09-21.* not finished/)
    await hub.ok('revoke signing --lift --yes')
  })

  it('prints commands that revoke only the tokens of a retired secret ID', async () => {
    const others = await hub.loginAs('ci')
    const role = 'auth/approle/role/plenum-quay-ci'
    const issued = await vault.request('POST', `${role}/secret-id`, { body: { metadata: '{"serial":"ab12"}' } })
    const body = {
      role_id: field(await vault.request('GET', `${role}/role-id`), 'data', 'role_id'),
      secret_id: field(issued, 'data', 'secret_id'),
    }
    const token = String(field(await vault.request('POST', 'auth/approle/login', { body }), 'auth', 'client_token'))
    const ran = await hub.run(
      `credentials retire --accessor ${String(field(issued, 'data', 'secret_id_accessor'))} --yes`,
    )
    expect(ran).toMatchObject({ status: 1, stderr: expect.stringContaining('their tokens still work') })
    hub.execute(ran.stderr.slice(ran.stderr.indexOf('# Commands for the Vault administrator')))
    expect(await Promise.all([token, others].map((one) => statusOf(one, 'GET auth/token/lookup-self')))).toEqual([
      403, 200,
    ])
  })

  it('leaves user management to the administrator', async () => {
    const add = 'people add ada --role edit --project trading --yes'
    expect(await hub.run(add)).toMatchObject({ status: 1, stderr: expect.stringContaining('plenum-quay-edit-trading') })
    await hub.ok(add, { env: { VAULT_TOKEN: vault.token } })
    expect(await hub.ok('people')).toContain('ada')
    expect((await hub.run('revoke person:ada --yes')).stderr).toContain('[administrator-needed]')
    const removal = await hub.run('people remove ada --yes')
    expect(removal.status).toBe(1)
    hub.execute(['set -e', ...(removal.stderr.match(/^ +vault .*/gm) ?? [])].join('\n'))
    expect(await hub.ok('people')).not.toContain('ada')
  })
})

it("works with `teams: apart`, and deletes a team's role only after its entries have moved", async () => {
  const wire = { generate: {}, share_with: ['yard'] }
  const apart = new ConfinedHub(vault, 'apart')
  apart.declare({ cranes: { variables: { wire } }, yard: RISK }, { teams: 'apart' })
  apart.execute(await apart.ok('admin --offline'))
  await apart.signIn()
  await apart.ok('up --yes')
  await apart.ok('set limit --yes', { input: '6' })
  const env = { VAULT_TOKEN: await apart.loginAs('ci-cranes') }
  for (const line of ['plan --exit-code', 'apply --yes', 'verify']) await apart.ok(`${line} --project cranes`, { env })
  const value = await stored('apart/v/cranes/wire')

  apart.declare({ yard: { variables: { limit: '6', wire: { generate: {} } } } }, { teams: 'apart' })
  const first = await apart.run('admin')
  expect(first.stderr).toMatch(/will be deleted only after.*plenum-apart-team-cranes/)
  apart.execute(first.stdout)
  expect((await apart.run('apply --yes')).status).toBe(1)
  expect(await stored('apart/v/yard/wire')).toEqual(value)
  expect(await statusOf(vault.token, 'GET hubs/data/apart/v/cranes/wire')).toBe(404)
  apart.execute(await apart.ok('admin'))
  expect(await policiesOf('cranes')).toEqual([])
  await apart.ok('up --yes')
})
