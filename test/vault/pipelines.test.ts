/** Sets pipelines up with the commands from the docs, and runs their jobs against a real Vault. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { findProgramOutside } from '../../src/base/system/programs.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { applyMerged } from '../../src/features/ci/apply.ts'
import { writePipeline, type WritePipelineOptions } from '../../src/features/ci/write.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { makeIssuer } from './platform.helper.ts'
import { claimsOf, type Run, Runner, shell, type Texts } from './runner.helper.ts'
import { PLENUM_IN_SHELL } from '../support/plenum.helper.ts'

usePlaces()

vi.setConfig({ testTimeout: 180_000, hookTimeout: 180_000 })

const page = ['guides/environments-and-ci.md', 'reference/pipelines.md']
  .map((name) => readFileSync(join(import.meta.dirname, '../../docs', name), 'utf8'))
  .join('\n')
const pipelines = page.slice(page.indexOf('## Set up a pipeline'))
const [install, github, gitlab, offline, team, , , approle] = [...pipelines.matchAll(/```sh\n([^`]+)```/g)].map(
  ([, commands = '']) => commands.replace(/oidc_discovery_url=\S+/, `jwt_validation_pubkeys=@${work}/issuer.pem`),
)
const VALUES = { TRADING_KEY: 'planted-first', RISK_KEY: 'planted-risk' }
const issuer = makeIssuer()
const runner = new Runner(issuer)
let vault: Target

beforeAll(async () => {
  vault = await openTarget()
  await runner.start()
  writeFileSync(join(work, 'issuer.pem'), issuer.publicKey)
  writeFileSync(join(work, '.gitconfig'), '[user]\nname = test\nemail = test@example.com\n')
  // The tarball only launches the built CLI, so `npm ci` needs no registry.
  mkdirSync(join(work, 'package'))
  writeFileSync(join(work, 'package/package.json'), '{ "name": "plenum", "version": "0.1.0", "bin": "start" }')
  writeFileSync(join(work, 'package/start'), `#!/bin/sh\nexec ${PLENUM_IN_SHELL} "$@"\n`)
  await as('.', `mkdir -p seed/vendor; tar czf seed/vendor/plenum-0.1.0.tgz package; cd seed; ${install}`)
})
afterAll(async () => {
  runner.close()
  await vault.close()
})

/** Runs a script as the administrator, in the repository of `hub`. */
async function as(hub: string, script = '', token = vault.token): Promise<string> {
  const tools = `plenum() { ${PLENUM_IN_SHELL} "$@"; }; vault() { "${PROGRAMS.vault}" "$@"; }`
  const { isOk, log } = await shell(join(work, hub), `${tools}\n${script}`, {
    ...VALUES,
    VAULT_ADDR: vault.address,
    VAULT_TOKEN: token,
  })
  expect(isOk, log).toBe(true)
  return log
}

const COMMIT = 'git add -A; git commit -qm change'

async function repository(name: string, teams = 'together'): Promise<void> {
  await as('.', `cp -R seed ${name}; cd ${name}; git init -qb main; echo node_modules > .gitignore`)
  writeFileSync(
    join(work, name, 'plenum.yaml'),
    `version: 1
hub: ${name}
teams: ${teams}
airflow: { version: "3.3", provider: "4.8" }
vault: { connections: ${name}/connections, variables: ${name}/variables, projects: ${name}/projects }
env_files: [.env]
environments:
  dev: { vault: embedded }
  prod: { vault: { address: "${vault.address}" } }
projects:
  trading:
    connections:
      trading_db: { conn_type: postgres, host: planted-host, password: { env: TRADING_KEY } }
    variables:
      trading_old: one
  risk:
    secrets:
      api: { key: { env: RISK_KEY } }
`,
  )
}

async function jobs(run: Run): ReturnType<Runner['run']> {
  const ran = await runner.run(run)
  expect(JSON.stringify([ran, runner.comments])).not.toMatch(/planted|eyJ|\b[sb]\.[\w-]{20}/)
  return ran
}

const passed = (part = '') => ({ isOk: true, log: expect.stringContaining(part) })
const failed = (part: string) => ({ isOk: false, log: expect.stringContaining(part) })
const stored = async (path: string) => field(await vault.request('GET', `secret/data/${path}`), 'data', 'data')
const login = (mount: string, role: string, claims: Texts) =>
  vault.request('POST', `auth/${mount}/login`, { body: { role, jwt: issuer.token(claims) } })

const STRANGERS: Record<Run['system'], Texts[]> = {
  github: [
    { repository: 'other/hub' },
    { ref: 'refs/heads/change' },
    { event_name: 'pull_request_target' },
    { workflow_ref: 'other' },
  ],
  gitlab: [
    { project_path: 'other/hub' },
    { ref: 'change' },
    { ref_type: 'tag' },
    { ref_protected: 'false' },
    { pipeline_source: 'merge_request_event' },
  ],
}

describe.each([
  { system: 'github', setUp: github, folder: '.github/workflows', schema: 'github-workflows' },
  { system: 'gitlab', setUp: gitlab, folder: '.gitlab', schema: 'gitlab-ci' },
] as const)('the $system pipeline', ({ system, setUp, folder, schema }) => {
  const name = `plenum-${system}-prod`
  const at = { system, origin: join(work, system), file: `${folder}/${name}.yml`, values: VALUES }
  const db = `${system}/connections/trading_db`

  beforeAll(async () => {
    await repository(system)
    await as(
      system,
      `${setUp}${COMMIT}; git checkout -qb change
      sed -i 's/trading_old/trading_new/; s/planted-host/planted-moved/' plenum.yaml; ${COMMIT}`,
    )
  })

  it('validates against its schema', async ({ skip }) => {
    if (findProgramOutside('check-jsonschema', work, process.env) === undefined)
      skip('check-jsonschema is not installed')
    const files = system === 'gitlab' ? `${at.file} .gitlab-ci.yml` : at.file
    expect(await as(system, `check-jsonschema --builtin-schema vendor.${schema} ${files}`)).toContain('ok')
  })

  it("posts a branch's plan as a single comment, and leaves other users' comments alone", async () => {
    const other = { body: `### Plan of \`${name}\``, user: { type: 'User' }, author: { id: 9 } }
    runner.comments.splice(0, Infinity, ...Array.from({ length: 100 }, (_, id) => ({ ...other, id })))
    const summary = '1 to add, 1 to change, 1 to delete'
    expect(await jobs({ ...at, event: 'request' })).toEqual({ check: passed(summary), plan: passed(summary) })
    await vault.request('POST', `secret/data/${system}/projects/risk/api`, { body: { data: { key: VALUES.RISK_KEY } } })
    await jobs({ ...at, event: 'request', only: 'plan' })
    expect(runner.comments.slice(100)).toMatchObject([{ body: expect.stringMatching(/trading_db +host[^]*1 drifted/) }])
    expect(await stored(db)).toMatchObject({ host: 'planted-host' })
  })

  it("does not let a branch's token read values or write anything", async () => {
    const claims = { ...claimsOf({ ...at, event: 'request' }), aud: name }
    const role = `plenum-${system}-pipeline-plan`
    const token = String(field(await login(system, role, claims), 'auth', 'client_token'))
    expect((await vault.request('GET', `secret/metadata/${db}`, { token })).status).toBe(200)
    expect((await vault.request('GET', `secret/data/${db}`, { token })).status).toBe(403)
    for (const path of [
      `secret/data/${db}`,
      `secret/metadata/${db}`,
      `secret/delete/${db}`,
      `sys/policies/acl/${role}`,
    ])
      expect((await vault.request('POST', path, { token, body: {} })).status, path).toBe(403)
    expect((await login(system, role, { ...claims, ...STRANGERS[system][0] })).status).toBe(400)
  })

  it('rejects any other repository, branch or event for the apply job', async () => {
    const claims = { ...claimsOf({ ...at, event: 'push' }, name), aud: name }
    const role = `plenum-${system}-pipeline-apply`
    expect((await login(system, role, claims)).status).toBe(200)
    for (const other of [...STRANGERS[system], { aud: 'other' }, { environment: 'other' }])
      expect((await login(system, role, { ...claims, ...other })).status, JSON.stringify(other)).toBe(400)
    expect(await jobs({ ...at, event: 'request', only: 'apply' })).toEqual({ apply: failed('pipeline-refused') })
  })

  it("shows the claim's value when only its letter case differs", async () => {
    const role = `auth/${system}/role/plenum-${system}-pipeline-apply`
    const claim = system === 'github' ? 'repository' : 'project_path'
    const settings = field(await vault.request('GET', role), 'data') as { bound_claims: object }
    const body = { ...settings, bound_claims: { ...settings.bound_claims, [claim]: 'Acme/Hub' } }
    await vault.request('POST', role, { body })
    const ran = await jobs({ ...at, event: 'push', only: 'apply' })
    await vault.request('POST', role, { body: settings })
    expect(ran).toEqual({ apply: failed(`the token's ${claim} claim is "acme/hub"`) })
    expect(ran['apply']?.log).toContain('letter case')
  })

  it('runs only the check job for a pull request from a fork', async () => {
    const ran = await jobs({ ...at, event: 'fork' })
    expect(ran).toEqual({ check: passed('Vault was not queried') })
    expect(ran['check']?.log).not.toContain('(version')
    expect(await jobs({ ...at, event: 'fork', only: 'plan' })).toEqual({ plan: failed('pipeline-fork') })
  })

  it('applies the merge, but not the previous commit whose job runs concurrently', async () => {
    await as(system, 'git branch -f main change')
    const push = { ...at, event: 'push', values: { ...VALUES, TRADING_KEY: 'planted-second' } } as const
    const [newest, older] = await Promise.all([jobs(push), jobs({ ...push, commit: 'origin/main~1' })])
    expect([newest, older]).toEqual([{ apply: passed() }, { apply: failed('pipeline-outdated') }])
    expect(await stored(db)).toMatchObject({ host: 'planted-moved', password: 'planted-second' })
  })
})

const onGithub = (hub: string, scope = 'prod') =>
  ({
    system: 'github',
    origin: join(work, hub),
    file: `.github/workflows/plenum-${hub}-${scope}.yml`,
    event: 'push',
  }) as const

it("applies only one team's project, with roles that the operator creates and removes", async () => {
  await repository('isolated', 'apart')
  await as('isolated', `plenum apply -e prod --yes; ${COMMIT}`)
  const operator = await vault.request('POST', 'auth/token/create', {
    body: { policies: ['plenum-isolated-operator'] },
  })
  await as('isolated', `${team}${team}${COMMIT}`, String(field(operator, 'auth', 'client_token')))
  const at = onGithub('isolated', 'prod.trading')
  expect(await jobs({ ...at, values: { TRADING_KEY: 'planted-team' } })).toEqual({ apply: passed('1 to change') })
  const aud = 'plenum-isolated-prod.trading'
  for (const [job, event] of [
    ['apply', 'push'],
    ['plan', 'request'],
  ] as const) {
    const claims = { ...claimsOf({ ...at, event }, aud), aud }
    const token = String(
      field(await login('github', `plenum-isolated-pipeline-${job}-trading`, claims), 'auth', 'client_token'),
    )
    const look = async (project: string) =>
      (await vault.request('GET', `secret/metadata/isolated/projects/${project}/api`, { token })).status
    expect([await look('trading'), await look('risk')]).toEqual([404, 403])
  }

  const withoutPipeline =
    'export TRADING_KEY=planted-team; git checkout HEAD~ -- plenum.yaml; plenum apply -e prod --yes; plenum plan -e prod --exit-code'
  await as('isolated', withoutPipeline, String(field(operator, 'auth', 'client_token')))
  expect((await vault.request('GET', 'auth/github/role/plenum-isolated-pipeline-apply-trading')).status).toBe(404)
})

describe('a pipeline with AppRole', () => {
  const at = onGithub('plain')
  beforeAll(async () => {
    await repository('plain')
    await as('plain', `${approle}plenum apply -e prod --yes; ${COMMIT}; git update-ref refs/remotes/origin/main main`)
  })

  it('applies, but fails if a secret is not set', async () => {
    const role = 'auth/approle/role/plenum-plain-ci'
    const values = {
      RISK_KEY: 'planted-new',
      PLENUM_ROLE_ID: String(field(await vault.request('GET', `${role}/role-id`), 'data', 'role_id')),
      PLENUM_SECRET_ID: String(field(await vault.request('POST', `${role}/secret-id`), 'data', 'secret_id')),
    }
    expect(await jobs({ ...at, values })).toEqual({ apply: failed('no value for TRADING_KEY') })
    expect(await jobs({ ...at, values: { ...VALUES, ...values } })).toEqual({ apply: passed('1 to change') })
  })

  it('reports a variable that the workflow does not pass', async () => {
    expect(await as('plain', offline)).toContain('no changes found')
    expect(await as('plain', `sed -i s/RISK_KEY/NEW_KEY/ plenum.yaml; ! ${offline}`)).toContain('does not pass NEW_KEY')
  })

  it('does not install Plenum from a registry', async () => {
    await as('plain', `sed -i 's|file:vendor|${vault.address}|' package-lock.json; ${COMMIT}`)
    expect(await jobs(at)).toEqual({ apply: failed('has to come from its tarball') })
    await expect(write('plain', {})).rejects.toThrow('does not install Plenum from a tarball')
  })
})

function write(hub: string, options: Partial<WritePipelineOptions>, environment = 'prod') {
  const open = openHub({ hub: join(work, hub), environment }, silent, 'unchecked')
  return writePipeline(open, { system: 'github', mayReplace: () => Promise.resolve(false), ...options })
}

it('does not fall back to a .env file for a variable that is missing in CI', async () => {
  await repository('sample')
  writeFileSync(join(work, 'sample/.env'), 'TRADING_KEY=of-a-laptop\nRISK_KEY=of-a-laptop\n')
  const open = openHub({ hub: join(work, 'sample'), environment: 'prod' }, silent)
  await expect(applyMerged(open, { observer: silent, signal: new AbortController().signal })).rejects.toThrow(
    'no value for RISK_KEY, TRADING_KEY',
  )
})

it('writes nothing for invalid input, and replaces a file only after confirmation', async () => {
  await repository('wrong')
  await as('wrong', COMMIT)
  await expect(write('wrong', {})).rejects.toThrow('name of this repository')
  await expect(write('wrong', {}, 'dev')).rejects.toThrow('embedded')
  await expect(write('wrong', { project: 'trading' })).rejects.toThrow('to one project')
  await expect(write('wrong', { branch: "it's" })).rejects.toThrow('cannot be used in a pipeline file')
  await expect(write('wrong', { repository: 'acme/*' })).rejects.toThrow('a single repository')
  expect(await as('wrong', 'git remote add origin git@example.com:acme/hub.git; git status -s')).toBe('')
  expect((await write('wrong', {})).written).toHaveLength(2)
  expect((await write('wrong', {})).written).toEqual([])
  await expect(write('wrong', { branch: 'live' })).rejects.toThrow('already exists with different content')
  await write('wrong', { branch: 'live', mayReplace: () => Promise.resolve(true) })
  expect(await as('wrong', 'cat .github/workflows/*.before')).toContain('refs/heads/main')
})

it('writes workflows that actionlint accepts', async ({ skip }) => {
  if (findProgramOutside('actionlint', work, process.env) === undefined) skip('actionlint is not installed')
  expect(await as('.', 'actionlint {github,isolated,plain}/.github/workflows/*.yml')).toBe('')
})
