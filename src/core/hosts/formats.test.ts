/** Stored samples of format 1. Never change them: hosts keep these files across upgrades. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { parseInvitation } from './invitation.ts'
import { hostLoginText, readHostLogin } from './login-file.ts'

const IDENTITY = `"hub": "demo", "environment": "prod", "purpose": "airflow", "host": "airflow.example.com",
  "vault": { "addresses": ["https://vault.example.com:8200"], "namespace": "data" },
  "roles": [{ "name": "plenum-demo-airflow", "short": "airflow" }]`

const LOGIN = `{ "version": 1, ${IDENTITY}, "clusterId": "c", "mount": "secret", "lifetimeMs": 7776000000,
  "roleId": "made-up-role-id", "secretId": "made-up-1", "previousSecretId": "made-up-2",
  "tracked": [{ "role": "plenum-demo-airflow", "secretId": "made-up-3", "state": "replaced", "replacedAt": 1 }],
  "inherited": [{ "role": "plenum-demo-airflow", "accessor": "a" }] }`

function stored(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-host-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'login.json'), text)
  return join(folder, 'login.json')
}

it('reads and writes a login, and shows its secret IDs nowhere else', () => {
  const login = readHostLogin(stored(LOGIN))
  expect(JSON.parse(hostLoginText(login).reveal())).toEqual(JSON.parse(LOGIN))
  expect(JSON.stringify(login)).not.toMatch(/made-up-\d/)
  expect(() => readHostLogin(stored(LOGIN.replace('"version": 1', '"version": 2')))).toThrow('newer version')
})

it('reads an invitation, unless a name in it could leave a path or a line of a unit', () => {
  const parse = (identity: string) => {
    const content = Buffer.from(`{ ${identity}, "expiresAt": 1, "token": "made-up" }`).toString('base64url')
    return parseInvitation(`plenum-invitation-1.${content}\n`, 'airflow')
  }
  expect(parse(IDENTITY)).toMatchObject({ hub: 'demo', host: 'airflow.example.com' })
  for (const name of ['../demo', 'a\\nb', 'a b', '%h'])
    for (const old of ['"demo"', '"prod"', '"airflow" }'])
      expect(() => parse(IDENTITY.replace(old, old.replace(/\w+/, name)))).toThrow('damaged')
})
