/** Tests `plenum export`: what it exports, what it reports as skipped, and who may export what. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

useTeamsTarget()

const CANARY = 'k4nary'

/**
 * Runs `plenum export` as the administrator or with one of the hub's policies, and checks that stderr contains no
 * secret.
 */
async function run(hub: TeamsHub, args: string, policy?: string) {
  const body = { policies: [`plenum-${hub.name}-${policy}`] }
  const made = policy === undefined ? undefined : await hub.target.request('POST', 'auth/token/create', { body })
  const token = made === undefined ? hub.target.token : String(field(made, 'auth', 'client_token'))
  const ran = await runPlenum(['export', ...args.split(' ')], {
    cwd: hub.folder,
    env: { VAULT_TOKEN: token, HOME: join(hub.folder, 'home') },
  })
  expect(ran.stderr).not.toContain(CANARY)
  return {
    ...ran,
    json: () => JSON.parse(ran.stdout) as Record<string, unknown>,
    ids: () => Object.keys(JSON.parse(ran.stdout)),
    leftOut: [...ran.stderr.matchAll(/^plenum: (.*) was not exported: (.*?) +\[/gm)].map(
      ([, what, why]) => `${what}: ${why}`,
    ),
  }
}

describe('a hub with `teams: together`', () => {
  let hub: TeamsHub
  beforeAll(async () => {
    hub = await new TeamsHub().declare({ teams: 'together' }).up()
    await hub.write('connections/by_uri', { conn_uri: `postgresql://u:${CANARY}%40@db:5432/x?sslmode=require` })
    await hub.write('connections/theirs', { conn_type: 'http', port: '80', extra: '{"big": 12345678901234567890}' })
    await hub.write('variables/project_trading_limits', { value: '{"value": 1.0}' })
    await hub.write('variables/gone', { value: 'x' })
    await hub.target.request('DELETE', `${hub.name}/data/airflow/variables/gone`)
    hub.edit('    warehouse:', '    theirs: { external: true }\n    warehouse:')
  })

  it('exports declared, external and undeclared entries, and points to plenum env for service secrets', async () => {
    const connections = await run(hub, 'connections')
    expect(connections.status).toBe(0)
    expect(connections.ids()).toEqual(['broker', 'by_uri', 'logs', 'prices', 'theirs', 'warehouse'])
    expect(connections.json()).toMatchObject({
      broker: await hub.read('connections/broker'),
      by_uri: { conn_type: 'postgres', password: `${CANARY}@`, port: 5432, extra: '{"sslmode":"require"}' },
      theirs: { port: 80, extra: '{"big": 12345678901234567890}' },
    })
    expect(connections.stderr).toContain(
      'Exported 6 connections.\nNot included: 2 service secrets. Use `plenum env` to export service secrets.\n',
    )
    expect((await run(hub, 'variables')).json()).toEqual({
      day: 'monday',
      project_trading_limits: '{"value": 1.0}',
      region: 'north',
      symbols: 'AAPL',
    })
  })

  it('writes and prints no value in a dry run', async () => {
    const preview = (args: string) => previewIn(hub.folder, () => run(hub, `${args} --dry-run`))
    await run(hub, 'variables --trust')
    expect(await preview('connections --out dry.json')).toBe('would write 6 connections to dry.json, in plaintext\n')
    expect(await preview('connections')).toBe('would write 6 connections to stdout, in plaintext\n')
  })

  it('filters by project or by id', async () => {
    expect((await run(hub, 'connections --project analytics')).ids()).toEqual(['logs', 'prices', 'theirs', 'warehouse'])
    expect((await run(hub, 'dotenv day variable:day by_uri')).stdout.split('\n').slice(1)).toEqual([
      `AIRFLOW_CONN_BY_URI='{"conn_type":"postgres","host":"db","login":"u","password":"${CANARY}@","schema":"x","port":5432,"extra":{"sslmode":"require"}}'`,
      "AIRFLOW_VAR_DAY='monday'",
      '',
    ])
  })

  it.each([
    ['connections brokr', 1, 'did you mean broker?'],
    ['connections day', 2, 'day is a variable'],
    ['dotenv trading/exchange', 2, 'is a service secret'],
    ['connections broker --project analytics', 1, 'is not in project analytics'],
    ['connections --quoting shell', 2, 'applies only to the dotenv format'],
    ['yaml', 2, 'connections, variables, dotenv'],
  ])('rejects %s', async (args, status, message) => {
    expect(await run(hub, args)).toMatchObject({ status, stdout: '', stderr: expect.stringContaining(message) })
  })

  it("exports a project's entries for its members, and reports what the login could not see", async () => {
    const own = await run(hub, 'variables --project trading', 'read-trading')
    expect([own.status, own.ids()]).toEqual([0, ['region', 'symbols']])
    expect(own.stderr).toContain(
      'warning: the export may be incomplete: your token has limited access to airflow/variables',
    )
    const report = await run(hub, 'variables --project trading --out own.json --json -q', 'read-trading')
    expect(report.json()).toMatchObject({ complete: false, unseenFolders: ['airflow/variables'] })
    const named = await run(hub, 'variables project_trading_limits', 'edit-trading')
    expect([named.status, named.ids()]).toEqual([0, ['project_trading_limits']])
    const all = await run(hub, 'variables', 'edit-trading')
    expect([all.status, all.ids()]).toEqual([1, ['region', 'symbols']])
    expect(all.leftOut).toEqual(['variable day in project analytics: your token is not allowed to read it'])
    expect(all.stderr).toContain(
      'plenum: the export may be incomplete: your token has limited access to airflow/variables',
    )
  })

  it('exports nothing for a login that may not read values', async () => {
    const ran = await run(hub, 'variables', 'review')
    expect([ran.status, ran.stdout, ran.leftOut.length]).toEqual([1, '', 4])
  })
})

it('lists each entry that it cannot export, writes the others and exits with status 1', async () => {
  const hub = await new TeamsHub().declare({ teams: 'together' }).up()
  await hub.write('connections/lost', { conn_type: 'http', password: CANARY, owner: CANARY })
  await hub.write('connections/number', { conn_type: 'http', password: CANARY, login: 12 })
  await hub.write('connections/a/b', { conn_type: 'http', password: CANARY })
  hub.edit('    warehouse:', '    absent: { external: true }\n    warehouse:')
  const ran = await run(hub, 'connections --out all.json --json')
  expect(ran.status).toBe(1)
  expect(ran.leftOut).toEqual([
    'connection absent in project analytics: it has no value in Vault',
    'connection lost: Airflow cannot read it: it contains keys that are not connection fields: "owner"',
    'connection number: its login is not a string',
    expect.stringMatching(/^connection a\/b: a connection ID must not contain "\/"/),
  ])
  const written = JSON.parse(readFileSync(join(hub.folder, 'all.json'), 'utf8'))
  expect(Object.keys(written)).toEqual(['broker', 'logs', 'prices', 'warehouse'])
  expect(ran.json()).toMatchObject({
    file: 'all.json',
    complete: false,
    exported: { length: 4 },
    leftOut: { length: 4 },
  })
  for (const secret of [CANARY, written.broker.password]) expect(ran.stdout).not.toContain(secret)

  expect((await run(hub, 'connections lost --out all.json --overwrite')).stderr).toContain('Nothing was exported.')
  expect(JSON.parse(readFileSync(join(hub.folder, 'all.json'), 'utf8'))).toEqual(written)
})

it('with `teams: apart`, exports each entry once and skips an id that two teams use', async () => {
  const hub = await new TeamsHub().declare().up()
  await hub.write('connections/stray', { conn_type: 'http' })
  const all = await run(hub, 'connections')
  expect([all.status, all.ids()]).toEqual([0, ['broker', 'logs', 'prices', 'warehouse']])
  expect(all.stderr).toContain("skipped airflow/connections/stray: it is not in a team's folder")
  expect(await run(hub, 'connections broker stray')).toMatchObject({ status: 1, stdout: '' })

  await hub.write('connections/analytics/broker', { conn_type: 'http', host: 'their-own' })
  expect((await run(hub, 'connections')).leftOut.toSorted()).toEqual([
    'connection broker in project analytics: another team has an entry with the same id',
    'connection broker in project trading: another team has an entry with the same id',
  ])
  const team = await run(hub, 'connections --project analytics', 'edit-analytics')
  expect([team.status, team.ids()]).toEqual([0, ['broker', 'logs', 'prices', 'warehouse']])
  expect(team.json()).toMatchObject({ broker: { host: 'their-own' } })
  expect(team.stderr).not.toContain('warning')
})
