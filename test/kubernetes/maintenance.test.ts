/** Applies the folder from `plenum monitor manifests` to a real API server, and runs its containers against Vault on raft. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { request } from 'undici'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { openKeyFiles } from '../../src/features/cluster/index.ts'
import { freePort } from '../ports.helper.ts'
import type { KeyedCluster } from '../support/cluster-hub.helper.ts'
import { runPlenum, startPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { type Cluster, type Manifest, NO_CLUSTER } from './cluster.helper.ts'
import { prepareVault, startServers } from './hardened-vault.helper.ts'
import { prepareContainer } from './pod.helper.ts'

const [SPACE, SERVICE, UI] = ['plenum-keys-prod', 'plenum-maintenance-keys-prod', 'plenum-ui-keys-prod']
const RESOURCES = 'deploy/plenum-prod/resources.yaml'
const SOON = { timeout: 90_000, interval: 500 }
let cluster: Cluster
let c: KeyedCluster
let declared: Manifest
let port: number

const plenum = (words: string, cwd = '.', env: NodeJS.ProcessEnv = {}) =>
  runPlenum([...words.split(' '), '-e', 'prod'], { cwd: c.at(cwd), env: { ...process.env, ...env } })
const vault = (method: 'GET' | 'POST' | 'LIST', path: string, body?: Manifest): Promise<Manifest> =>
  c.ask(async (client) => (await client.request(method, path, { body })).body)
const roles = async (): Promise<string[]> => (await vault('LIST', 'auth/kubernetes/role')).data.keys
const read = (path: string): string => readFileSync(c.at(path), 'utf8')
const generated = (kind: string): Manifest[] =>
  parseAllDocuments(read(RESOURCES))
    .map((one) => one.toJS())
    .filter((one) => one.kind === kind)
const metrics = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
const status = async (name: string): Promise<Manifest> =>
  JSON.parse((await plenum('status --json')).stdout).sections.find((one: Manifest) => one.name === name)

function declare(change?: (maintenance: Manifest, target: Manifest) => unknown): void {
  const hub = structuredClone(declared)
  change?.(hub.environments.prod.maintenance, hub.environments.prod.vault)
  writeFileSync(c.at('plenum.yaml'), stringify(hub))
}

beforeAll(async () => {
  if (NO_CLUSTER !== undefined) return
  ;[cluster, c] = await startServers()
  port = await freePort()
  await prepareVault(cluster, c)
  writeFileSync(c.at('.env'), 'SHOP_KEY=canary-value\n')
  declared = { ...parse(read('plenum.yaml')), env_files: ['.env'] }
  declared.projects.shop.variables.shop_pin = { generate: {}, rotate: { every: '1s', by: 'generate' } }
  declared.environments.dev = { vault: 'embedded' }
  const { prod } = declared.environments
  writeFileSync(c.at('ca.pem'), read(prod.vault.ca_cert) + read('cluster/prod/ca.key'))
  prod.vault.ca_cert = 'ca.pem'
  prod.vault.airflow_auth = {
    kubernetes: { service_accounts: ['airflow-*'], namespaces: ['airflow'], audience: 'vault' },
  }
  prod.maintenance = {
    backup: { to: c.at('volume'), recipients: ['a.pub'] },
    retire_after: '1s',
    interval: '2s',
    listen: `127.0.0.1:${port}`,
    skip: ['review'],
    kubernetes: { image: 'plenum:1', server_image: 'hashicorp/vault:2.0.1', ui_url: 'https://plenum.example.com' },
  }
  declare()
  expect(await plenum('apply --yes')).toMatchObject({ status: 0 })
}, 180_000)

beforeEach(({ skip }) => {
  skip(NO_CLUSTER !== undefined, NO_CLUSTER)
  declare()
})

afterAll(() => Promise.all([cluster?.stop(), c?.stop()]))

/** The Pod Security level is enforced only on pods, so this submits the Deployment's pod too. */
async function podOf(name: string) {
  const { template } = (await cluster.request('GET', `/apis/apps/v1/namespaces/${SPACE}/deployments/${name}`)).spec
  await cluster.request('POST', `/api/v1/namespaces/${SPACE}/pods?dryRun=All`, { ...template, metadata: { name } })
  const [container] = template.spec.containers
  // These paths stay as they are, because moving them would change the pod's plenum.yaml.
  container.volumeMounts = container.volumeMounts.filter((one: Manifest) => !['tmp', 'output'].includes(one.name))
  const prepare = () => prepareContainer(cluster, SPACE, template, c.at(name))
  const { env, args, at } = await prepare()
  const start = (...more: string[]) => {
    const started = startPlenum([...args, ...more], {
      cwd: at('/hub'),
      env: { ...env, HOME: at('/home'), PATH: '/usr/bin:/bin' },
    })
    const stop = async () => void (started.child.kill(), await started.ended)
    onTestFinished(stop)
    return { log: () => started.stderr(), stop }
  }
  return { spec: template.spec, at, prepare, start }
}

it.for<[string, Parameters<typeof declare>[0]]>([
  ['shared with Airflow', (one) => (one.kubernetes.namespace = 'airflow')],
  ['shared with other workloads', (one) => (one.kubernetes.namespace = 'default')],
  ['kubernetes.namespace', (one) => (one.kubernetes.namespace = 'Not A Name')],
  ['kubernetes.folder', (one) => (one.kubernetes.folder = 'a/../..')],
  ['kubernetes.ui_url', (one) => (one.kubernetes.ui_url = 'http://plenum.example.com')],
  ['did you mean storage', (one) => (one.kubernetes.storag = '1Gi')],
  ['test_every: 0', (one) => delete one.kubernetes.server_image],
  ['retire_after', (one) => delete one.retire_after],
  ['read-only', (one) => (one.backup.to = '/hub/backups')],
  ['is a private key', (one) => (one.backup.recipients = ['a.key'])],
  ['airflow_auth', (_, target) => delete target.airflow_auth],
])('writes nothing for settings that cannot work: %s', async ([text, change]) => {
  declare(change)
  const ran = await plenum('monitor manifests')
  expect([ran.status === 0, ran.stderr, existsSync(c.at('deploy'))]).toEqual([
    false,
    expect.stringContaining(text),
    false,
  ])
})

it("leaves a CronJob's role and a user's files alone, and changes nothing in a dry run", async () => {
  const job = 'rotate --due --schedule kubernetes --image plenum:1 --namespace jobs'
  expect(await plenum(job)).toMatchObject({ status: 0 })
  const before = await roles()
  expect(await plenum('monitor manifests')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('job-role-in-use'),
  })
  expect((await plenum('monitor manifests --overwrite-role --dry-run --trust')).stdout).toContain(
    `would write ${RESOURCES}`,
  )
  mkdirSync(c.at('own'))
  writeFileSync(c.at('own/kustomization.yaml'), 'resources: []\n')
  declare((one) => (one.kubernetes.folder = 'own'))
  expect(await plenum('monitor manifests --overwrite-role')).toMatchObject({ status: 2 })
  expect([await roles(), existsSync(c.at('deploy')), read('own/kustomization.yaml')]).toEqual([
    before,
    false,
    'resources: []\n',
  ])
})

it('writes the same folder in a clone, without secrets, and keeps the backups from being pruned', async () => {
  expect(await plenum('monitor manifests --overwrite-role')).toMatchObject({ status: 0 })
  await cluster.kubectl(['apply', '-k', dirname(c.at(RESOURCES))])
  expect(read(RESOURCES)).not.toMatch(/canary|PRIVATE KEY|kind: Secret/)
  expect(generated('Namespace')[0].metadata.labels).toEqual({ 'pod-security.kubernetes.io/enforce': 'restricted' })
  for (const kind of ['Namespace', 'PersistentVolumeClaim'])
    expect(Object.values(generated(kind)[0].metadata.annotations)).toEqual(['Prune=false,Delete=false', 'disabled'])

  mkdirSync(c.at('clone'))
  for (const file of ['plenum.yaml', 'ca.pem', 'a.pub'])
    writeFileSync(c.at(`clone/${file}`), read(file).replaceAll('\n', '\r\n'))
  const { auth } = await vault('POST', 'auth/token/create', { policies: ['plenum-keys-ci'] })
  expect(await plenum('monitor manifests', 'clone', { VAULT_TOKEN: auth.client_token })).toMatchObject({ status: 0 })
  expect(read(`clone/${RESOURCES}`)).toBe(read(RESOURCES))
})

it("gives each job only its own policy, and no role to the web UI's account", async () => {
  for (const role of ['backup', 'rotate', 'monitor'].map((job) => `plenum-keys-${job}`)) {
    const logIn = async (account: string) =>
      vault('POST', 'auth/kubernetes/login', { role, jwt: await cluster.tokenOf(SPACE, account, 'vault') })
    expect((await logIn(SERVICE)).auth.policies).toEqual(['default', role])
    await expect(logIn(UI)).rejects.toThrow('not authorized')
  }
})

it('serves the web UI for its own environment and address, and answers probes at any address', async () => {
  const [pod, own] = await Promise.all([podOf(UI), freePort()])
  expect(JSON.stringify(pod.spec)).not.toMatch(/secret|"serviceAccountToken|persistentVolumeClaim/)
  await expect.poll(pod.start(`--listen=127.0.0.1:${own}`).log, SOON).toContain('Ctrl-C')
  const get = async (path: string, headers = {}) => {
    const { statusCode, body } = await request(`http://127.0.0.1:${own}${path}`, { headers })
    await body.dump()
    return statusCode
  }
  const host = 'plenum.example.com'
  expect([
    await get(pod.spec.containers[0].readinessProbe.httpGet.path),
    await get('/v1/sys/internal/ui/mounts', { host, origin: `https://${host}` }),
    await get('/v1/sys/internal/ui/mounts', { host, origin: `http://${host}` }),
    await get('/v1/sys/internal/ui/mounts', { 'x-forwarded-host': host }),
    await get('/env/dev/v1/sys/internal/ui/mounts', { host }),
  ]).toEqual([200, 200, 403, 403, 404])
  expect((await plenum('people add ada --role read --project shop --yes')).stdout).toContain(`https://${host}/ui/prod`)
})

it('backs up and rotates, tests a restore when the keys arrive, and replaces a lost backup', async () => {
  const secret = { metadata: { name: `${SERVICE}-unseal` } }
  await cluster.request('POST', `/api/v1/namespaces/${SPACE}/secrets`, secret)
  const pod = await podOf(SERVICE)
  const [{ command, volumeMounts }] = pod.spec.initContainers
  const [{ mountPath }] = volumeMounts
  mkdirSync(c.at('image'))
  for (const file of [PROGRAMS.vault, '/bin/cp']) symlinkSync(file, c.at(`image/${basename(file)}`))
  execFileSync('/bin/sh', ['-c', command[2].replace(mountPath, pod.at(mountPath))], { env: { PATH: c.at('image') } })
  const first = pod.start()
  await expect.poll(first.log, SOON).toContain('PlenumBackupUnproven')
  expect(first.log()).toContain('unseal shares, but got 0')
  expect(await status('backup')).toMatchObject({
    state: 'problem',
    findings: [{ hint: expect.stringContaining(secret.metadata.name) }],
  })
  expect(first.log()).toMatch(/rotate: .*shop_pin/)
  declare((one) => (one.backup.test_every = 0))
  expect(await status('backup')).toMatchObject({ state: 'ok', summary: expect.stringContaining('not tested') })
  declare()

  const shares = await openKeyFiles(c.at('cluster/prod/keys'), 'share', c.identities('a', 'b'))
  const stringData = { shares: shares.map((one) => one.reveal()).join('\n') }
  await cluster.request('PUT', `/api/v1/namespaces/${SPACE}/secrets/${secret.metadata.name}`, { ...secret, stringData })
  await pod.prepare()
  await expect.poll(() => first.log().match(/backup succeeded/g)?.length, SOON).toBe(2)
  expect(await status('backup')).toMatchObject({ state: 'ok', summary: expect.not.stringContaining('not tested') })
  for (const text of ['canary', ...stringData.shares.split('\n')]) expect(first.log()).not.toContain(text)

  await first.stop()
  // A real pod cannot write there.
  rmSync(pod.at('/hub/.plenum'), { recursive: true })
  const second = pod.start()
  await expect.poll(metrics, SOON).toMatch(/^plenum_maintenance_problems\S* 0$/m)
  expect(await metrics()).not.toMatch(/^plenum_check_ok\S* 0$|check="audit"/m)
  expect(second.log()).not.toMatch(/backup:|Plenum[A-Z]/)
  expect(await status('maintenance')).toMatchObject({ state: 'note' })

  rmSync(pod.at(mountPath), { recursive: true })
  rmSync(c.at('volume'), { recursive: true })
  await expect.poll(second.log, SOON).toContain('backup succeeded')
  expect(readdirSync(c.at('volume')).join()).toContain('.snap.age')
}, 240_000)

it('reports an outdated folder, then an outdated pod, and rolls both pods', async () => {
  const before = generated('Deployment').map(({ spec }) => spec.template)
  const outdated = async () =>
    (await status('maintenance')).findings.filter((one: Manifest) => one.message.includes('outdated'))
  const hint = expect.stringContaining('plenum monitor manifests -e prod')
  cpSync(c.at('b.pub'), c.at('a.pub'))
  expect(await outdated()).toMatchObject([{ message: expect.stringContaining(dirname(RESOURCES)), hint }])
  expect((await plenum('apply --yes')).stderr).toContain(`${dirname(RESOURCES)} are outdated`)
  expect(await plenum('monitor invite --host ops-1')).toMatchObject({ status: 2, stderr: hint })
  await plenum('monitor manifests')
  expect(await outdated()).toMatchObject([{ message: expect.stringContaining(SERVICE), hint }])
  for (const { spec } of generated('Deployment')) expect(before).not.toContainEqual(spec.template)
})

it('does not undo a revocation, and ends the tokens that were issued during it', async () => {
  const jwt = await cluster.tokenOf(SPACE, SERVICE, 'vault')
  const logIn = async (): Promise<string> =>
    (await vault('POST', 'auth/kubernetes/login', { role: 'plenum-keys-rotate', jwt })).auth.client_token
  const may = async (token: string) =>
    (await vault('POST', 'sys/capabilities', { token, path: `secret/data/${c.hub.hub.vault.variables}/shop_pin` }))
      .capabilities
  expect(await may(await logIn())).toContain('read')
  expect(await plenum('revoke rotate --yes')).toMatchObject({ stderr: expect.stringContaining('auth/kubernetes') })
  expect(await plenum('monitor manifests')).toMatchObject({ status: 1 })
  const during = await logIn()
  expect(await may(during)).toEqual(['deny'])
  expect(await plenum('revoke rotate --lift --yes')).toMatchObject({
    status: 0,
    stderr: expect.not.stringContaining('systemd'),
  })
  await expect(may(during)).rejects.toThrow('invalid token')
  expect(await may(await logIn())).toContain('read')
})

it('needs no volume for a bucket, and takes the role away when backups are turned off', async () => {
  declare((one) => (one.backup.to = 's3://backups/plenum'))
  await plenum('monitor manifests')
  expect(generated('PersistentVolumeClaim')).toEqual([])
  expect(generated('Deployment')[0].spec.template.spec.containers[0].envFrom).toEqual([
    { secretRef: { name: SERVICE, optional: true } },
  ])
  declare((one) => delete one.backup)
  await plenum('monitor manifests')
  expect(await roles()).not.toContain('plenum-keys-backup')
})

it('in a confined hub, only warns about roles, still revokes, and monitors nothing that its pod cannot see', async () => {
  const policy = `path "auth/kubernetes/role/plenum-keys-rotate" { capabilities = ["deny"] }
    path "sys/policies/acl/plenum-keys-rotate" { capabilities = ["read"] }`
  await vault('POST', 'sys/policies/acl/hidden-role', { policy })
  const { auth } = await vault('POST', 'auth/token/create', { policies: ['plenum-keys-operator', 'hidden-role'] })
  const operator = { VAULT_TOKEN: auth.client_token }
  const closed = `https://127.0.0.1:${await freePort()}`
  declare((one, target) => {
    delete one.backup
    Object.assign(target, { confined: true, airflow_address: target.address, other_addresses: [closed] })
  })
  expect(await plenum('monitor manifests', '.', operator)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('administrator-needed'),
  })
  await cluster.kubectl(['apply', '-k', dirname(c.at(RESOURCES))])
  const pod = await podOf(SERVICE)
  pod.start()
  await expect.poll(metrics, SOON).toMatch(/check="backup"} 1$/m)
  expect(await metrics()).not.toMatch(/check="members"|^plenum_cluster_problems\S* [1-9]/m)
  const { stdout: script } = await plenum('revoke rotate --yes', '.', operator)
  expect(script).toMatch(/plenum-keys-rotate[^]*"deny"/)
})
