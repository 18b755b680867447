/** Tests `plenum import helm` with the real Helm and sops programs. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BACKEND } from '../../../src/airflow/index.ts'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { CHART } from '../../kubernetes/cluster.helper.ts'
import { findProgram } from '../../support/database-process.helper.ts'
import { runPlenum, type RunOptions } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-import-helm-'))
let server: TestServer

beforeAll(async () => {
  server = await startTestServer({ mount: null })
})
afterAll(async () => {
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

function makeHub(name: string) {
  const cwd = join(work, name)
  mkdirSync(cwd)
  const write = (file: string, text: string): void => writeFileSync(join(cwd, file), text)
  write(
    'plenum.yaml',
    `version: 1\nhub: ${name}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${name} }\nenvironments:\n  dev: { vault: { address: "${server.address}" } }\nprojects: { quay: {} }\n`,
  )
  const env = { HOME: work, XDG_CONFIG_HOME: join(work, 'config'), VAULT_TOKEN: server.rootToken.reveal() }
  return {
    cwd,
    write,
    read: (file: string): string => readFileSync(join(cwd, file), 'utf8'),
    async plenum(line: string, options: RunOptions = {}) {
      const { status, stdout, stderr } = await runPlenum(line.split(' '), {
        cwd,
        ...options,
        env: { ...env, ...options.env },
      })
      expect(stdout + stderr).not.toContain('planted')
      return { status, output: stdout + stderr }
    },
  }
}

const VALUES = `airflowVersion: "3.3.2"
env:
  - name: AIRFLOW_VAR_BERTH
    value: planted-berth
secret:
  - { envName: AIRFLOW_CONN_CARGO, secretName: cargo, secretKey: CARGO_URL }
extraEnv: |
  - name: AIRFLOW_VAR_PILOT
    valueFrom: { secretKeyRef: { name: tides, key: PILOT } }
extraEnvFrom: |
  - secretRef: { name: more }
extraSecrets:
  cargo:
    stringData: |
      CARGO_URL: postgres://cargo:planted-cargo@cargo.example/cargo
  tides:
    stringData: |
      PILOT: planted-pilot
  more:
    data: |
      AIRFLOW_VAR_TIDE: ${Buffer.from('planted-tide').toString('base64')}
`

function backend(mount: string, more: object = {}): string {
  const paths = { connections_path: 'airflow/connections', variables_path: 'airflow/variables' }
  const kwargs = JSON.stringify({ url: server.address, mount_point: mount, ...paths, ...more })
  return `config:\n  secrets: { backend: ${BACKEND}, backend_kwargs: '${kwargs}' }\n`
}

const helm = findProgram('helm')
const render = (cwd: string): string =>
  execFileSync(helm ?? '', ['template', 'quay', CHART, '-f', 'values.yaml'], {
    cwd,
    env: { HOME: work },
    encoding: 'utf8',
  })

it('imports what Helm renders, and cleans up the values once they set the backend', async ({ skip }) => {
  skip(helm === undefined, 'helm not on PATH')
  const { cwd, write, read, plenum } = makeHub('values')
  write('values.yaml', VALUES)
  const piped = await plenum('import helm - --yes', { input: render(cwd) })
  expect(piped).toMatchObject({ status: 0, output: expect.stringContaining('4 become 4 entries') })
  expect(await plenum('import check helm values.yaml')).toMatchObject({ status: 0 })
  expect((await plenum('import finish helm values.yaml --yes')).output).toContain('no Vault backend in its Helm values')
  expect(read('values.yaml')).toBe(VALUES)

  const wired = VALUES + backend('values')
  write('values.yaml', wired)
  for (const how of ['--yes', '--remove --yes']) {
    expect(await plenum(`import finish helm values.yaml ${how}`)).toMatchObject({ status: 0 })
    const rendered = render(cwd).replaceAll(/# .*/g, '')
    expect(rendered).not.toMatch(/planted|_CARGO|_PILOT|TIDE|BERTH/)
    expect(rendered).toMatch(/CARGO_URL"?: ?(?:""|'')/)
    // The Secret must remain, because `extraEnvFrom` still refers to it.
    expect(rendered).toMatch(/kind: Secret\nmetadata:\n +name: "?more"?\n/)
    expect(await plenum('import undo --yes')).toMatchObject({ status: 0 })
    expect(read('values.yaml')).toBe(wired)
  }
})

it('keeps values that the backend would not find, or that other pods need', async () => {
  const { cwd, write, read, plenum } = makeHub('stays')
  write('values.yaml', VALUES)
  expect(await plenum('import helm values.yaml --yes')).toMatchObject({ status: 0 })
  const finish = async (values: string): Promise<string> => {
    write('values.yaml', VALUES + values)
    return (await plenum('import finish helm values.yaml --remove --yes')).output
  }
  const bare = `config: { secrets: { backend: ${BACKEND} } }\n`
  for (const elsewhere of [bare, backend('legacy'), backend('stays', { url: 'https://other.example' })]) {
    expect(await finish(elsewhere)).toContain('backend_kwargs setting does not point to this entry')
    expect(read('values.yaml')).toBe(VALUES + elsewhere)
  }
  mkdirSync(join(cwd, 'dags'))
  write('dags/pod.py', 'secrets = [Secret("env", "DB_URL", "cargo", "CARGO_URL")]\n')
  write('job.yaml', 'apiVersion: v1\nkind: Pod\nspec: { containers: [{ envFrom: [{ secretRef: { name: more } }] }] }\n')
  const output = await finish(backend('stays'))
  expect(output).toContain('dags/pod.py needs the key CARGO_URL of the Secret or ConfigMap cargo')
  expect(output).toContain('job.yaml needs the key AIRFLOW_VAR_TIDE of the Secret or ConfigMap more')
  expect(read('values.yaml').match(/planted-\w+/g)).toEqual(['planted-cargo'])

  writeFileSync(join(cwd, 'values.yaml'), `\uFEFF${VALUES}${backend('stays')}`, 'utf16le')
  expect((await plenum('import finish helm values.yaml --yes')).output).toContain('does not edit UTF-16')
})

it('rejects empty input on stdin', async () => {
  const input = 'apiVersion: v1\nkind: List\nitems: []\n'
  expect(await makeHub('list').plenum('import check helm -', { input })).toMatchObject({
    status: 1,
    output: expect.stringContaining('nothing was checked'),
  })
  expect(await makeHub('empty').plenum('import helm -')).toMatchObject({
    status: 1,
    output: expect.stringContaining('stdin is empty'),
  })
})

it('decrypts a file only if it is specified and a key is available, and never rewrites it', async ({ skip }) => {
  const sops = findProgram('sops')
  skip(sops === undefined, 'sops not on PATH')
  const { cwd, write, read, plenum } = makeHub('sops')
  const key = await generateX25519Identity()
  const files = {
    'values.yaml': ['helm', VALUES + backend('sops')],
    'secret.json': ['helm', '{"apiVersion": "v1", "kind": "Secret", "stringData": {"AIRFLOW_VAR_J": "planted-json"}}'],
    '.env': ['env-file', 'AIRFLOW_VAR_E=planted-env\n'],
    'prod.env.enc': ['env-file', 'AIRFLOW_VAR_WHOLE=planted-whole\n'],
  } as const
  const recipient = await identityToRecipient(key)
  for (const [file, [, text]] of Object.entries(files)) {
    write(file, text)
    execFileSync(sops ?? '', ['encrypt', '--in-place', '--age', recipient, file], { cwd, env: { HOME: work } })
  }
  const env = { SOPS_AGE_KEY: key }
  const failure = (text: string) => ({ status: 1, output: expect.stringContaining(text) })
  expect(await plenum('import helm values.yaml --yes')).toMatchObject(
    failure("sops cannot access any of the file's keys"),
  )
  expect(await plenum('import helm values.yaml --yes', { env: { ...env, PATH: cwd } })).toMatchObject(
    failure('sops was not found on PATH'),
  )
  const spy = join(work, 'sops-spy')
  mkdirSync(spy)
  writeFileSync(join(spy, 'sops'), `#!/bin/sh\n: > ${spy}/ran\n`, { mode: 0o755 })
  const spied = { env: { ...env, PATH: spy } }
  expect(await plenum('import folder --dry-run --trust', spied)).toMatchObject(failure('SOPS ciphertext'))
  expect(await plenum('doctor', spied)).toMatchObject({ status: 0 })
  await plenum('adopt --dry-run --trust', spied)
  const address = `${server.address}/keys`
  write(
    'vault.yaml',
    read('values.yaml').replace('\nsops:\n', `\nsops:\n    hc_vault: [{ vault_address: "${address}" }]\n`),
  )
  write('vault.env', `${read('.env')}sops_hc_vault__list_0__map_vault_address=${address}\n`)
  for (const line of ['helm vault.yaml', 'env-file vault.env'])
    expect(await plenum(`import ${line} --dry-run`, spied)).toMatchObject(
      failure(`did not connect to Vault at ${address}`),
    )
  expect(existsSync(join(spy, 'ran'))).toBe(false)
  expect(read('plenum.yaml')).not.toContain('cargo')

  for (const [file, [source]] of Object.entries(files)) {
    const before = read(file)
    expect(await plenum(`import ${source} ${file} --yes`, { env })).toMatchObject({ status: 0 })
    expect((await plenum(`import finish ${source} ${file} --yes`, { env })).output).toContain(`sops edit ${file}`)
    expect(read(file)).toBe(before)
  }
  expect(read('plenum.yaml')).toMatch(/cargo[^]* j:[^]* e:|cargo[^]* e:[^]* j:/)
  expect(read('plenum.yaml')).toContain('whole:')
  write('.env', read('.env').replace('AIRFLOW_VAR_E', 'AIRFLOW_VAR_F_unencrypted=1\nAIRFLOW_VAR_E'))
  expect(await plenum('import env-file .env --yes', { env })).toMatchObject(failure('modified after it was encrypted'))
})
