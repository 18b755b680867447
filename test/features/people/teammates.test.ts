/**
 * Tests the everyday commands as a member of one project: access to shared entries, and the errors when access is
 * denied.
 */
import { copyFileSync, mkdtempSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { catalogPath } from '../../../src/hub/index.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { type Listening, listen } from '../../support/tested-hub.helper.ts'

useTeamsTarget()

let api: Listening
beforeAll(async () => {
  api = await listen(createServer((_, response) => response.end()))
})
afterAll(() => api.close())

function declared(teams: string): TeamsHub {
  const one = { conn_type: 'http', host: 'http://127.0.0.1', port: api.port, login: 'etl', password: { generate: {} } }
  const projects = {
    sales: { connections: { warehouse: one }, secrets: { crm: { key: { generate: {} } } } },
    finance: { connections: { ledger: { ...one, share_with: ['sales'] }, logs: { ...one, shared: true }, bank: one } },
  }
  return new TeamsHub().declare({ teams, projects: JSON.stringify(projects) })
}

/**
 * Copies the current plenum.yaml to a new clone, and returns a function that runs commands there with the given role.
 */
async function cloneFor(hub: TeamsHub, role: string) {
  const cwd = mkdtempSync(join(hub.folder, '../clone-'))
  copyFileSync(join(hub.folder, 'plenum.yaml'), join(cwd, 'plenum.yaml'))
  const token = await tokenOf(hub, `plenum-${hub.name}-${role}`)
  const env = { HOME: cwd, VAULT_ADDR: hub.target.address, VAULT_TOKEN: token }
  return async (args: string, input?: string) => {
    const result = await runPlenum(args.split(' '), { cwd, env, input })
    return { ...result, text: result.stdout + result.stderr }
  }
}

it.each(['apart', 'together'])('reads what is shared with the project, with teams %s', async (teams) => {
  const hub = await declared(teams).up()
  const rita = await cloneFor(hub, 'read-sales')
  for (const id of ['ledger', 'logs']) {
    const stored = await hub.read(`connections/${teams === 'apart' ? 'finance/' : ''}${id}`)
    expect(stored).toMatchObject({ password: (await rita(`show ${id} --reveal password`)).stdout.trim() })
    for (const args of [`show ${id}`, `why ${id}`, `why ${id} --project sales`, `export connections ${id}`])
      expect(await rita(args), args).toMatchObject({ status: 0, stdout: expect.stringContaining(id) })
  }
  const tested = await rita('test ledger logs --project sales --no-airflow --json')
  expect(JSON.parse(tested.stdout).results).toMatchObject([{ method: 'builtin' }, { method: 'builtin' }])
  const list = await rita('list')
  expect(list.stdout.match(/ledger|logs|bank|warehouse/g)).toEqual(['ledger', 'logs', 'warehouse'])
  expect(list.stderr).not.toContain('warning')
  expect(await rita('status --verbose')).toMatchObject({ status: 0, text: expect.stringContaining('4 of 5 in Vault') })
  for (const run of [rita, await cloneFor(hub, 'operator')]) {
    const { status, stdout } = await run('export connections --project sales')
    expect([status, Object.keys(JSON.parse(stdout))]).toEqual([0, ['ledger', 'logs', 'warehouse']])
  }
  expect(await rita('show bank')).toMatchObject({ status: 1, text: expect.stringContaining('in project finance') })
  const ed = await cloneFor(hub, 'edit-sales')
  expect(await ed('set ledger password --yes', 'new-password')).toMatchObject({
    status: 1,
    text: expect.stringContaining('[entry-denied]'),
  })
})

it('asks for a pull in a clone that predates the switch to `teams: apart`', async () => {
  const hub = await declared('together').up()
  const ed = await cloneFor(hub, 'edit-sales')
  const wide = await cloneFor(hub, 'read')
  await hub.declare({ teams: 'apart' }).up({ atOnce: true })
  const commands = ['status', 'list', 'why warehouse', 'show ledger', 'set warehouse password --yes', 'run -- true']
  for (const args of commands)
    expect(await ed(args, 'new-password'), args).toMatchObject({
      status: 1,
      text: expect.stringMatching(/your plenum.yaml is out of date[^]*pull/),
    })
  // A team's pipeline can write its own catalog, so for a role in all projects the catalogs must not decide whether the
  // clone is outdated.
  for (const team of ['sales', 'finance']) {
    const body = { data: { json: '{"teams":"together"}' } }
    await hub.target.request('POST', `${hub.name}/data/${catalogPath(hub.name, team)}`, { body })
  }
  expect(await wide('status')).toMatchObject({ status: 1, text: expect.stringContaining('is out of date') })
  expect(await (await cloneFor(hub, 'read'))('run --project sales -- true')).toMatchObject({ status: 0 })
})

it("defaults to the login's only project when running Airflow", async () => {
  const hub = await declared('apart').up()
  const ran = await (await cloneFor(hub, 'read-sales'))('run -- true')
  expect(ran).toMatchObject({ status: 0, stderr: expect.stringContaining('using project sales') })
  expect((await (await cloneFor(hub, 'review-sales'))('run -- true')).text).toContain(
    'can read values in project sales',
  )
  const wide = await (await cloneFor(hub, 'read'))('run -- true')
  expect(wide).toMatchObject({ status: 2, stderr: expect.stringContaining('missing --project') })
})

it('points out an entry whose id differs only in case and that was not changed', async () => {
  const projects = 'sales: { connections: { wh: { external: true }, WH: { external: true } } }'
  const hub = new TeamsHub().declare({ projects })
  await hub.apply()
  for (const id of ['wh', 'WH']) await hub.write(`connections/sales/${id}`, { conn_type: 'http', password: 'old' })
  const [ed, writer] = [await cloneFor(hub, 'edit-sales'), await cloneFor(hub, 'replace-sales')]
  expect((await ed('set WH password --yes', 'new')).text).toMatch(/connection wh .*`plenum set wh password`/)
  expect((await ed('set wh password --yes', 'new')).text).toMatch(/^(?![^]*except for letter case)[^]*saved/)
  expect((await writer('set wh password --unset --yes')).text).toContain('`plenum set WH password --unset`')
  expect((await ed('set wh uri --yes', 'http://etl:newer@host')).text).toContain('`plenum edit WH`')
  expect((await ed('remove wh --yes')).text).toMatch(/connection WH .*`plenum remove WH`/)
  expect((await ed('remove WH --yes')).text).toMatch(/^(?![^]*except for letter case)[^]*removed/)
})

it("does not suggest a role that the user has, and lists the project's entries that are hidden", async () => {
  const hub = await declared('together').up()
  const ed = await cloneFor(hub.edit('"warehouse":', '"unapplied":{"external":true},"warehouse":'), 'edit-sales')
  const added = await ed('add connection orders --project sales --yes', 'http://orders')
  expect(added.text).toMatch(/start with project_sales_\n.*use an id with that prefix/)
  expect((await ed('show unapplied')).text).toContain(
    "your edit role in project sales does not cover this entry's path",
  )
  expect((await ed('list')).stderr).toMatch(/not listed.*: connection unapplied\b/)
  expect(await ed('status')).toMatchObject({
    status: 1,
    text: expect.stringContaining('1 not covered by your role: unapplied'),
  })
})

it('has verify suggest apply, and apply suggest --overwrite, for a copy that its team has changed', async () => {
  const hub = await declared('apart').up()
  const token = await tokenOf(hub, `plenum-${hub.name}-edit-sales`)
  const body = { data: { conn_type: 'http', host: 'other' } }
  await hub.target.request('POST', `${hub.name}/data/airflow/connections/sales/ledger`, { token, body })
  // Unlike apply, verify cannot distinguish a changed copy from a team's own entry, which --overwrite would destroy. So
  // verify suggests only `plenum apply`.
  expect(await hub.problems()).toEqual([expect.stringContaining('`plenum apply`')])
  const env = { HOME: hub.folder, VAULT_ADDR: hub.target.address, VAULT_TOKEN: hub.target.token }
  const applied = await runPlenum(['apply', '--yes'], { cwd: hub.folder, env })
  expect(applied.status).toBe(1)
  expect(applied.stdout + applied.stderr).toContain('--overwrite')
  expect((await hub.plan()).drifted).toMatchObject([{ address: expect.stringContaining('ledger') }])
  expect(await (await cloneFor(hub, 'read-sales'))('status')).toMatchObject({
    status: 1,
    text: expect.stringContaining('1 changed in Vault: ledger'),
  })
  await hub.apply({ overwrite: true })
  expect(await hub.problems()).toEqual([])
})
