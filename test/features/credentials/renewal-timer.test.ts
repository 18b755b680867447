/** Tests the login of the timers that renew credentials, on a server that was never hardened. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

async function asOperator() {
  const hub = await new TeamsHub().declare({ projects: 'trading: { variables: { symbols: AAPL } }' }).up()
  const token = await tokenOf(hub, `plenum-${hub.name}-operator`)
  writeFileSync(join(hub.folder, '.vault-token'), token)
  const plenum = (line: string) =>
    runPlenum([...line.split(' '), '--trust'], { cwd: hub.folder, env: { HOME: hub.folder } })
  return { hub, token, plenum }
}

it.each(['credentials renew --due 30d', 'cluster renew'])(
  "runs `%s` after the operator's login has ended",
  async (line) => {
    const { hub, token, plenum } = await asOperator()
    expect((await plenum(`${line} --schedule cron --dry-run`)).stdout).toMatch(/would create role \S+-renew/)
    expect(existsSync(hub.file('renew', 'secret_id'))).toBe(false)
    expect(await plenum(`${line} --schedule cron`)).toMatchObject({
      status: 0,
      stderr: expect.not.stringContaining('warning'),
    })
    await hub.target.request('POST', 'auth/token/revoke', { body: { token } })

    const held = () => ['ci', 'renew'].map((role) => readFileSync(hub.file(role, 'secret_id'), 'utf8'))
    const before = held()
    const { status, stderr } = await plenum(line)
    expect(status, stderr).toBe(0)
    expect(await plenum('credentials renew ci renew')).toMatchObject({ status: 0 })
    expect(held().filter((one) => before.includes(one))).toEqual([])
  },
)

it('creates no login that the job would not need or could not use', async () => {
  const { hub, plenum } = await asOperator()
  expect(await plenum('credentials renew --older-than 90d --schedule cron')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('the timer needs a token of the `operator` role'),
  })
  expect(await plenum('cluster renew --only certificates --schedule cron')).toMatchObject({ status: 0 })
  expect(existsSync(hub.file('renew', 'secret_id'))).toBe(false)
})
