/**
 * Runs the pods that Plenum generates for its own commands, with a real API server and a real Vault on raft with TLS.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { rootCertificates } from 'node:tls'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { locateVault } from '../../src/core/runtime/endpoint.ts'
import type { KeyedCluster } from '../support/cluster-hub.helper.ts'
import { runPlenum, startPlenum } from '../support/plenum.helper.ts'
import { freePort } from '../ports.helper.ts'
import { CHART, type Cluster, type Manifest, NO_CLUSTER } from './cluster.helper.ts'
import { prepareVault, startServers } from './hardened-vault.helper.ts'
import { prepareContainer } from './pod.helper.ts'

let cluster: Cluster
let c: KeyedCluster
let port: number
const RESTRICTED = { 'pod-security.kubernetes.io/enforce': 'restricted' }
const BACKUP = 'plenum-backup-keys-prod'
const JOB = '--schedule kubernetes --image plenum:1 --namespace jobs'

const plenum = (words: string, env: NodeJS.ProcessEnv = {}) =>
  runPlenum([...words.split(' '), '-e', 'prod'], { cwd: c.at('.'), env: { ...process.env, ...env } })
const manifests = (text: string): Manifest[] => parseAllDocuments(text, { version: '1.1' }).map((one) => one.toJS())

beforeAll(async () => {
  if (NO_CLUSTER !== undefined) return
  ;[cluster, c] = await startServers()
  port = await freePort()
  await prepareVault(cluster, c)
  await Promise.all(['jobs', 'airflow'].map((name) => cluster.createNamespace(name, RESTRICTED)))
  writeFileSync(c.at('.env'), 'SHOP_KEY=canary-value\n')
  mkdirSync(c.at('projects'))
  writeFileSync(
    c.at('projects/mill.yaml'),
    'owner: mill@example.com\nvariables:\n  mill_key: { generate: {}, rotate: { every: 1s, by: generate } }\n',
  )
  const text = readFileSync(c.at('plenum.yaml'), 'utf8')
  writeFileSync(
    c.at('plenum.yaml'),
    text
      .replace('provider: "4.8"', '$&, backend: provider')
      .replace('projects:\n', 'env_files: [.env]\n$&  mill: { file: projects/mill.yaml }\n')
      .trimEnd(),
  )
  appendFileSync(
    c.at('plenum.yaml'),
    `\n      airflow_auth: { kubernetes: { service_accounts: [airflow-*], namespaces: [airflow], audience: vault } }
    agent: { image: 'plenum:1', ports: { airflow: ${port} } }\n`,
  )
  expect(await plenum('apply --yes')).toMatchObject({ status: 0 })
}, 180_000)

afterAll(() => Promise.all([cluster?.stop(), c?.stop()]))

/**
 * Creates the objects in a job's files and then the job's pod, because the pod security level is enforced only on pods.
 */
async function install(stdout: string): Promise<Manifest> {
  const objects = JSON.parse(stdout).files.flatMap((file: string) => manifests(readFileSync(file, 'utf8')))
  for (const one of objects) {
    const group = one.apiVersion === 'v1' ? 'api' : 'apis'
    const path = `/${group}/${one.apiVersion}/namespaces/jobs/${one.kind.toLowerCase()}s?fieldValidation=Strict`
    await cluster.request('POST', path, one)
  }
  const { metadata, spec } = objects.at(-1)
  return cluster.request('POST', '/api/v1/namespaces/jobs/pods', { ...spec.jobTemplate.spec.template, metadata })
}

async function runPod(pod: Manifest, root: string, more: NodeJS.ProcessEnv = {}) {
  const { env, args, at } = await prepareContainer(cluster, 'jobs', pod, c.at(root))
  const ran = await runPlenum(args, {
    cwd: at(pod.spec.containers[0].workingDir),
    env: { ...env, HOME: at('/tmp'), ...more },
  })
  return { ...ran, at }
}

describe('a CronJob with its own service account', () => {
  it('backs up to its volume, and no other account can log in with its role', async ({ skip }) => {
    skip(NO_CLUSTER !== undefined, NO_CLUSTER)
    const flags = `--to /var/backups/plenum --recipient ${c.at('a.pub')} --hub ${c.at('.')} --prove-every 0`
    const written = await plenum(`backup ${flags} ${JOB} --json`, {
      VAULT_ADDR: `${(await locateVault(c.hub)).address}/`,
    })
    expect(written).toMatchObject({ status: 0 })
    expect(written.stderr).not.toContain('warning')
    const pod = await install(written.stdout)
    const claims = pod.spec.volumes.flatMap((one: Manifest) => one.persistentVolumeClaim?.claimName ?? [])
    expect(claims).toEqual([BACKUP])
    for (const text of [c.at('.'), 'canary-value', 'PRIVATE KEY'])
      expect(readFileSync(c.at(`schedule/${BACKUP}.yaml`), 'utf8')).not.toContain(text)

    // `apply` must not change the role, although plenum.yaml does not declare it.
    expect(await plenum('apply --yes')).toMatchObject({ status: 0, stderr: expect.not.stringContaining('outdated') })
    // A command with a typo in the namespace must not change the role either.
    const typo = await plenum(`backup ${flags} ${JOB}s`)
    expect([typo.status, typo.stderr]).toEqual([
      1,
      expect.stringMatching(/is bound to the account jobs\/[^]*--overwrite-role/),
    ])
    expect(readFileSync(c.at(`schedule/${BACKUP}.yaml`), 'utf8')).not.toContain('jobss')
    const ran = await runPod(pod, 'backup-pod')
    expect(ran).toMatchObject({ status: 0 })
    expect(existsSync(ran.at(`/var/backups/plenum/${JSON.parse(ran.stdout).backup.name}.snap.age`))).toBe(true)

    const other = await runPod({ ...pod, spec: { ...pod.spec, serviceAccountName: 'default' } }, 'other-pod')
    expect([other.status, readdirSync(other.at('/var/backups/plenum'))]).toEqual([1, []])
    expect(other.stderr).toContain('service account name not authorized')

    expect(await plenum(`backup ${flags} ${JOB}`)).toMatchObject({ status: 0 })
    expect(await plenum(`backup ${flags} ${JOB}s --overwrite-role`)).toMatchObject({ status: 0 })
    expect(readFileSync(c.at(`schedule/${BACKUP}.yaml`), 'utf8')).not.toContain('--overwrite-role')
    expect((await runPod(pod, 'backup-pod')).stderr).toMatch(
      /namespace not authorized[^]*was moved, revoked or deleted/,
    )

    writeFileSync(c.at('other-ca.pem'), rootCertificates[0] ?? '')
    const distrusting = await runPod(pod, 'backup-pod', { VAULT_CACERT: c.at('other-ca.pem') })
    expect(distrusting.stderr).toContain("this CronJob has its own copy of Vault's CA")
  })

  it("rotates with the rules in a project's own file, and uses no secret ID", async ({ skip }) => {
    skip(NO_CLUSTER !== undefined, NO_CLUSTER)
    const written = await plenum(`rotate --due --after 0s ${JOB} --json`)
    expect(written).toMatchObject({ status: 0 })
    expect(existsSync(c.at('.plenum/credentials/prod/rotate'))).toBe(false)
    const pod = await install(written.stdout)
    const rotations = async () => JSON.parse((await runPod(pod, 'rotate-pod')).stdout).rotations
    await expect.poll(rotations, { timeout: 60_000 }).toMatchObject([{ id: 'mill_key', status: 'rotated' }])
    expect(await runPod(pod, 'rotate-pod')).toMatchObject({ status: 0 })

    const rule = 'rotate: { every: 1s, by: generate }'
    const mill = readFileSync(c.at('projects/mill.yaml'), 'utf8').replace('1s', '2s')
    writeFileSync(c.at('projects/mill.yaml'), `${mill}  mill_pin: { generate: {}, ${rule} }\n`)
    const manifest = c.at(`schedule/${BACKUP}.yaml`)
    const withOtherCa = manifests(readFileSync(manifest, 'utf8')).find(({ kind }) => kind === 'ConfigMap')
    for (const key of Object.keys(withOtherCa.data))
      if (key.endsWith('ca.pem')) withOtherCa.data[key] = rootCertificates[0]
    writeFileSync(manifest, JSON.stringify(withOtherCa))
    const applied = await plenum('apply --yes')
    expect(applied.stderr).toContain('plenum-rotate-keys-prod.yaml has an outdated copy of projects/mill.yaml')
    expect(applied.stderr).toContain(`${BACKUP}.yaml has an outdated copy of projects/mill.yaml, Vault's CA`)
    const outdated = await runPod(pod, 'rotate-pod')
    expect([outdated.status, JSON.parse(outdated.stdout).errors]).toMatchObject([
      1,
      [{ code: 'job-outdated', message: expect.stringContaining('variable mill_key, variable mill_pin') }],
    ])

    expect(await plenum('revoke rotate --yes')).toMatchObject({ stderr: expect.not.stringContaining('error') })
    const revoked = await runPod(pod, 'rotate-pod')
    expect([revoked.status, revoked.stderr]).toEqual([
      1,
      expect.stringContaining('possibly through `plenum revoke rotate'),
    ])
    expect(revoked.stderr).not.toContain('as the operator')
  })
})

it("serves a lookup from the sidecar of the chart's worker", async ({ skip }) => {
  skip(NO_CLUSTER !== undefined, NO_CLUSTER)
  const { stdout, stderr } = await plenum('airflow config helm')
  expect(stderr).not.toContain('agent')
  writeFileSync(c.at('values.yaml'), stdout)
  const objects = manifests(await cluster.helm(['template', 'airflow', CHART, '-f', c.at('values.yaml')]))
  const named = (name: string, ...kinds: string[]): Manifest =>
    objects.find((one) => one?.metadata.name === name && kinds.includes(one.kind))
  await cluster.request('POST', '/api/v1/namespaces/airflow/serviceaccounts', named('airflow-worker', 'ServiceAccount'))
  const { metadata, spec } = named('airflow-worker', 'Deployment', 'StatefulSet').spec.template
  const agent = spec.initContainers.at(-1)
  // The chart's own containers do not meet the restricted security level by default, so replace them with a second copy
  // of the agent's container.
  const { restartPolicy, ...main } = agent
  await cluster.request('POST', '/api/v1/namespaces/airflow/pods', {
    metadata: { name: 'worker' },
    spec: { ...spec, initContainers: [agent], containers: [{ ...main, name: 'main' }] },
  })
  expect(restartPolicy).toBe('Always')
  const { env, args } = await prepareContainer(cluster, 'airflow', { metadata, spec }, c.at('worker-pod'), agent.name)
  const started = startPlenum(args, { env })
  onTestFinished(async () => void (started.child.kill(), await started.ended))
  await expect.poll(() => started.stderr(), { timeout: 60_000 }).toContain('serving')
  execFileSync(process.execPath, agent.startupProbe.exec.command.slice(1))

  const variable = spec.containers[0].env.find(({ name }: Manifest) => name === 'AIRFLOW__SECRETS__BACKEND_KWARGS')
  const { url, token, mount_point: mount, variables_path: path } = JSON.parse(variable.value)
  const answer = await fetch(`${url}/v1/${mount}/data/${path}/shop_key`, { headers: { 'X-Vault-Token': token } })
  expect(await answer.json()).toMatchObject({ data: { data: { value: 'canary-value' } } })
  // The init containers start before the agent, so the backend settings must log in to Vault directly.
  expect(JSON.parse(parse(stdout).config.secrets.backend_kwargs).auth_type).toBe('kubernetes')
})
