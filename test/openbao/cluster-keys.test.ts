/** Tests one real node from `init` to recovering lost access. The tests in each group depend on the previous ones. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { serverConfig } from '../../src/core/cluster/server-config.ts'
import { listCredentials } from '../../src/core/credentials/inventory.ts'
import { hardenCluster } from '../../src/features/cluster/keys/harden.ts'
import { initCluster } from '../../src/features/cluster/keys/init.ts'
import { type KeyFile, openKeyFiles } from '../../src/features/cluster/keys/key-files.ts'
import { firstRootToken, newRootToken } from '../../src/features/cluster/keys/root-token.ts'
import { passwordSession } from '../../src/core/runtime/new-session.ts'
import { administrator } from '../../src/features/cluster/keys/administrator.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { unsealCluster } from '../../src/features/cluster/keys/unseal.ts'
import { renewCredentials } from '../../src/features/credentials/renew.ts'
import { logIn, logOut } from '../../src/features/login/login.ts'
import { applyHub } from '../../src/api/index.ts'
import { issueCertificate } from '../../src/base/system/issue-certificate.ts'
import { decryptWith } from '../../src/base/encryption/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { changeGroup, changePerson } from '../../src/features/people/people.ts'
import { requestVault } from '../../src/vault/typed-request.ts'
import {
  appRoleToken,
  capabilitiesSelf,
  deletePolicy,
  listSecrets,
  lookupSelf,
  readRateLimit,
  staticToken,
  VaultClient,
  writePolicy,
} from '../../src/vault/index.ts'
import { failureOf, type KeyedCluster, keyedCluster, PASSWORD } from '../support/cluster-hub.helper.ts'
import { previewIn } from '../support/dry-run.helper.ts'
import { startOidcIssuer } from '../vault/oidc.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

async function signIn(hub, how) {
  const authenticate = async (at) => passwordSession(at, administrator(how.admin), await how.password(false))
  return (await logIn(hub, { ...how, authenticate })).session
}

const DAY = 86_400_000
const EDIT = { kind: 'add', role: 'edit', projects: 'all' } as const
let c: KeyedCluster

const read = (path: string): string => readFileSync(c.at(path), 'utf8')
const preview = (words: string, input?: string) => previewIn(c.at(''), () => c.run(`${words} --dry-run`, input))
const held = (path: string): string => read(`.plenum/credentials/prod/${path}`)
const as = (role: string) =>
  appRoleToken({
    mount: 'approle',
    roleId: sensitive(held(`${role}/role_id`)),
    secretId: sensitive(held(`${role}/secret_id`)),
    now: Date.now,
  })

/** Calls `then` after each write that Vault completes, before the caller receives the response. */
function afterWrites(then: (path: string) => void): void {
  const request = Reflect.get(VaultClient.prototype, 'request')
  vi.spyOn(VaultClient.prototype, 'request').mockImplementation(async function (
    this: VaultClient,
    method,
    path,
    options,
  ) {
    const answer = await request.call(this, method, path, options)
    if (method !== 'GET' && method !== 'LIST' && !path.includes('lookup')) then(path)
    return answer
  })
}

afterEach(() => {
  vi.restoreAllMocks()
  vi.stubEnv('VAULT_TOKEN', undefined)
})

describe('a node with Shamir shares', () => {
  beforeAll(async () => {
    c = await keyedCluster(1, { seal: 'shamir' })
  })
  afterAll(() => c.stop())

  it('is not initialised with a bad holder, threshold or folder', async () => {
    const refusal = (options: object) => failureOf(initCluster(c.hub, { ...c.how(), ...options }))
    mkdirSync(c.at('old'))
    writeFileSync(c.at('old/share-1.age'), 'older')
    expect(await refusal({ keys: c.at('old') })).toMatch(/^cluster-keys-present/)
    expect(await refusal({ keys: c.at('a.pub/keys') })).toMatch(/ENOTDIR/)
    expect(await refusal({ rootHolder: c.at('a.key') })).toMatch(/^recipient-unusable/)
    for (const threshold of [1, 4]) expect(await refusal({ threshold })).toMatch(/^call-wrong/)
    expect(await failureOf(unsealCluster(c.hub, c.how()))).toMatch(/^cluster-uninitialised/)
  })

  it('is rejected if its certificate has expired or is for another host', async () => {
    const good = read('cluster/prod/bao-1/node.pem')
    const ca = { certificate: read('cluster/prod/ca.pem'), key: read('cluster/prod/ca.key') }
    const order = {
      names: ['127.0.0.1'],
      commonName: 'x',
      key: read('cluster/prod/bao-1/node.key'),
      days: 9,
      now: Date.now(),
      random: randomBytes,
    }
    for (const [why, fault] of Object.entries({
      'has expired': { now: Date.now() - 10 * DAY },
      'does not match the host name': { names: ['other.example.com'] },
    })) {
      const bad = await issueCertificate(ca, { ...order, ...fault })
      await c.restart('bao-1', () => bad, 'node.pem')
      expect(await failureOf(initCluster(c.hub, c.how()))).toMatch(new RegExp(`^cluster-node-certificate.*${why}`))
    }
    await c.restart('bao-1', () => good, 'node.pem')
  })

  it('is not initialised by a dry run', async () => {
    // A dry run connects only to a trusted server.
    await c.run('status --trust')
    const init = 'init --holder a.pub --holder b.pub --holder c.pub'
    expect(await preview(init)).toMatch(/3 unseal key shares and a threshold of 2[^]*share-3.pgp[^]*root-token.age/)
    expect((await c.run(`${init} --keys old --dry-run`)).stderr).toContain('[cluster-keys-present]')
    expect(await c.run(`${init} --keys a.pub/keys --dry-run`)).toMatchObject({ status: 1 })
    expect((await c.run('unseal --identity a.key --dry-run')).stderr).toContain('[cluster-uninitialised]')
  })

  it('is initialised once, and each holder can decrypt one share', async () => {
    expect(await c.run('init --holder a.pub --holder b.pub --holder c.pub')).toMatchObject({ status: 0 })
    expect(await failureOf(initCluster(c.hub, c.how()))).toMatch(/^cluster-initialised/)
    for (const name of ['a', 'b', 'c'])
      expect(await openKeyFiles(c.at('cluster/prod/keys'), 'share', c.identities(name))).toHaveLength(1)
    expect(await failureOf(firstRootToken(c.hub, { ...c.how(), identities: c.identities('b') }))).toMatch(
      /^cluster-keys-closed/,
    )
  })

  it('accepts shares from one holder at a time, and rejects wrong ones', async () => {
    await c.restart('bao-1')
    expect(await preview('unseal --identity b.key --identity c.key')).toMatch(/submit 2 key shares .* needs 2 more/)
    const first = () => failureOf(unsealCluster(c.hub, { ...c.how(), shares: c.identities('a') }))
    expect(await first()).toMatch(/^cluster-sealed.*1 of 2/)
    expect(await first()).toMatch(/^cluster-sealed.*1 of 2/)
    expect((await c.run('unseal --shares -', randomBytes(33).toString('hex'))).stderr).toContain('[unseal-shares]')
    expect(await first()).toMatch(/^cluster-sealed.*1 of 2/)
    expect(await c.run('unseal --shares cluster/prod/keys/share-3.pgp --identity c.key')).toMatchObject({ status: 0 })
  })

  it('is not hardened without confirmation, or with a short password', async () => {
    const writes: string[] = []
    afterWrites((path) => writes.push(path))
    expect(await hardenCluster(c.hub, { ...c.how(), approve: async () => false })).toMatchObject({
      outcome: 'declined',
      rootEnded: false,
    })
    expect(await failureOf(hardenCluster(c.hub, { ...c.how(), password: async () => sensitive('short') }))).toMatch(
      /^call-wrong/,
    )
    // Asking for permissions is a POST, but changes nothing.
    expect(writes.filter((path) => path !== 'sys/capabilities-self')).toEqual([])
  })

  it('is not hardened by a dry run, which prints no root token', async () => {
    const harden = () => preview('harden --identity a.key --password-file - --yes', PASSWORD)
    const steps = await harden()
    expect(steps).toMatch(/would make admin an administrator[^]*revoke the root token/)
    expect(await harden()).toBe(steps)
    expect(await preview('root-token --identity a.key')).toBe(
      'would print the initial root token, which is still valid\n',
    )
    expect(await preview('unseal')).toBe('')
  })

  it('is hardened by repeated runs that are interrupted after each write, and stores no value', async () => {
    const seen = new Set<string>()
    afterWrites((path) => {
      if (seen.size < seen.add(path).size) throw new Error('cut off')
    })
    let failure = 'cut off'
    const harden = () =>
      withEveryLogin(c.at('.'), 'prod', () => hardenCluster(c.hub, c.how()), ['backup', 'monitor', 'renew'])
    while (failure.includes('cut off')) failure = await failureOf(harden())
    expect(failure).toBe('none')
    expect([...seen]).toEqual(expect.arrayContaining(['sys/mounts/secret', 'auth/token/revoke-self']))
    expect(await failureOf(firstRootToken(c.hub, c.how()))).toMatch(/^cluster-root-refused/)
    expect(await hardenCluster(c.hub, c.how())).toMatchObject({ outcome: 'unchanged', issued: [] })
    expect(await c.ask((client) => listSecrets(client, 'secret', ''))).toEqual(['plenum/'])
    expect(await c.ask(readRateLimit)).toMatchObject({ rate: 5000 })
  })

  it("lets the administrator continue, and apply does not change the timers' roles", async () => {
    vi.stubEnv('SHOP_KEY', 'canary-value')
    expect((await applyHub(c.hub, { ...c.how(), approve: async () => true })).plan).toMatchObject({
      changes: [{ kind: 'variable' }],
      unmanaged: [],
    })
    expect((await changePerson(c.hub, 'analyst', EDIT, c.how())).outcome).toBe('changed')
    const { status, stdout } = await c.run('status')
    expect(status).toBe(0)
    expect(stdout).toMatch(
      /active, [\d.]+, certificate expires \d{4}[^]*bao-1 {2}voter[^]*ci {2}valid, expires[^]*backup +none/,
    )
  })

  it('renews expiring credentials unattended, with a role that cannot read secrets', async () => {
    const { token } = await signIn(c.hub, c.how())
    await logOut(c.hub, c.how())
    expect(await failureOf(c.ask(lookupSelf, staticToken(token)))).toMatch(/^vault-denied/)
    expect((await renewCredentials(c.hub, c.how())).issued).toEqual([])
    const later = { ...c.how(), now: Date.now() + 80 * DAY }
    const [before, old] = [held('ci/secret_id'), as('ci')]
    const { credentials } = await listCredentials(c.hub, later)
    expect(credentials.filter(({ state }) => state === 'ending')).toMatchObject([{ name: 'ci' }, { name: 'renew' }])
    expect(credentials.filter(({ kind }) => kind === 'certificate').map(({ name }) => name)).toEqual([
      'authority',
      'bao-1',
      'server',
    ])
    expect(await renewCredentials(c.hub, later)).toMatchObject({ issued: ['ci', 'renew'], denied: [] })
    expect(held('ci/secret_id')).not.toBe(before)
    for (const tokens of [old, as('ci')]) expect((await c.ask(lookupSelf, tokens)).policies).toContain('plenum-keys-ci')
    const closed = [
      'secret/data/airflow/variables/shop_key',
      ...['renew', 'operator/secret-id', 'airflow/secret-id', 'backup/secret-id'].map(
        (one) => `auth/approle/role/plenum-keys-${one}`,
      ),
    ]
    expect([...(await c.ask((client) => capabilitiesSelf(client, closed), as('renew'))).values()]).toEqual(
      closed.map(() => ['deny']),
    )
    // The role can read its own policy to check whether it is revoked, but cannot change it.
    const own = await c.ask((client) => capabilitiesSelf(client, ['sys/policies/acl/plenum-keys-renew']), as('renew'))
    expect([...own.values()]).toEqual([['read']])
  })

  it("needs the administrator to renew Airflow's invalid credentials, which updates its settings", async () => {
    writeFileSync(c.at('.plenum/credentials/prod/airflow/secret_id'), 'unknown')
    expect((await clusterStatus(c.hub, c.how())).errors).toMatchObject([{ code: 'credentials-ending' }])
    expect((await renewCredentials(c.hub, c.how())).denied).toEqual(['airflow'])
    expect(await c.run('login --admin --password-file -', `${PASSWORD}\r\n`)).toMatchObject({ status: 0, stdout: '' })
    for (const command of ['renew', 'harden'])
      expect(await preview(command)).toContain('would issue a secret ID for role plenum-keys-airflow')
    expect((await renewCredentials(c.hub, c.how())).issued).toEqual(['airflow'])
    expect(held('airflow/backend_kwargs.json')).toContain(held('airflow/secret_id'))
  })

  it('keeps its files, certificates, tokens and process in a dry run', async () => {
    expect(await preview('config --new-ca --yes')).toMatch(
      /would replace cluster.prod.ca.pem[^]*credential folder of role ci/,
    )
    expect(await preview('renew --force --deploy false')).toMatch(/certificate of bao-1[^]*--deploy command for bao-1/)
    expect(await preview('renew --schedule cron')).toContain('would write schedule/plenum-renew')
    expect(await preview('down')).toMatch(/^would stop bao-1 \(PID \d+\)/)
    expect(await preview('root-token --generate --identity a.key --identity b.key')).toContain('from 2 key shares')
    expect((await c.run('root-token --generate --identity a.key --dry-run')).stderr).toContain('[unseal-shares]')
    expect(await clusterStatus(c.hub, c.how())).toMatchObject({ rootTokens: 0, errors: [] })
  })

  it("creates a root token from a quorum, and keeps it while the administrator's policy is too weak", async () => {
    expect(await failureOf(newRootToken(c.hub, { ...c.how(), shares: c.identities('a') }))).toMatch(
      /^unseal-shares: 2 different/,
    )
    const shares = async () => ['a1', 'b2'].map((byte) => sensitive(byte.repeat(33)))
    expect(await failureOf(newRootToken(c.hub, { ...c.how(), shares }))).toMatch(/^unseal-shares.*reject/)
    vi.stubEnv('VAULT_TOKEN', (await newRootToken(c.hub, c.how())).reveal())
    await c.ask((client) => writePolicy(client, 'cluster-admin', 'path "*" { capabilities = ["read"] }'))
    expect(await failureOf(hardenCluster(c.hub, c.how()))).toMatch(/the root token was not revoked/)
    expect((await clusterStatus(c.hub, c.how())).rootTokens).toBe(1)
    await c.ask((client) => deletePolicy(client, 'cluster-admin'))
    expect((await hardenCluster(c.hub, c.how())).rootEnded).toBe(true)
  })

  it('can be recovered when the password is lost', async () => {
    await logOut(c.hub, c.how())
    expect(await preview('harden --password-file -', PASSWORD)).toContain('if they are out of date')
    const generate = await c.run('root-token --generate --identity a.key --identity c.key --dry-run')
    expect(generate.stderr).toContain('[cluster-root-refused]')
    expect(await failureOf(newRootToken(c.hub, c.how()))).toMatch(/^cluster-root-refused/)
    await c.restart('bao-1', (text) =>
      text.replace('listener "tcp" {', '$&\n  disable_unauthed_generate_root_endpoints = false'),
    )
    await unsealCluster(c.hub, c.how())
    vi.stubEnv('VAULT_TOKEN', (await c.run('root-token --generate --identity a.key --identity c.key')).stdout.trim())
    expect(await c.run('harden --password-file - --yes', `${PASSWORD}-new\n`)).toMatchObject({ status: 0 })
    vi.stubEnv('VAULT_TOKEN', undefined)
    expect((await clusterStatus(c.hub, c.how())).rootTokens).toBe(0)
    expect(await failureOf(signIn(c.hub, c.how()))).toMatch(/^cluster-sign-in/)
  })

  it('leaks no share, initial root token or password to a file or the output', async () => {
    const open = (kind: 'share' | 'root-token') =>
      openKeyFiles(c.at('cluster/prod/keys'), kind, c.identities('a', 'b', 'c'))
    const secrets = [...(await open('share')), ...(await open('root-token'))].map((one) => one.reveal())
    expect([...secrets, PASSWORD].map((secret) => c.hasLeaked(secret))).toEqual([false, false, false, false, false])
  })
})

describe('a node that unseals itself', () => {
  afterEach(() => c.stop())

  it('returns a share that cannot be written to its file, and is not hardened without an audit device', async () => {
    c = await keyedCluster(1)
    await c.restart('bao-1', (text) => text.replaceAll(/^audit [^]*?^}/gm, ''))
    afterWrites(() => mkdirSync(c.at('cluster/prod/keys/share-2.age')))
    const files: KeyFile[] = []
    expect(await initCluster(c.hub, { ...c.how(), handOut: (all) => files.push(...all) })).toMatchObject({
      kind: 'recovery',
    })
    vi.restoreAllMocks()
    const share = await decryptWith(c.identities('b'), Buffer.from(files[1]?.unwritten?.message ?? ''))
    expect(String(share)).toMatch(/^[0-9a-f]{66}\n$/)
    expect(await failureOf(hardenCluster(c.hub, c.how()))).toMatch(/^cluster-audit-devices/)
  })

  it('gets recovery keys after it initialises itself, and OIDC for its users', async () => {
    c = await keyedCluster(1)
    const { folder } = c.nodes
    const [compose = ''] = folder.nodes.map((node) => serverConfig({ ...folder, platform: 'compose' }, node))
    writeFileSync(c.at('cluster/prod/bao-1/admin.password'), PASSWORD)
    await c.restart('bao-1', (text) => text + compose.slice(compose.indexOf('initialize "')))
    const how = { ...c.how(), identities: undefined }
    await vi.waitFor(() => signIn(c.hub, how), { timeout: 60_000, interval: 500 })
    expect(await failureOf(hardenCluster(c.hub, how))).toMatch(/^cluster-no-recovery-keys/)
    await initCluster(c.hub, how)
    expect(readdirSync(c.at('cluster/prod/keys'))).toEqual([
      '.gitignore',
      'key-set.json',
      'share-1.age',
      'share-2.age',
      'share-3.pgp',
    ])
    const issuer = await startOidcIssuer()
    onTestFinished(() => issuer.close())
    await hardenCluster(c.hub, {
      ...how,
      oidc: { issuer: issuer.address, id: 'vault', secret: sensitive('canary-of-oidc') },
    })
    await changeGroup(c.hub, 'desk', EDIT, how)
    issuer.signInAs('member@example.com', ['desk'])
    const member = await c.ask(async (client) => {
      const begun = await requestVault(client, 'POST', 'auth/oidc/oidc/auth_url', {
        body: { role: 'plenum-keys', redirect_uri: 'http://localhost:8250/oidc/callback' },
      })
      const { headers } = await fetch(begun.body.at('data').at('auth_url').string(), { redirect: 'manual' })
      return requestVault(client, 'GET', 'auth/oidc/oidc/callback', {
        query: Object.fromEntries(new URL(headers.get('location') ?? '').searchParams),
      })
    })
    expect(member.body.at('auth').at('identity_policies').strings().join()).toContain('edit')
    expect(c.hasLeaked('canary-of-oidc')).toBe(false)
    expect((await c.ask(lookupSelf, staticToken(await newRootToken(c.hub, how)))).policies).toEqual(['root'])
  })
})
