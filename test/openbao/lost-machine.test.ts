/** Runs the commands of docs/reference/backups.md for an operator's lost machine, on a node that Plenum configured. */
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { expect, it, onTestFinished, vi } from 'vitest'
import { servedCertificate } from '../../src/core/cluster/served-certificate.ts'
import { sensitive } from '../../src/api/index.ts'
import { reviewAccess } from '../../src/features/access/review.ts'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { createChildToken, loginUser, noToken, staticToken } from '../../src/vault/index.ts'
import { callsIn, LOST_MACHINE } from '../support/emergency-page.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { keyedCluster, PASSWORD } from '../support/cluster-hub.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const SECOND = 'canary-password-of-second'

async function onOldLaptop(work: () => Promise<unknown>): Promise<void> {
  const hostname = vi.spyOn(os, 'hostname').mockReturnValue('old-laptop')
  syncBuiltinESMExports()
  try {
    await work()
  } finally {
    hostname.mockRestore()
    syncBuiltinESMExports()
  }
}

it('invalidates all credentials on the lost machine', async () => {
  const c = await keyedCluster(1)
  onTestFinished(() => c.stop())
  await initCluster(c.hub, c.how())
  await onOldLaptop(() => withEveryLogin(c.at('.'), 'prod', () => hardenCluster(c.hub, c.how())))
  const read = (path: string) => readFileSync(c.at(path), 'utf8')
  const run = async (call: string, status = 0): Promise<string> => {
    const asks = /^(?:revoke|people remove|cluster (?:harden|config)|credentials retire)/.test(call) ? ['--yes'] : []
    const password = call.includes('--admin') ? ['--password-file', '-'] : []
    const input = call.includes('--admin admin') ? PASSWORD : SECOND
    const args = [...call.split(' '), '-e', 'prod', ...asks, ...password]
    const ran = await runPlenum(args, { cwd: c.at(''), env: process.env, input })
    expect(ran.status, `${call}\n${ran.stdout}${ran.stderr}`).toBe(status)
    return ran.stdout + ran.stderr
  }
  const works = (path: string, body: Record<string, string>, tokens = noToken) =>
    c
      .ask((client) => client.request('POST', path, { body: sensitive(body) }), tokens)
      .then(
        () => true,
        (error) => ([400, 403].includes(error.status) ? false : Promise.reject(error)),
      )
  const airflow = () =>
    Object.fromEntries(['role_id', 'secret_id'].map((name) => [name, read(`.plenum/credentials/prod/airflow/${name}`)]))
  const session = (await c.run('login --admin --password-file - --print-token', PASSWORD)).stdout.trim()
  const lost = { airflow: airflow(), ca: read('cluster/prod/ca.pem'), nodeKey: read('cluster/prod/bao-1/node.key') }
  const orphan = await c.ask((client) =>
    createChildToken(client, { no_parent: true, policies: ['plenum-keys-operator'] }),
  )
  const stolen = async () => [
    await works('auth/token/renew-self', {}, staticToken(orphan)),
    await works('auth/token/renew-self', {}, staticToken(sensitive(session))),
    await works('auth/userpass/login/admin', { password: PASSWORD }),
    await works('auth/approle/login', lost.airflow),
  ]
  const invite = async (call: string) => {
    const token = /#wrap=([\w.-]+)/.exec(await run(`people ${call} --yes`))?.[1] ?? ''
    return c.ask(
      async (client) => (await client.request('POST', 'sys/wrapping/unwrap')).body.data.password,
      staticToken(sensitive(decodeURIComponent(token))),
    )
  }
  const signsIn = (name: string, password: string) => works(`auth/plenum-keys/login/${name}`, { password })
  const carol = await invite('add carol --role edit --all-projects')
  const dave = await invite('add dave --role edit --all-projects')
  const ofDave = await c.ask(
    (client) => loginUser(client, { mount: 'plenum-keys', name: 'dave' }, sensitive(dave)),
    noToken,
  )
  await works('auth/plenum-keys/users/dave/password', { password: SECOND }, staticToken(ofDave.token))
  expect([await signsIn('carol', carol), await signsIn('dave', SECOND)]).toEqual([true, true])
  expect(await run('revoke admin', 1)).toContain('[administrator-last]')
  expect(await stolen()).toEqual([true, true, true, true])
  // Delete the files that a fresh clone would not have.
  for (const path of [
    '.plenum',
    'config',
    'cluster/prod/ca.key',
    'cluster/prod/seal.key',
    'cluster/prod/bao-1/node.key',
  ])
    rmSync(c.at(path), { recursive: true })

  const said: Record<string, string> = {}
  for (const call of callsIn(LOST_MACHINE.split('### Replace an embedded store')[0])) {
    if (call.startsWith('revoke admin')) {
      await invite('add erin --role edit --all-projects')
      cpSync(c.at('cluster/prod/bao-1/logs'), c.at('node-logs'), { recursive: true })
    }
    if (call.startsWith('people remove')) expect(await stolen()).toEqual([false, false, false, false])
    if (call.startsWith('cluster config'))
      copyFileSync(c.at('cluster/prod/bao-1/seal.key'), c.at('cluster/prod/seal.key'))
    if (call.startsWith('cluster status')) await c.restart('bao-1')
    said[call] = await run(call)
  }

  const revoked = said['revoke admin --since 30d --audit-log node-logs']
  expect(revoked).toMatch(/of role airflow\n.* by token:root on old-laptop.*\n *Airflow uses it from .* STOPS WORKING/)
  expect(revoked).toContain('person:admin may have key shares')
  expect(revoked).toContain('revoke the invite link that admin created for carol')
  expect(revoked).toMatch(
    /link for dave\. The link has since been used.*If someone used it, they know the password.*people link dave/,
  )
  expect(revoked).not.toContain('erin')
  expect([await signsIn('carol', carol), await signsIn('dave', SECOND)]).toEqual([false, true])
  const replaced = await invite('link dave')
  await invite('link dave')
  expect([await signsIn('dave', SECOND), await signsIn('dave', replaced)]).toEqual([false, false])
  await run('cluster harden')
  await run('credentials renew airflow')
  for (let tries = 0; tries < 6; tries += 1) await works('auth/approle/login', lost.airflow)
  expect(await run('credentials')).toMatch(/^airflow .* person:second on /m)
  expect((await run('people')).match(/^administrator +\w+/gm)).toEqual(['administrator  second'])
  expect([...(await stolen()), await works('auth/approle/login', airflow())]).toEqual([
    false,
    false,
    false,
    false,
    true,
  ])
  expect(await run('credentials')).not.toMatch(/person:admin|token:root/)

  // Simulate a cluster that an older release hardened.
  const lockout = { user_lockout_config: { lockout_disable: false } }
  await c.ask((client) => client.request('POST', 'sys/auth/approle/tune', { body: lockout }))
  for (let tries = 0; tries < 5; tries += 1) await works('auth/approle/login', lost.airflow)
  expect(await run('cluster status', 1)).toMatch(/airflow {2}locked.*sys\/locked-users\/auth_approle_/s)
  await run('cluster harden')
  expect(await works('auth/approle/login', airflow())).toBe(true)

  expect(read('cluster/prod/bao-1/node.key')).not.toBe(lost.nodeKey)
  expect(typeof (await servedCertificate(c.nodes.folder.nodes[0]?.address ?? '', { ca: lost.ca }))).toBe('string')

  // The node no longer needs the old seal key.
  const described = JSON.parse(read('cluster/prod/cluster.json'))
  delete described.seal.previous
  writeFileSync(c.at('cluster/prod/cluster.json'), JSON.stringify(described))
  await run('cluster config')
  expect(read('cluster/prod/bao-1/server.hcl')).not.toContain('previous')
  expect(read('cluster/prod/bao-1/seal.key')).not.toBe(read('cluster/prod/seal.key'))
  await c.restart('bao-1')
  await run('cluster status --wait 1m')
  expect(c.hasLeaked(SECOND)).toBe(false)

  // Simulate losing the node and its folder too, with the new seal key saved under a file name that lacks its number.
  await run('backup --to backups --recipient a.pub')
  const key = read('cluster/prod/seal-2.key')
  await c.nodes.kill('bao-1')
  rmSync(c.at('cluster/prod'), { recursive: true })
  mkdirSync(c.at('cluster/prod'))
  writeFileSync(c.at('cluster/prod/seal.key'), key)
  await run(`cluster config --node ${c.nodes.folder.nodes[0]?.address}`)
  await c.nodes.start('bao-1')
  const restore = 'backup restore --from backups --identity a.key --yes'
  const [, keyId, keyFile] = /"keyId": "(.+?)" and "keyFile": "(.+?)"/.exec(await run(restore, 1)) ?? []
  expect([keyId, keyFile]).toEqual(['2', 'seal-2.key'])
  writeFileSync(c.at(`cluster/prod/${keyFile}`), key)
  const rebuilt = JSON.parse(read('cluster/prod/cluster.json'))
  writeFileSync(
    c.at('cluster/prod/cluster.json'),
    JSON.stringify({ ...rebuilt, seal: { ...rebuilt.seal, keyId, keyFile } }),
  )
  await run('cluster config')
  await c.restart('bao-1')
  await run(restore)
  expect(await works('auth/approle/login', airflow())).toBe(true)
})

it('shows the leader and the nodes still on the old CA during a replacement, and sends them no token', async () => {
  const c = await keyedCluster(3)
  onTestFinished(() => c.stop())
  // Disable automatic TLS reloading. These nodes run in the folders that `config` writes, so they would load the new
  // certificates at an unpredictable time.
  await Promise.all(
    c.nodes.folder.nodes.map(({ name }) => c.restart(name, (text) => text.replace(/tls_auto_reload.*/, ''))),
  )
  await initCluster(c.hub, c.how())
  await hardenCluster(c.hub, c.how())
  const read = (path: string) => readFileSync(c.at(`cluster/prod/${path}`), 'utf8')
  // The logs of idle standbys must still cover the review period, although those nodes serve no requests.
  const review = () => reviewAccess(c.hub, { ...c.how(), since: Date.now() - 1, maxSilence: 3_600_000 })
  await expect.poll(async () => (await review()).gaps, { timeout: 60_000 }).toEqual([])
  const look = async () => {
    const { nodes, errors, members } = await clusterStatus(c.hub, { ...c.how(), waitMs: 0 })
    return {
      nodes: nodes.map(({ state, hasOldCa }) => `${state}${hasOldCa === true ? ' old' : ''}`),
      errors: errors.map(({ code }) => code),
      members,
    }
  }
  const settled = { timeout: 60_000, interval: 200 }
  const left = (...nodes: string[]) => ({
    nodes,
    errors: nodes.filter((node) => node.endsWith('old')).map(() => 'cluster-old-ca'),
    members: undefined,
  })
  const audited = () => ['bao-1', 'bao-2', 'bao-3'].map((name) => read(`${name}/logs/audit.log`)).join('')
  await c.run('config --new-ca --new-seal-key --yes')
  const before = audited()
  await expect.poll(look, settled).toEqual(left('active old', 'standby old', 'standby old'))
  await c.restart('bao-2')
  await expect.poll(look, settled).toEqual(left('active old', 'standby', 'standby old'))
  await c.restart('bao-3')
  await expect.poll(look, settled).toEqual(left('active old', 'standby', 'standby'))
  expect(await c.run('status')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/active, .*signed by the old CA/),
  })

  // A client that trusts both CAs accepts every node.
  writeFileSync(c.at('both.pem'), read('ca.pem.before') + read('ca.pem'))
  vi.stubEnv('VAULT_CACERT', c.at('both.pem'))
  await expect.poll(look, settled).toEqual(left('active old', 'standby', 'standby'))
  vi.stubEnv('VAULT_CACERT', undefined)

  // Simulate another clone, which has no ca.pem.before.
  rmSync(c.at('cluster/prod/ca.pem.before'))
  expect(await look()).toEqual({ nodes: ['unreachable', 'standby', 'standby'], errors: ['cluster-node-certificate'] })
  expect(audited()).toBe(before)

  await c.restart('bao-1')
  expect(await c.run('status --wait 1m')).toMatchObject({ status: 0, stdout: expect.stringContaining('healthy') })
  expect(audited()).not.toBe(before)
})
