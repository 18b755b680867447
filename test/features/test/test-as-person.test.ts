/** Tests `plenum test` with a user's own login, on a hub with `teams: apart`. */
import { copyFileSync, mkdtempSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { changePerson } from '../../../src/features/people/people.ts'
import { agreeing } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { type Listening, listen } from '../../support/tested-hub.helper.ts'

useTeamsTarget()

let api: Listening
let hub: TeamsHub

beforeAll(async () => {
  api = await listen(
    createServer(({ headers }, response) => response.writeHead(headers.authorization ? 200 : 401).end()),
  )
  const one = { conn_type: 'http', host: 'http://127.0.0.1', port: api.port, login: 'etl', password: { generate: {} } }
  const projects = { trading: { connections: { broker: one } }, analytics: { connections: { reports: one } } }
  hub = await new TeamsHub().declare({ projects: JSON.stringify(projects) }).up()
})

afterAll(() => api.close())

it.each([
  ['read', 0, 'ok'],
  ['review', 1, 'untested'],
])("tests only the team's connections, and only if the role %s may read them", async (role, status, result) => {
  const cwd = mkdtempSync(join(hub.folder, '../person-'))
  copyFileSync(join(hub.folder, 'plenum.yaml'), join(cwd, 'plenum.yaml'))
  const run = (args: string, input?: string) => runPlenum(args.split(' '), { cwd, env: { HOME: cwd }, input })
  const { link } = await changePerson(hub.open(), role, { kind: 'add', role, projects: ['trading'] }, agreeing())
  expect(await run('login --invite --trust', `${link.url.reveal()}\nown-password-1\n`)).toMatchObject({ status: 0 })
  const all = await run('test --all --json')
  expect([all.status, JSON.parse(all.stdout).results]).toMatchObject([status, [{ id: 'broker', status: result }]])
  expect(await run('test reports')).toMatchObject({ status: 1, stderr: expect.stringContaining('[entry-denied]') })
})
