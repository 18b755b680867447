/** Tests that what `plenum adopt` gives a release comes from committed files, against a real Vault behind TLS. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { pipeline } from 'node:stream'
import { createServer } from 'node:tls'
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { certify } from '../support/certificate.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { removeHubs } from './repository.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-gitops-'))
const { PLENUM_TEST_VAULT_ADDR: plain = '', PLENUM_TEST_VAULT_TOKEN: token = '' } = process.env
const [tls, other] = [certify(work, 'vault'), certify(work, 'other', { commonName: 'other' })]
const front = createServer({ cert: tls.certificate, key: tls.key }, (socket) =>
  pipeline(socket, connect(Number(new URL(plain).port), '127.0.0.1'), socket, () => socket.destroy()),
)
const CA = tls.certificate.toString()
const WITH_CA = { VAULT_CACERT: tls.certificateFile }
const VALUES = 'airflowVersion: "3.3.2"\nexecutor: CeleryExecutor\n'
const ADOPT = ['adopt', '-e', 'prod', '--yes', '--allow-dirty', '--skip', 'database']
let first: string[]

async function api(path: string, body?: object) {
  const request = body && { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(`${plain}/v1/${path}`, { headers: { 'x-vault-token': token }, ...request })
  return body ?? (await response.json()).data
}

beforeAll(async () => {
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const address = `https://127.0.0.1:${front.address().port}`
  first = [...ADOPT, '--vault-address', address, '--airflow-address', address]
  await api('sys/auth/kubernetes', { type: 'kubernetes' })
  // No test logs in with this auth method, so nothing connects to `kubernetes_host`.
  await api('auth/kubernetes/config', { kubernetes_host: address, kubernetes_ca_cert: CA, disable_local_ca_jwt: true })
})
afterEach(() => removeHubs(plain, token))
afterAll(() => {
  front.close()
  rmSync(work, { recursive: true })
})

function repository(name: string, files: Record<string, string> = {}) {
  const cwd = join(work, name)
  const read = (path: string): string => readFileSync(join(cwd, path), 'utf8')
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true })
    writeFileSync(join(cwd, path), text)
  }
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd }).toString()
  for (const [path, text] of Object.entries(files)) write(path, text)
  git('init', '-q')
  async function plenum(args: string[], env = {}, expected = 0): Promise<string> {
    const { status, stdout, stderr } = await runPlenum(args, { cwd, env: { HOME: work, VAULT_TOKEN: token, ...env } })
    expect(status, stdout + stderr).toBe(expected)
    expect(stdout + stderr).not.toContain('7Hq2xP')
    return stdout + stderr
  }
  return { cwd, read, write, git, plenum }
}

it('commits the CA without its key, and gives pods the same settings from any clone and shell', async () => {
  const origin = repository('origin', { 'values.yaml': VALUES, '.gitignore': '*.pem\n' })
  writeFileSync(join(work, 'both.pem'), tls.key.toString() + CA)
  await origin.plenum(first, { VAULT_CACERT: join(work, 'both.pem') })
  // A dry run would refuse if the new CA had voided the consent.
  await origin.plenum(['adopt', '-e', 'prod', '--dry-run'])
  origin.git('add', '.')
  origin.git('commit', '-qm', 'Adopt')
  origin.git('clone', '-q', '.', '../clone')
  const { read, git, plenum } = repository('clone')
  expect(read('vault-ca-prod.pem')).toBe(CA)
  const config = async (env) =>
    /^config:[^]*readOnly: true/m.exec(await plenum(['airflow', 'config', 'helm', '-e', 'prod'], env))[0]
  const printed = await config({})
  for (const env of [{}, { VAULT_ADDR: plain }, { VAULT_CACERT: other.certificateFile, VAULT_SKIP_VERIFY: 'true' }]) {
    await plenum(ADOPT, env)
    expect(await config(env)).toBe(printed)
  }
  await plenum(ADOPT, { VAULT_CLIENT_CERT: other.certificateFile, VAULT_CLIENT_KEY: other.keyFile })
  await plenum(ADOPT, { VAULT_NAMESPACE: 'mine' }, 2)
  expect(git('status', '--porcelain')).toBe('')
  await origin.plenum(['adopt', '-e', 'prod', '--yes', '--undo'])
  expect([existsSync(join(origin.cwd, 'vault-ca-prod.pem')), origin.read('.gitignore')]).toEqual([false, '*.pem\n'])
})

it('records a CA that is only in the values', async () => {
  const { cwd, read, write, plenum } = repository('earlier', { 'values.yaml': VALUES })
  await plenum(first, WITH_CA)
  const { config } = parse(read('values.plenum.yaml'))
  rmSync(join(cwd, 'values.plenum.yaml'))
  write('plenum.yaml', read('plenum.yaml').replace(/.*chart_values.*\n/, ''))
  const maps = { 'plenum-ca': { data: `ca.pem: |\n${CA.replaceAll(/^(?=.)/gm, '  ')}` } }
  write('values.yaml', `${VALUES}config: ${JSON.stringify(config)}\nextraConfigMaps: ${JSON.stringify(maps)}\n`)
  rmSync(join(cwd, 'vault-ca-prod.pem'))
  expect(await plenum(ADOPT, WITH_CA, 1)).toContain('vault-setting')
  write('plenum.yaml', read('plenum.yaml').replace(/.*ca_cert.*\n/, ''))
  const withPlenum = read('plenum.yaml')
  write('plenum.yaml', withPlenum.replace('backend: plenum', 'backend: wheel'))
  const printed = await plenum(['airflow', 'config', 'patch', '-e', 'prod'], WITH_CA)
  expect(printed).toMatch(/BEGIN CERTIFICATE[^]*set ca_cert/)
  write('plenum.yaml', withPlenum)
  await plenum(ADOPT, { VAULT_SKIP_VERIFY: 'true' })
  expect(read('vault-ca-prod.pem')).toBe(CA)
  expect(parse(read('values.plenum.yaml')).config).toEqual(config)
})

it("gives pods neither VAULT_SKIP_VERIFY, a personal certificate, nor a CA that is not Vault's", async () => {
  const { read, plenum } = repository('unverified', { 'values.yaml': VALUES })
  const extra = ({ certificateFile }) => ({ VAULT_SKIP_VERIFY: 'true', NODE_EXTRA_CA_CERTS: certificateFile })
  expect(await plenum(first, extra(other), 1)).toContain('vault-tls')
  await plenum(first, { ...WITH_CA, VAULT_CLIENT_CERT: other.certificateFile, VAULT_CLIENT_KEY: other.keyFile }, 2)
  expect(read('values.yaml')).toBe(VALUES)
  await plenum(first, extra(tls))
  expect(read('vault-ca-prod.pem')).toBe(CA)
  expect(read('values.plenum.yaml')).toContain('"verify":"/var/run/plenum/ca.pem"')
})

it('calls a guess a guess until flags correct it, and then admits only the right accounts', async () => {
  const dag = 'from airflow.sdk import DAG\nDAG("a")\n'
  const { read, write, plenum } = repository('guess', {
    'values.yaml': `${VALUES}env: [{ name: AIRFLOW_VAR_CRANES_DAY, value: monday }]\n`,
    'dags/cranes/a.py': dag,
    'dags/ships/a.py': dag,
  })
  await plenum([...first, '--teams', 'apart', '--file', 'values.yaml'], WITH_CA)
  expect(await plenum([...ADOPT, '--json'])).toContain('guessed')
  write('second.yaml', VALUES)
  await plenum([...ADOPT, '--file', 'second.yaml', '--namespace', 'second'], {}, 1)
  expect(read('plenum.yaml')).not.toContain('second')
  expect(await plenum([...ADOPT, '--namespace', 'data'])).toContain('guessed')
  await plenum([...ADOPT, '--release', 'etl'])
  write(
    'plenum.yaml',
    read('plenum.yaml').replace('  prod:\n', '$&    agent: { image: plenum, ports: { airflow-shared: 8100 } }\n'),
  )
  expect(await plenum(ADOPT)).toMatch(/release etl in namespace data$/m)
  const [shared, team] = await Promise.all(
    ['airflow-shared', 'team-cranes'].map((role) => api(`auth/kubernetes/role/plenum-guess-${role}`)),
  )
  expect([shared, team].map((role) => role.bound_service_account_namespaces)).toEqual([['data'], ['data']])
  expect(shared.bound_service_account_names.filter((name) => !name.startsWith('etl-airflow-'))).toEqual([])
  expect(read('values.yaml')).toContain('ignored-by-plenum-agent')
  expect(await plenum(['doctor', '--json'])).not.toMatch(/in-repository|vault-credential|vault-open/)
})

const APPLICATION = `kind: Namespace
metadata: { name: data }
---
kind: Application
metadata: { name: flows }
spec:
  destination: { namespace: data }
  sources:
    - { ref: git }
    - chart: airflow
      helm:
        valueFiles: [$git/values.yaml]
        values: |
          fullnameOverride: pipes
          volumes: [{ name: scratch, emptyDir: {} }]
          extraEnv: |
            - name: AIRFLOW_CONN_INLINE_DB
              value: postgres://u:made-up-7Hq2xP@db.example/a
`

it('imports and wires the values in an Application, and notices when its names change', async () => {
  const { read, write, plenum } = repository('inline', { 'app.yaml': APPLICATION, 'values.yaml': VALUES })
  await plenum([...first, '--dry-run', '--trust'], WITH_CA, 3)
  expect(await plenum(first, WITH_CA)).toMatch(/git add .*app\.yaml.* git push/)
  expect((await api('secret/data/airflow/connections/inline_db')).data.password).toBe('made-up-7Hq2xP')
  expect(await api('auth/kubernetes/role/plenum-inline-airflow')).toMatchObject({
    bound_service_account_namespaces: ['data'],
    bound_service_account_names: expect.arrayContaining(['pipes-scheduler']),
  })
  const { volumes } = parse(parseAllDocuments(read('app.yaml'))[1].toJS().spec.sources[1].helm.values)
  expect(volumes).toMatchObject([{ name: 'scratch' }, { name: 'plenum' }])
  expect(await plenum(ADOPT)).toContain('Nothing to change')
  write('app.yaml', read('app.yaml').replace('namespace: data', 'namespace: moved'))
  expect(await plenum(ADOPT, {}, 2)).toContain('--namespace')
})

it('asks which release to adopt if one file declares two', async () => {
  const text = APPLICATION.replace('INLINE', 'TWO')
  const { plenum } = repository('two', {
    'app.yaml': `${text}---\n${text.replace('flows', 'etl')}`,
    'values.yaml': VALUES,
  })
  expect(await plenum(first, WITH_CA, 1)).toMatch(/--release flows --namespace data[^]*--release etl --namespace data/)
})

it.for([
  ['unread', 'values.yaml]', 'values.yaml, $git/absent.yaml]', 'absent.yaml', 0],
  [
    'parameter',
    'valueFiles',
    "parameters: [{ name: 'volumes[1].name', value: a }]\n        valueFiles",
    'volumes[1]',
    1,
  ],
  ['computed', 'pipes', '$NAME', 'are computed', 1],
  ['shared', / {8}values: [^]*/, `---\n${APPLICATION.split('        values:')[0]}`, 'other releases', 1],
  ['version', '$git/values.yaml', '', 'defaults to Airflow 3', 1],
] as const)('does not wire a release that it cannot predict: %s', async ([name, from, to, message, withFile]) => {
  const text = APPLICATION.replace(from, to).replace('INLINE', name.toUpperCase())
  const { read, plenum } = repository(name, { 'app.yaml': text, 'values.yaml': VALUES.replace('3.3.2', '2.11.2') })
  expect(await plenum(first, WITH_CA, 1)).toContain(message)
  expect(read('app.yaml')).toBe(text)
  expect(await plenum([...first, '--file', 'app.yaml'], WITH_CA, withFile)).toContain(message)
})
