/** Projects come and go through the hub's pipeline, which writes no policy and no role. */
import { expect, it, vi } from 'vitest'
import { ANY_ID } from '../../../src/hub/access/people-policies.ts'
import { readPolicy, writePolicy } from '../../../src/vault/index.ts'
import { field } from '../../support/target.helper.ts'
import { expectFailure, pipelineHub, project, succeeds } from './pipeline.helper.ts'

vi.setConfig({ testTimeout: 180_000 })

const [cranes, tugs, barges] = ['cranes', 'tugs', 'barges'].map(project)

it('adds and removes projects that have no roles yet, with no denied write, problem or alert', async () => {
  const hub = await pipelineHub({ ...cranes, docks: {} })
  for (const added of [tugs, { ...barges, ...tugs }, barges]) {
    hub.commit({ ...cranes, docks: {}, ...added })
    const text = expect.stringContaining('waiting for the operator')
    expect(succeeds(await hub.job())).toMatchObject({ denied: [], text })
    succeeds(await hub.operator('status'))
    expect(succeeds(await hub.monitor()).denied.join()).not.toContain('project-')
  }
  expect(await readPolicy(hub.target.client, `${hub.prefix}project-barges`)).toBeUndefined()
  for (const line of ['verify', 'credentials', 'apply --yes']) succeeds(await hub.operator(line))
  expect(succeeds(await hub.job()).text).not.toContain('operator')
})

it('fails the job and `status` until the operator has withdrawn a removed project', async () => {
  const hub = await pipelineHub({ ...cranes, ...tugs, ...barges })
  hub.commit({ ...cranes, ...barges })
  expectFailure(await hub.job(), /project-tugs +it gives access that plenum.yaml no longer does/)
  expectFailure(await hub.operator('status'), /project-tugs/)
  succeeds(await hub.operator('apply --yes'))
  for (const ran of [await hub.job(), await hub.operator('status')]) succeeds(ran)
})

it("writes no entry of a second project until the operator has narrowed the first one's policies", async () => {
  const hub = await pipelineHub(cranes)
  const policy = () => readPolicy(hub.target.client, `${hub.prefix}edit-cranes`)
  expect(await policy()).toContain(ANY_ID)
  hub.commit({ ...cranes, ...barges })
  expectFailure(await hub.job(), /edit-cranes covers the new project/)
  expect(hub.requests.filter((one) => /(?:PUT|POST).*barges_day/.test(one))).toEqual([])
  succeeds(await hub.operator('apply --yes'))
  expect(await policy()).not.toContain(ANY_ID)
  succeeds(await hub.job())
})

it.each([
  ['a service secret', {}, { tugs: { secrets: { api: { key: { generate: {} } } } } }],
  ['isolated workers', { teams: 'apart' }, tugs],
])("names the operator's command for %s", async (_, settings, added) => {
  const hub = await pipelineHub({ ...cranes, ...barges }, settings)
  hub.commit({ ...cranes, ...barges, ...added })
  const text = expect.stringMatching(/not served.*operator to run `plenum apply/s)
  expect(succeeds(await hub.job())).toMatchObject({ denied: [], text })
  expectFailure(await hub.operator('status'), /-tugs/)
  expectFailure(await hub.monitor(), /PlenumDrift/)
  succeeds(await hub.operator('up --yes'))
  succeeds(await hub.job())
  succeeds(await hub.operator('status'))
})

it('serves a new environment variable of any project without the operator', async () => {
  const withKey = (name) => ({ [name]: { env_vars: { [`${name.toUpperCase()}_KEY`]: { generate: {} } } } })
  const hub = await pipelineHub({ ...withKey('cranes'), tugs: {} })
  hub.commit({ ...withKey('cranes'), ...withKey('tugs') })
  expect(succeeds(await hub.job()).text).not.toContain('not served')
  const token = await hub.tokenOf('airflow')
  expect((await hub.target.request('GET', `${hub.name}/data/projects/tugs/env/TUGS_KEY`, { token })).status).toBe(200)
})

it("gives whoever has both the pipeline's and Airflow's login no policy, no role and no other mount", async () => {
  const hub = await pipelineHub({ ...cranes, ...tugs })
  const { target, prefix } = hub
  const other = target.unique('other')
  await target.request('POST', `sys/mounts/${other}`, { body: { type: 'kv' } })
  await target.request('POST', `${other}/payroll`, { body: { key: 'made-up' } })
  const both = await target.request('POST', 'auth/token/create', {
    body: { policies: [`${prefix}ci`, `${prefix}airflow`] },
  })
  const names = async (path) =>
    field(await target.request('GET', `${path}?list=true`), 'data', 'keys').filter((one) => one.startsWith(prefix))
  const [policies, roles] = [await names('sys/policies/acl'), await names('auth/approle/role')]
  expect([policies, roles]).toEqual([
    expect.arrayContaining([`${prefix}edit-tugs`]),
    expect.arrayContaining([`${prefix}airflow`]),
  ])
  const policy = `path "*" { capabilities = ["read"] }`
  const attempts = [
    ...[...policies, `${prefix}project-new`, 'default'].flatMap((name) => [
      ['PUT', `sys/policies/acl/${name}`, { policy }],
      ['PUT', `sys/policy/${name}`, { policy }],
      ['DELETE', `sys/policies/acl/${name}`],
    ]),
    ...[...roles, `${prefix}project-new`].flatMap((name) => [
      ['POST', `auth/approle/role/${name}`, { token_policies: [`${prefix}operator`] }],
      ['POST', `auth/approle/role/${name}/policies`, { token_policies: [`${prefix}operator`] }],
      ['POST', `auth/approle/role/${name}/secret-id`, {}],
      ['DELETE', `auth/approle/role/${name}`],
    ]),
    ['POST', 'auth/token/create', { policies: [`${prefix}operator`] }],
    ['GET', `${other}/payroll`],
  ]
  const allowed = []
  for (const token of [await hub.tokenOf('ci'), await hub.tokenOf('airflow'), field(both, 'auth', 'client_token')]) {
    expect((await target.request('GET', `${hub.name}/data/airflow/variables/tugs_day`, { token })).status).toBe(200)
    for (const [method, path, body] of attempts)
      if ((await target.request(method, path, { token, body })).status !== 403) allowed.push(`${method} ${path}`)
  }
  expect(allowed).toEqual([])
})

it('still reports a policy that was tampered with', async () => {
  const hub = await pipelineHub(cranes)
  const [{ client }, name] = [hub.target, `${hub.prefix}ci`]
  await writePolicy(client, name, `${await readPolicy(client, name)}\npath "other/*" { capabilities = ["read"] }\n`)
  hub.commit({ ...cranes, ...tugs })
  expectFailure(await hub.job(), /-ci/)
  expectFailure(await hub.operator('status'), /not applied: policy:\S+-ci/)
  expectFailure(await hub.monitor(), /PlenumDrift/)
})

it('fails while a user policy covers an entry that has moved to another project', async () => {
  const hub = await pipelineHub({ ...cranes, ...tugs })
  hub.commit({ cranes: { variables: { cranes_day: 'monday', tugs_day: 'monday' } }, tugs: {} })
  expectFailure(await hub.job(), /still gives users access to tugs_day/)
  expectFailure(await hub.operator('status'), /blocked: policy:\S+-tugs/)
  succeeds(await hub.operator('apply --yes'))
  succeeds(await hub.operator('status'))
})

it("finds an unapplied literal without the pipeline's variables, and no fault in an outdated checkout", async () => {
  const hub = await pipelineHub(project('cranes'))
  const commit = (more) =>
    hub.commit({ cranes: { variables: { key: { env: 'ONLY_IN_CI' }, ...more } } }, { maintenance: {} })
  const job = async () => succeeds(await hub.job({ ...hub.held(), ONLY_IN_CI: 'made-up' }))
  const findings = async () => (await hub.operator('status')).text.match(/^[x!] (?!no maintenance service).*/gm)
  commit({ region: 'eu' })
  await job()
  expect(await findings()).toBeNull()
  commit({ region: 'us', key: { env: 'ANOTHER' } })
  expect(await findings()).toEqual(['x 2 not applied: key, region'])
  commit({ area: 'us' })
  await job()
  hub.git('checkout', 'HEAD~2')
  const outdated = [expect.stringMatching(/^! this checkout lacks/)]
  expect(await findings()).toEqual(outdated)
  commit({ region: 'eu', local: 'yes' })
  expect(await findings()).toEqual(outdated)
})

it("lets the operator set up a new project's service without the pipeline's variables", async () => {
  const hub = await pipelineHub({ ...cranes, docks: {} })
  hub.commit({
    docks: {},
    cranes: { variables: { key: { env: 'ONLY_IN_CI' } } },
    tugs: { secrets: { api: { key: { generate: {} } } } },
  })
  const job = () => hub.job({ ...hub.held(), ONLY_IN_CI: 'made-up' })
  expect(succeeds(await job()).text).toContain('not served')
  for (const line of ['apply --project tugs --yes', 'credentials renew project-tugs', 'monitor setup'])
    succeeds(await hub.operator(line))
  succeeds(await job())
  succeeds(await hub.operator('status'))
  succeeds(await hub.monitor())
  const { PLENUM_ROLE_ID: role_id, PLENUM_SECRET_ID: secret_id } = hub.held('project-tugs')
  expect((await hub.target.request('POST', 'auth/approle/login', { body: { role_id, secret_id } })).status).toBe(200)
})
