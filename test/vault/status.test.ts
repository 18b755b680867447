/** `plenum status` on a company's Vault: as the operator, as a teammate, without a login and without a server. */
import { readFileSync } from 'node:fs'
import { beforeAll, expect, it } from 'vitest'
import type { StatusSection } from '../../src/hub/formats/status-format.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'

useTeamsTarget()

let hub: TeamsHub
let operator: string

async function tokenWith(policy: string): Promise<string> {
  const body = { policies: [`plenum-${hub.name}-${policy}`], ttl: '2h' }
  return String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
}

function run(line: string, token = operator) {
  const env = { HOME: hub.folder, XDG_CONFIG_HOME: process.env['XDG_CONFIG_HOME'] ?? '', VAULT_TOKEN: token }
  return runPlenum(line.split(' '), { cwd: hub.folder, env })
}

/** Returns the exit status, and the findings of each section that is not ok. */
async function status(token?: string): Promise<Record<string, unknown>> {
  const { status: exit, stdout } = await run('status --json', token)
  const sections: StatusSection[] = JSON.parse(stdout).sections
  const texts = sections.flatMap(({ name, state, findings }) =>
    state === 'ok'
      ? []
      : [[name, `${state}: ${findings.flatMap(({ message, hint }) => [message, hint ?? []].flat()).join('; ')}`]],
  )
  return { exit, ...Object.fromEntries(texts) }
}

const HEALTHY = {
  exit: 0,
  rotations: 'note: none declared',
  backup: expect.stringMatching(/^note: none recorded/),
  airflow: expect.stringMatching(/^not-checked/),
}
const unchecked = (...names: string[]) =>
  Object.fromEntries(names.map((name) => [name, expect.stringMatching(/^not-checked/)]))
const INSIDE = ['entries', 'drift', 'credentials', 'rotations', 'backup', 'airflow']

beforeAll(() => {
  hub = new TeamsHub().declare().edit('day: monday', 'day: monday\n    tide: { external: true }')
})

it('reports that a hub is not set up yet', async () => {
  expect(await status(hub.target.token)).toEqual({
    exit: 1,
    ...unchecked(...INSIDE),
    entries: expect.stringMatching(/^problem: the hub is not set up.*`plenum up`/),
  })
  await hub.apply()
  await hub.write('variables/analytics/tide', { value: 'low' })
  await hub.up()
  operator = await tokenWith('operator')
})

it('suggests commands that fix drift, a deletion and a destroyed secret ID', async () => {
  expect(await status()).toEqual(HEALTHY)
  await hub.write('variables/trading/symbols', { value: 'by hand' })
  await hub.target.request('DELETE', `${hub.name}/data/airflow/variables/analytics/tide`)
  const body = { secret_id: readFileSync(hub.file('ci', 'secret_id'), 'utf8') }
  await hub.target.request('POST', `auth/approle/role/plenum-${hub.name}-ci/secret-id/destroy`, { body })
  expect(await status()).toEqual({
    ...HEALTHY,
    exit: 1,
    entries: expect.stringMatching(/^problem: variable tide is deleted .*`plenum restore tide 1`/),
    drift: expect.stringMatching(/^problem: 1 changed in Vault: symbols; .*`plenum apply --overwrite`/),
    credentials: 'problem: the secret ID of role ci no longer works; run `plenum credentials renew`',
  })
  for (const fix of ['restore tide 1 --yes', 'apply --overwrite --yes', 'credentials renew'])
    expect(await run(fix), fix).toMatchObject({ status: 0 })
  expect(await status()).toEqual(HEALTHY)
})

it('shows a teammate which sections their role cannot check, and reports no problem', async () => {
  const reader = await tokenWith('read-analytics')
  expect(await status(reader)).toEqual({ exit: 0, ...unchecked(...INSIDE) })
  expect((await run('status --verbose', reader)).stdout).toMatch(
    /\(read in analytics\), expires in [^]*7 of 10 in Vault/,
  )
})

it('shows a pipeline that there is no drift, and which other sections its login cannot see', async () => {
  const ci = await tokenWith('ci')
  expect(await status(ci)).toEqual({
    exit: 0,
    ...unchecked('credentials', 'rotations', 'airflow'),
    backup: expect.stringMatching(/^not-checked: .*unfinished restores/),
  })
  await hub.write('variables/trading/symbols', { value: 'by hand again' })
  expect(await status(ci)).toMatchObject({ exit: 1, drift: expect.stringMatching(/^problem: 1 changed in Vault/) })
})

it('reports a login that is missing or has expired', async () => {
  const gone = await tokenWith('operator')
  await hub.target.request('POST', 'auth/token/revoke', { body: { token: gone } })
  for (const token of ['', gone])
    expect(await status(token)).toEqual({
      exit: 1,
      login: expect.stringMatching(/^problem: .*login/s),
      ...unchecked(...INSIDE),
    })
})

it('reports a sealed Vault', async () => {
  await hub.target.request('PUT', 'sys/seal')
  expect(await status()).toEqual({
    exit: 1,
    server: expect.stringMatching(/^problem: .* is sealed.*`plenum cluster unseal`/),
    ...unchecked('login', ...INSIDE),
  })
})
