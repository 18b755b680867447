/** What a project's members can do on a shared Vault. */
import { expect, it } from 'vitest'
import { isApplied } from '../../../src/api/index.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const ONE = 'shop: { variables: { shift: night } }'
const TWO = `${ONE}\nmill: { variables: { grain: rye } }`

async function applied(projects = ONE, teams = 'together') {
  const hub = new TeamsHub().declare({ projects, teams })
  await hub.apply()
  const token = (role: string) => (role === 'root' ? hub.target.token : tokenOf(hub, `plenum-${hub.name}-${role}`))
  const plenum = async (role: string, command: string) => {
    const env = { HOME: hub.folder, VAULT_ADDR: hub.target.address, VAULT_TOKEN: await token(role) }
    return runPlenum(command.split(' '), { cwd: hub.folder, env, input: 'x' })
  }
  const read = async (id: string) =>
    (await hub.target.request('GET', `${hub.name}/data/airflow/variables/${id}`, { token: await token('edit-shop') }))
      .status
  return { hub, token, plenum, read }
}

it("lets the only project's editor add any ID, and tells the web UI", async () => {
  const { hub, plenum, read } = await applied()
  const added = await plenum('edit-shop', 'add variable plain --yes')
  expect(added.status, added.stderr).toBe(0)
  await hub.declare().apply()
  expect(await read('plain')).toBe(200)
  const catalog = await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/catalog/shop`)
  expect(catalog.text).toContain(String.raw`\"newIds\":\"\"`)
})

it.each([
  ['root', 'apply --yes'],
  ['root', 'apply --yes --project mill'],
])('narrows the role when %s adds a second project with `%s`', async (role, command) => {
  const { hub, plenum, read } = await applied()
  hub.declare({ projects: TWO })
  await plenum(role, command)
  expect([await read('shift'), await read('grain')]).toEqual([200, 403])
  hub.declare({ projects: ONE })
  await plenum('root', 'add variable older --yes')
  expect(await read('grain')).not.toBe(200)
})

it.each(['edit', 'ci'])("writes no second project's entry as %s, which cannot narrow the role", async (role) => {
  const { hub, plenum } = await applied()
  hub.declare({ projects: TWO })
  expect((await plenum(role, 'apply --yes')).stderr).toContain('covers the new project')
  expect(await hub.read('variables/grain')).toBe(404)
})

it("keeps the prefix while the folders have somebody else's entry, and only warns if it cannot drop it", async () => {
  const { hub, token, read } = await applied()
  await hub.write('variables/foreign', { value: 'x' })
  await hub.apply()
  expect(await read('foreign')).toBe(403)
  await hub.target.request('DELETE', `${hub.name}/metadata/airflow/variables/foreign`)
  expect(isApplied(await hub.withToken(await token('edit'), () => hub.apply()))).toBe(true)
  expect(await read('foreign')).toBe(403)
})

it.each(['together', 'apart'])('runs `up` with what a role allows (teams: %s)', async (teams) => {
  const { hub, plenum } = await applied(TWO, teams)
  const up = async (role: string, status: number) => {
    const { stderr, ...ran } = await plenum(role, 'up --yes')
    expect(ran.status, `${role}: ${stderr}`).toBe(status)
    expect(stderr).not.toMatch(/403 |warning/)
    return stderr
  }
  for (const role of ['edit', 'edit-shop', 'read', 'read-shop'])
    expect(await up(role, 0)).toMatch(/entries +(2 of 2 in Vault|not checked: 1 entry).*plenum run/s)
  expect((await plenum('read-shop', 'run -- true')).status).toBe(0)
  await up('review', 1)
  hub.edit('night', 'night, project_shop_new: x')
  expect(await up('read-shop', 1)).toContain('project_shop_new')
  await up('edit-shop', 0)
  await up('read-shop', 0)
  hub.edit('night', 'night, uncovered: x')
  await up('edit-shop', teams === 'apart' ? 0 : 1)
  hub.edit('mill:', 'dock: { variables: { berth: a } }\nmill:')
  const unserved = /not served.*ask the hub's operator/s
  expect(unserved.test((await plenum('edit', 'up --yes')).stderr)).toBe(teams === 'apart')
  hub.edit('dock: {', 'dock: { secrets: { api: { key: { generate: {} } } },')
  expect(await plenum('edit', 'up --yes')).toMatchObject({ status: 0, stderr: expect.stringMatching(unserved) })
})

it('names an environment variable without a value to an editor', async () => {
  const { hub, plenum } = await applied()
  hub.edit('shop: {', 'shop: { env_vars: { TILL_KEY: { external: true } },')
  await plenum('root', 'apply --yes')
  for (const command of ['up --yes', 'status']) {
    const { status, stdout, stderr } = await plenum('edit-shop', command)
    expect([status, stdout + stderr]).toEqual([1, expect.stringContaining('`plenum set TILL_KEY')])
  }
})
