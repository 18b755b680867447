/** After some changes of leader, HashiCorp Vault lists token accessors whose lookup it denies even to a root token. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { revokeTokens } from '../../../src/core/admin/shell.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const DEAD = '0000deadaccessor00000000'
let hub: TeamsHub

const proxy = createServer((request, response) => void forward(request, response))

async function forward(request: IncomingMessage, response: ServerResponse): Promise<ServerResponse> {
  const { method = '', url = '', headers } = request
  const body = await text(request)
  const send = (status: number, json: string) =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(json)
  if (body.includes(DEAD))
    return send(403, JSON.stringify({ errors: ['1 error occurred:\n\t* permission denied\n\n'] }))
  const answer = await fetch(`${hub.target.address}${url}`, {
    method,
    headers: { 'x-vault-token': String(headers['x-vault-token'] ?? '') },
    ...(body !== '' && { body }),
  })
  const json = await answer.text()
  return send(answer.status, url.includes('token/accessors') ? json.replace('"keys":[', `$&"${DEAD}",`) : json)
}

beforeAll(async () => {
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
  hub = new TeamsHub().declare({
    projects: 'trading: { variables: { symbols: AAPL } }\nyard: {}',
    vault: { address },
  })
  for (const line of ['up --yes', 'credentials renew ci project-yard'])
    expect(await plenum(line)).toMatchObject({ status: 0 })
})
afterAll(() => proxy.close().closeAllConnections())

function plenum(line: string, token = hub.target.token) {
  const env = { HOME: hub.folder, VAULT_TOKEN: token }
  return runPlenum([...line.split(' '), '--trust'], { cwd: hub.folder, env, input: 'a long planted password' })
}

const isAlive = async (token: string) =>
  (await hub.target.request('GET', 'auth/token/lookup-self', { token })).status === 200

async function expectReported(line: string, token?: string): Promise<void> {
  const { status, stderr } = await plenum(line, token)
  expect([status, stderr.split(DEAD).length - 1], stderr).toEqual([0, 1])
}

it('tells a login that may not look up tokens, and does not claim to have revoked them', async () => {
  const policy = 'path "auth/token/lookup-accessor" { capabilities = ["deny"] }'
  await hub.target.request('POST', 'sys/policies/acl/blind', { body: { policy } })
  const blind = await tokenOf(hub, `plenum-${hub.name}-operator`, 'blind')
  const token = await hub.tokenOf('project-yard')
  for (const line of [
    `credentials retire project-yard --machine ${hostname()} --yes`,
    'revoke role:project-yard --yes',
  ]) {
    const { status, stderr } = await plenum(line, blind)
    expect([status, stderr]).toEqual([1, expect.stringContaining('this token is not allowed to revoke')])
    expect(stderr).not.toContain(DEAD)
  }
  expect(await isAlive(token)).toBe(true)
})

it('reports the token once, and revokes the others', async () => {
  const tokens = [await hub.tokenOf('ci'), await hub.tokenOf('project-trading')]
  await expectReported(`credentials retire ci --machine ${hostname()} --yes`)
  await expectReported('revoke project:trading --yes')
  expect(await Promise.all(tokens.map(isAlive))).toEqual([false, false])
})

it('adds and removes administrators, and shows the status of the cluster', async () => {
  await hub.target.request('POST', 'sys/audit/file', {
    body: { type: 'file', options: { file_path: join(hub.folder, 'audit.log') } },
  })
  const policy = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }'
  await hub.target.request('POST', 'sys/policies/acl/everything', { body: { policy } })
  const token = await tokenOf(hub, 'everything')
  for (const name of ['ada', 'bob'])
    await expectReported(`cluster harden --admin ${name} --password-file - --yes`, token)
  await expectReported('people remove ada --yes', token)
  const { stderr } = await plenum('cluster status', token)
  expect(stderr).toContain(DEAD)
  expect(stderr).toContain('a root token is still valid')
})

it.each([
  ['invalid accessor', 0, 'revoked live\n'],
  ['permission denied', 1, ''],
])("has an administrator's script go on only if an unknown accessor gives %s", (unknown, status, stdout) => {
  const stub = `stop() { exit 1; }
vault() {
  case $* in
    list*) printf -- '- dead\\n- live\\n' ;;
    *revoke*) echo "revoked $5" ;;
    *live) echo 'policies [ci]' ;;
    *dead) echo 'permission denied'; return 2 ;;
    *) echo '${unknown}'; return 2 ;;
  esac
}`
  const file = join(hub.folder, 'revoke.sh')
  writeFileSync(file, `${stub}\n${revokeTokens('policies', [['ci']])}`)
  expect(spawnSync('sh', ['-eu', file], { encoding: 'utf8' })).toMatchObject({ status, stdout })
})
