/**
 * Tests the catalog and the user policies that an apply writes. Runs against the embedded server or any Vault or
 * OpenBao.
 */
import { expect, it } from 'vitest'
import { readPolicy } from '../../../src/vault/index.ts'
import { field } from '../../support/target.helper.ts'
import { PROJECTS, TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

async function tokenWith({ target, name }: TeamsHub, ...held: string[]): Promise<string> {
  const policies = held.map((policy) => `plenum-${name}-${policy}`)
  const made = await target.request('POST', 'auth/token/create', { body: { policies } })
  return String(field(made, 'auth', 'client_token'))
}

const catalog = ({ target, name }: TeamsHub, path: string) =>
  target.request('GET', `${name}/data/plenum/${name}/catalog/${path}`)

it.each(['together', 'apart'])('gives each role its intended permissions and no more, with teams %s', async (teams) => {
  const hub = await new TeamsHub().declare({ teams }).up()
  const may = async (policy: string, team: string, id: string) => {
    const token = await tokenWith(hub, policy)
    const entry = `airflow/connections/${teams === 'apart' ? `${team}/` : ''}${id}`
    const requests = {
      projects: [`metadata/plenum/${hub.name}/catalog?list=true`],
      catalog: [`data/plenum/${hub.name}/catalog/${team}`],
      fields: [`subkeys/${entry}`],
      versions: [`metadata/${entry}`],
      write: [`data/${entry}`, { data: { password: 'new' } }],
      mark: [`metadata/${entry}`, { custom_metadata: { note: 'x' } }],
      read: [`data/${entry}`],
      forget: [`metadata/${entry}`, { max_versions: 5 }],
    } as const
    const allowed = []
    for (const [what, [path, body]] of Object.entries(requests)) {
      const headers = { 'Content-Type': 'application/merge-patch+json' }
      const { status } = await hub.target.request(body === undefined ? 'GET' : 'PATCH', `${hub.name}/${path}`, {
        token,
        body,
        headers,
      })
      if (status < 300) allowed.push(what)
    }
    return allowed.join(' ')
  }
  const review = 'projects catalog fields versions'
  for (const [right, allowed] of Object.entries({
    review,
    read: `${review} read`,
    replace: `${review} write mark`,
    edit: `${review} write mark read`,
  })) {
    expect(await may(right, 'analytics', 'warehouse')).toBe(allowed)
    expect(await may(`${right}-trading`, 'trading', 'broker')).toBe(allowed)
    expect(await may(`${right}-trading`, 'analytics', 'warehouse')).toBe('projects')
  }
  expect(await may('operator', 'trading', 'broker')).toBe(`${review} write mark read forget`)
})

it.each(['together', 'apart'])(
  'lets the `read` role read shared entries but change nothing, with teams %s',
  async (teams) => {
    const projects = PROJECTS.replace('logs:', 'project_trading_logs:')
    const hub = await new TeamsHub().declare({ teams, projects }).up()
    const at = (team: string, id: string) => `airflow/connections/${teams === 'apart' ? `${team}/` : ''}${id}`
    const allowed = async (policies: string, path: string) => {
      const token = await tokenWith(hub, ...policies.split(' '))
      const calls = ['GET data', 'POST data', 'POST undelete', 'POST destroy', 'DELETE metadata', 'DELETE data']
      const passed = []
      for (const call of calls) {
        const [method = '', api] = call.split(' ')
        const body = method !== 'POST' ? undefined : api === 'data' ? { data: { conn_type: 'x' } } : { versions: [9] }
        if ((await hub.target.request(method, `${hub.name}/${api}/${path}`, { token, body })).status !== 403)
          passed.push(call)
      }
      return passed.join()
    }
    const shared = at('shared', 'project_trading_logs')
    for (const path of [
      at('analytics', 'warehouse'),
      at('analytics', 'prices'),
      shared,
      'projects/analytics/dashboards',
    ])
      expect(await allowed('read-analytics', path), path).toBe('GET data')
    for (const path of [at('trading', 'broker'), 'projects/trading/exchange', `plenum/${hub.name}/sync`])
      expect(await allowed('read-analytics', path), path).toBe('')
    expect(await allowed('read', at('trading', 'broker'))).toBe('GET data')
    expect(await allowed('edit-analytics', shared)).toBe('GET data')
    expect(await allowed('review-analytics replace-analytics', shared)).toBe('')
    // The rule for reading a shared entry must not override a broader rule from another role.
    for (const writer of ['edit', 'edit-trading'])
      expect(await allowed(`${writer} read-analytics`, shared)).toContain('POST data')
  },
)

it("denies a project new ids that match another project's prefix, and denies a removed project everything", async () => {
  const projects = 'desk: { variables: { a: x } }\ndesk-eu: { variables: { b: x } }'
  const hub = await new TeamsHub().declare({ teams: 'together', projects }).up()
  const create = async (policy: string) => {
    const how = { token: await tokenWith(hub, policy), body: { data: { value: 'x' } } }
    return (await hub.target.request('POST', `${hub.name}/data/airflow/variables/project_desk_eu_new`, how)).status
  }
  expect([await create('edit-desk'), await create('edit-desk-eu')]).toEqual([403, 200])
  await hub.edit(/\n.*/, '').up()
  expect([await create('edit-desk-eu'), (await catalog(hub, 'desk-eu')).status]).toEqual([403, 404])
})

it('writes a catalog in parts, without secrets, and only when it has changed', async () => {
  const long = 'long text '.repeat(12_000)
  const hub = await new TeamsHub().edit('symbols: AAPL', `one: ${long}\n    two: ${long}`).up()
  await hub.apply()
  const answers = [await catalog(hub, 'trading'), await catalog(hub, 'trading/2')]
  expect(answers.map((one) => field(one, 'data', 'metadata', 'version'))).toEqual([1, 1])
  const entries = answers.flatMap((one) => JSON.parse(String(field(one, 'data', 'data', 'json'))).entries)
  expect(entries).toHaveLength(7)
  expect(entries[0]).toMatchObject({ id: 'broker', fields: { password: { kind: 'generate' } } })
  const { password } = (await hub.read('connections/trading/broker')) as { password: string }
  expect(JSON.stringify(entries)).not.toContain(password)
})

it('records who wrote each version', async ({ skip }) => {
  const hub = new TeamsHub()
  const { target, name } = hub
  skip(
    target.server === 'openbao' || target.isOlderVault,
    'only HashiCorp Vault 1.21 and later records who wrote a version',
  )
  await hub.declare().apply()
  const made = await target.request('POST', 'auth/token/create', { body: { display_name: 'reporting' } })
  const token = String(field(made, 'auth', 'client_token'))
  const path = 'airflow/variables/trading/symbols'
  await target.request('POST', `${name}/data/${path}`, { token, body: { data: { value: 'x' } } })
  await target.request('POST', `${name}/delete/${path}`, { body: { versions: [2] } })
  const root = field(await target.request('GET', 'auth/token/lookup-self'), 'data', 'display_name')
  expect(field(await target.request('GET', `${name}/metadata/${path}`), 'data')).toMatchObject({
    last_updated_by: { actor: root },
    versions: {
      1: { created_by: { actor: root, operation: 'create' } },
      2: { created_by: { actor: 'token-reporting', operation: 'update' } },
    },
  })
})

it('writes only the policies of the project that is applied with --project', async () => {
  const hub = await new TeamsHub().declare({ teams: 'together' }).up()
  await hub.edit('symbols:', 'fresh_one:').edit('day:', 'fresh_two:').apply({ project: 'trading' })
  const policy = (team: string) => readPolicy(hub.target.client, `plenum-${hub.name}-edit-${team}`)
  expect(await policy('trading')).toContain('variables/fresh_one')
  expect(await policy('analytics')).toContain('variables/day')
})
