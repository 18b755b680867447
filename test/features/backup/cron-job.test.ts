/**
 * Tests the manifests that `--schedule kubernetes` writes without a Vault. The jobs themselves run in test/kubernetes.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { runPlenum } from '../../support/plenum.helper.ts'

const NAME = 'plenum-backup-quay-prod'
const POD_LOGIN = ', airflow_auth: { kubernetes: { service_accounts: [airflow-worker], namespaces: [airflow] } }'
let folder: string

function declare(more = ''): void {
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: quay\nairflow: { version: "3.3", provider: "4.8" }
environments: { prod: { vault: { address: "https://vault.example.com"${more} } } }
projects: { cranes: { variables: { cranes_greeting: hello } } }\n`,
  )
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-cron-job-'))
  declare()
  writeFileSync(join(folder, 'backup.pub'), await identityToRecipient(await generateX25519Identity()))
})
afterEach(() => rmSync(folder, { recursive: true }))

const backup = (words: string, env = {}) =>
  runPlenum(`backup -e prod --recipient backup.pub ${words}`.split(' '), { cwd: folder, env: { HOME: folder, ...env } })
const schedule = (words: string, env = {}) => backup(`--schedule kubernetes --image plenum:1 ${words}`, env)
const text = (): string => readFileSync(join(folder, `schedule/${NAME}.yaml`), 'utf8')
const pod = () => parseAllDocuments(text()).at(-1)?.toJS().spec.jobTemplate.spec.template.spec
const claims = (): string[] => [...text().matchAll(/claimName: (.*)/g)].map(([, name = '']) => name)

it.each([
  ['--to s3://backups/plenum', ['plenum-hub']],
  ['--to /var/backups/plenum', ['plenum-hub', NAME]],
  ['--to ../backups --namespace jobs', [NAME]],
  ['--to s3://backups/plenum --namespace jobs', []],
  ['--to backups --namespace jobs', ['plenum-hub']],
  ['--to s3://backups/plenum --seal seal.hcl --namespace jobs', ['plenum-hub']],
])('%s mounts the volume claims %j', async (words, expected) => {
  expect(await schedule(words)).toMatchObject({ status: 0 })
  expect(claims()).toEqual(expected)
  // An fsGroup would change the permissions of the files on the hub's volume.
  expect(pod().securityContext?.fsGroup).toBe(expected.join() === NAME ? 1000 : undefined)
})

it.each([
  ['--to /', "cannot mount the pod's volume at /"],
  ['--to /tmp/', "cannot mount the pod's volume at /tmp"],
  ['--to /usr/backups', "cannot mount the pod's volume at /usr/backups"],
  ['--to /backups --namespace Jobs', 'lower-case'],
])('rejects %s and writes nothing', async (words, message) => {
  expect(await schedule(words)).toMatchObject({ status: 2, stderr: expect.stringContaining(message) })
  expect(existsSync(join(folder, 'schedule'))).toBe(false)
})

it.each(['', ' --schedule cron'])("does not treat --namespace%s as Vault's namespace", async (more) => {
  const ran = await backup(`--to backups --namespace team${more}`)
  expect(ran).toMatchObject({ status: 2, stderr: expect.stringContaining('--namespace requires --schedule') })
})

it('uses the stored login for a job without --namespace, and does not connect to Vault', async () => {
  declare(POD_LOGIN)
  const { status, stderr } = await schedule('--to s3://backups/plenum', { AWS_REGION: 'eu-west-1' })
  expect([status, pod().serviceAccountName, claims()]).toEqual([0, undefined, ['plenum-hub']])
  expect(stderr).toContain('pass --namespace')
  expect(stderr).toContain('does not inherit AWS_REGION')
})

it("refuses Airflow's namespace", async () => {
  declare(POD_LOGIN)
  const { status, stderr } = await schedule('--to s3://backups/plenum --namespace airflow')
  expect([status, existsSync(join(folder, 'schedule'))]).toEqual([2, false])
  expect(stderr).toContain('anyone who can create pods there')
})

it('writes no job if its role cannot be written', async () => {
  declare(POD_LOGIN)
  const { status, stderr } = await schedule('--to s3://backups/plenum --namespace jobs')
  expect([status, existsSync(join(folder, 'schedule'))]).toEqual([1, false])
  expect(stderr).toContain('not logged in')
})

it("mounts an AppRole's role ID and secret ID from a Secret, and copies neither", async () => {
  const own = join(folder, '.plenum/credentials/prod/backup')
  mkdirSync(own, { recursive: true })
  for (const file of ['role_id', 'secret_id']) writeFileSync(join(own, file), 'canary')
  const { stdout, stderr } = await schedule('--to s3://backups/plenum --namespace jobs')
  expect(pod().volumes[0].projected.sources[1].secret.items[1].path).toBe('.plenum/credentials/prod/backup/secret_id')
  expect(stderr).toContain(`kubectl -n jobs create secret generic ${NAME}-login --from-file`)
  expect(text() + stdout + stderr).not.toContain('canary')
})
