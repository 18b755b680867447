/** A pull request's plan names every change to what is pinned on the maintenance service's host. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { runPlenum } from '../../support/plenum.helper.ts'

const FILES = {
  'plenum.yaml': `version: 1
hub: harbour
airflow: { version: "3.3", provider: "4.8" }
environments:
  prod:
    vault: { address: "https://127.0.0.1:9" }
    maintenance: { backup: { to: /backups, recipients: [age1first, backup.pub] } }
projects:
  cranes:
    connections:
      dba: { conn_type: postgres, host: db.test, login: dba, password: { prompt: dba } }
      db:
        { conn_type: postgres, host: db.test, login: etl, password: { prompt: etl },
          rotate: { by: postgres, every: 90d, admin: dba, users: [etl] } }
    variables:
      shift: night
      key: { prompt: key, rotate: { by: command, command: [./renew.sh] } }
`,
  'backup.pub': 'age1second\n',
  'renew.sh': '#!/bin/sh\nexit 0\n',
}

const cwd = mkdtempSync(join(tmpdir(), 'plenum-pinned-'))

function write(from: string | RegExp = '', to = '') {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cwd, name), text.replace(from, to))
}

beforeAll(() => {
  write()
  const script = 'git init -qb main; git add .; git -c user.name=a -c user.email=a@example.com commit -qm one'
  execFileSync('sh', ['-ec', script], { cwd })
})
afterAll(() => rmSync(cwd, { recursive: true }))

it.each([
  ['age1first', 'age1other', ['maintenance.backup.recipients']],
  ['age1second', 'age1other', ['backup key backup.pub']],
  ['/backups', 's3://other/x', ['maintenance.backup.to']],
  ['exit 0', 'exit 1', ['script renew.sh']],
  ['renew.sh]', 'renew.sh, --all]', ['variable key: rotate.command']],
  ['90d', '900d', ['connection db: rotate.every']],
  [/db\.test/g, 'other.test', ['connection db: host', 'connection dba: host']],
  ['shift: night', 'berth: north', []],
  [/\n/g, '\r\n', []],
])('replacing %s with %j', async (from, to, settings) => {
  write(from, to)
  const plan = (...flags: string[]) =>
    runPlenum(['ci', 'plan', '-e', 'prod', '--base', 'main', '--offline', ...flags], { cwd, env: { HOME: cwd } })
  const { stdout, stderr } = await plan()
  for (const setting of settings) expect(stdout, stderr).toContain(`~ ${setting} = `)
  if (settings.length > 0) expect(stdout).not.toContain('no changes found')
  expect(JSON.parse((await plan('--json')).stdout).pinned.map(({ setting }) => setting)).toEqual(settings)
})
