/** Tests the checks of the files that clients read, and of the roles' secret IDs. */
import { chmodSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { inSession, type Session } from '../../../src/core/entries/find.ts'
import { checkRoleFiles } from '../../../src/core/health/role-files.ts'
import { checkSecretIds } from '../../../src/core/health/secret-ids.ts'
import { renewCredentials } from '../../../src/features/credentials/renew.ts'
import { retireCredentials } from '../../../src/features/credentials/retire.ts'
import type { CheckResult } from '../../../src/hub/formats/check-result.ts'
import { SERVICE_COMPOSE, useDocker } from '../../support/docker/docker.helper.ts'
import { newPlace, type Place, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'
import { agreeing } from '../../support/people.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { verifyOpenHub } from '../../../src/api/index.ts'

usePlaces()
const docker = useDocker()
useTeamsTarget()

const WRONG = 'canary-wrong-value'
const read = (path: string): string => readFileSync(path, 'utf8')

type Damage = (path: string) => void

const set =
  (fields: object): Damage =>
  (path) =>
    writeFileSync(path, JSON.stringify({ ...JSON.parse(read(path)), ...fields }))
const replace =
  (old: string | RegExp, text: string): Damage =>
  (path) =>
    writeFileSync(path, read(path).replace(old, text))
const garble: Damage = (path) => writeFileSync(path, WRONG)

describe('verify', () => {
  let place: Place
  const at = (name: string): string => join(place.run, 'credentials/dev', name)

  beforeAll(async () => {
    place = newPlace()
    writeFileSync(join(place.hub, 'compose.yaml'), SERVICE_COMPOSE)
    writeFileSync(
      join(place.hub, 'plenum.yaml'),
      `version: 1
hub: demo
airflow: { version: "3.3", provider: "4.8", backend: plenum, compose: true }
environments:
  dev: { vault: service, agent: { ports: { project-shop: 8301 } } }
projects:
  shop: { variables: { region: north }, secrets: { api: { key: { generate: {} } } } }
`,
    )
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0 })
  })
  afterAll(() => plenum(place, ['down']))

  async function expectFailure(name: string, damage: Damage): Promise<void> {
    const [text, { mode }] = [read(at(name)), statSync(at(name))]
    damage(at(name))
    const { status, stdout, stderr } = await plenum(place, ['verify', '--json'])
    rmSync(at(name), { recursive: true, force: true })
    writeFileSync(at(name), text, { mode })
    expect.soft(status, name).toBe(1)
    expect(stdout + stderr).not.toContain(WRONG)
  }

  it('fails if any file that a client reads is damaged or missing, until `up` rewrites it', async () => {
    const inRoles = readdirSync(at(''), { recursive: true, encoding: 'utf8' }).filter(
      (name) =>
        /^(?:airflow|project)/.test(name) &&
        !/(?:issued\.json|plugin\.json|environment)$/.test(name) &&
        statSync(at(name)).isFile(),
    )
    const names = [...inRoles, '../../airflow.env']
    expect(names).toEqual(expect.arrayContaining(['airflow/container/page_login.json', 'project-shop/agent.json']))
    for (const name of names) {
      await expectFailure(name, garble)
      // Airflow may get its settings from elsewhere.
      if (name !== 'airflow/airflow.env') await expectFailure(name, rmSync)
    }
    expect((await plenum(place, ['verify'])).status).toBe(0)
    for (const name of names) garble(at(name))
    chmodSync(at('airflow/container'), 0o700)
    for (const command of ['up', 'verify']) expect(await plenum(place, [command])).toMatchObject({ status: 0 })
  })

  it('fails for a wrong setting, mode or kind of file, without a failed login', async () => {
    const before = docker.failedLogins()
    for (const field of ['secret_id', 'role_id', 'url', 'connections_path', 'namespace', 'verify'])
      await expectFailure('airflow/container/backend_kwargs.json', set({ [field]: WRONG }))
    for (const name of ['backend_kwargs', 'page_login'])
      await expectFailure(`airflow/${name}.json`, set({ secret_id: WRONG }))
    await expectFailure('project-shop/service.json', set({ addresses: [] }))
    await expectFailure('project-shop/agent.json', set({ port: 8302 }))
    await expectFailure('../../airflow.env', replace('cat /', 'cat /moved/'))
    await expectFailure('../../airflow.env', replace(/$/, 'AIRFLOW__SECRETS__BACKEND_KWARGS={}\n'))
    await expectFailure('airflow/container/ca.pem', replace('MII', 'MIJ'))
    await expectFailure('airflow/container/ca.pem', (path) => chmodSync(path, 0o600))
    await expectFailure('airflow/backend_kwargs.json', (path) => {
      rmSync(path)
      mkdirSync(path)
    })
    expect(docker.failedLogins()).toEqual(before)
  })
})

describe('with an external Vault', () => {
  const projects = '{ shop: { secrets: { api: { key: { generate: {} } } } }, idle: { variables: { day: monday } } }'
  const newHub = () => new TeamsHub().declare({ teams: 'together', projects }).up()

  async function states(hub: TeamsHub, check: (session: Session) => Promise<CheckResult[]>): Promise<string[]> {
    const results = await inSession(hub.open(), agreeing(), 'look', check)
    return [...new Set(results.map(({ subject, state }) => `${subject} ${state}`))]
  }

  it('accepts files in another layout, and a previous secret ID until it is retired', async () => {
    const hub = await newHub()
    const kwargs = hub.file('airflow', 'backend_kwargs.json')
    const makeOld = set({ secret_id: read(hub.file('airflow', 'secret_id')), use_team_secrets_path: undefined })
    await renewCredentials(hub.open(), { ...agreeing(), roles: ['airflow'] })
    const current = read(kwargs)
    makeOld(kwargs)
    replace(/^AIRFLOW/gm, "# Airflow's\nexport AIRFLOW")(hub.file('airflow', 'airflow.env'))
    expect(await states(hub, checkRoleFiles)).toEqual(['airflow ok', 'project-shop ok'])

    writeFileSync(kwargs, current)
    await retireCredentials(hub.open(), ['airflow'], agreeing())
    makeOld(kwargs)
    expect(await states(hub, checkRoleFiles)).toContain('airflow problem')
  })

  it('compares the files in `verify` without a login', async () => {
    const hub = await newHub()
    set({ connections_path: WRONG })(hub.file('airflow', 'backend_kwargs.json'))
    rmSync(hub.file('ci', ''), { recursive: true })
    const { checks } = await hub.withToken('', () => verifyOpenHub(hub.open(), { ...agreeing(), asksAirflow: false }))
    expect(checks).toContainEqual(expect.objectContaining({ code: 'token-missing', state: 'not-checked' }))
    expect(checks).toContainEqual(expect.objectContaining({ code: 'role-files', subject: 'airflow', state: 'problem' }))
  })

  it('finds a role in use without a secret ID from a clone, and never passes what the token cannot see', async () => {
    const hub = await newHub()
    const ci = await hub.tokenOf('ci')
    for (const role of ['airflow', 'project-idle']) {
      const body = { secret_id: read(hub.file(role, 'secret_id')) }
      await hub.target.request('POST', `auth/approle/role/plenum-${hub.name}-${role}/secret-id/destroy`, { body })
    }
    for (const check of [checkRoleFiles, checkSecretIds])
      expect(await hub.withToken(ci, () => states(hub, check))).toEqual([
        'airflow not-checked',
        'project-shop not-checked',
      ])
    rmSync(join(hub.folder, '.plenum'), { recursive: true })
    expect(await states(hub, checkRoleFiles)).toEqual([])
    expect(await states(hub, checkSecretIds)).toEqual(['airflow problem', 'project-shop ok'])
  })
})
