/**
 * Airflow logs in to a real Vault with its platform identity. `plenum` creates the role, and a real Airflow's
 * VaultBackend reads secrets using a token from a file.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { startBackend } from '../airflow/backend.helper.ts'
import { certify } from '../support/certificate.helper.ts'
import { newPlace, type Place, plenum, usePlaces, work } from '../support/hub-place.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { makeIssuer, podClaims, startTokenReviews } from './platform.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

usePlaces()

const AUDIENCE = 'https://vault.example.com'
const WORKER = 'system:serviceaccount:airflow:airflow-worker'
const PASSWORD = 'planted-database-password'
const LOCAL = { TRADING_KEY: PASSWORD }

let vault: Target
beforeAll(async () => {
  vault = await openTarget()
})
afterAll(async () => {
  await vault.close()
})

function makeHub(name: string, airflowAuth: string): Place {
  const place = newPlace()
  declare(place, name, airflowAuth)
  return place
}

function declare({ hub }: Place, name: string, airflowAuth: string): void {
  const text = `version: 1
hub: ${name}
airflow: { version: "3.4", provider: "4.8", backend: provider }
vault: { connections: ${name}/connections, variables: ${name}/variables, projects: ${name}/projects }
environments:
  prod: { vault: { address: "${vault.address}"${airflowAuth} } }
projects:
  trading:
    connections:
      trading_db: { conn_type: postgres, host: db, password: { env: TRADING_KEY } }
`
  writeFileSync(join(hub, 'plenum.yaml'), text)
}

async function run(place: Place, args: readonly string[], token = vault.token) {
  const { status, stdout, stderr } = await plenum(place, [...args, '-e', 'prod'], {
    env: { ...LOCAL, VAULT_TOKEN: token },
  })
  const said = stdout + stderr
  expect(said).not.toContain(PASSWORD)
  return { status, said }
}

/** Returns the connection that an Airflow task gets with the settings that Plenum wrote. */
async function readAsAirflow({ hub, home }: Place, settings = 'airflow.prod.env'): Promise<string> {
  const airflowHome = join(home, 'airflow')
  mkdirSync(airflowHome, { recursive: true })
  const backend = await startBackend('3.4', { home: airflowHome, sourced: join(hub, '.plenum', settings) })
  try {
    return JSON.stringify(await backend.ask('connection', 'trading_db'))
  } finally {
    await backend.stop()
  }
}

async function tokenWith(policy: string): Promise<string> {
  const made = await vault.request('POST', 'auth/token/create', { body: { policies: [policy] } })
  return String(field(made, 'auth', 'client_token'))
}

/**
 * Imports without Airflow's token. The entry is read back with the operator's login, which is not enough to pass a
 * check or to empty the source.
 */
async function importsWithoutToken(place: Place): Promise<void> {
  const { hub } = place
  const [source, file] = [join(hub, 'old.env'), join(hub, 'plenum.yaml')]
  const declared = readFileSync(file)
  writeFileSync(source, `AIRFLOW_VAR_OLD_KEY=${PASSWORD}\n`)
  const call = ['env-file', source, '--project', 'trading']
  const imported = await run(place, ['import', ...call, '--yes'])
  expect(imported.said).toContain('1 of 1 entry in Vault matches the source')
  expect(imported.said).toContain('plenum verify --kubectl -e prod')
  expect(imported.said).not.toContain('read back from Vault')
  expect(imported.status).toBe(0)
  expect((await run(place, ['import', 'check', ...call])).status).toBe(1)
  expect((await run(place, ['import', 'finish', ...call, '--yes'])).said).toContain('platform-token-missing')
  expect(readFileSync(source, 'utf8')).toContain(PASSWORD)
  writeFileSync(file, declared)
}

it('logs in with a JWT, only as the declared subject and without a stored credential', async () => {
  const issuer = makeIssuer()
  const tokenFile = join(work, 'jwt/token')
  const write = (sub: string): void => writeFileSync(tokenFile, issuer.token({ sub, aud: AUDIENCE }))
  const login = `{ audience: "${AUDIENCE}", subject: "${WORKER}", token_file: "${tokenFile}" }`
  const place = makeHub('signed', `, airflow_auth: { jwt: ${login} }`)

  const disabled = await run(place, ['plan'])
  expect(disabled.said).toContain('vault auth enable -path=jwt jwt')
  await vault.request('POST', 'sys/auth/jwt', { body: { type: 'jwt' } })
  const unconfigured = await run(place, ['plan'])
  expect(unconfigured.said).toContain('auth/jwt is not configured')
  await vault.request('POST', 'auth/jwt/config', { body: { jwt_validation_pubkeys: [issuer.publicKey] } })

  const absent = await run(place, ['up', '--yes'])
  expect(absent.said).toContain('1 of 1 lookups were not tested')
  expect(absent.said).toContain("Airflow's login was not tested")
  expect(absent.status).toBe(0)
  expect((await run(place, ['verify'])).status).toBe(0)
  expect((await run(place, ['verify', '--strict'])).status).toBe(1)
  await importsWithoutToken(place)
  mkdirSync(dirname(tokenFile))
  write(WORKER)
  const up = await run(place, ['up', '--yes'])
  expect(up.said).toContain('1 of 1 lookups succeeded from this machine')
  expect(up.status, up.said).toBe(0)
  // Airflow's role has no secret ID here, but the CI role's secret ID must still last 90 days.
  expect(field(await vault.request('GET', 'sys/auth/approle/tune'), 'data', 'max_lease_ttl')).toBe(90 * 86_400)

  const credentials = join(place.run, 'credentials/prod/airflow')
  expect(['role_id', 'secret_id'].filter((name) => existsSync(join(credentials, name)))).toEqual([])
  expect(readFileSync(join(credentials, 'backend_kwargs.json'), 'utf8')).not.toMatch(/secret_id|role_id/)
  expect(await readAsAirflow(place)).toContain(PASSWORD)

  const ci = await run(place, ['plan'], await tokenWith('plenum-signed-ci'))
  expect(ci.status, ci.said).toBe(0)
  expect(ci.said).not.toMatch(/may not read|not allowed to read|cannot read Plenum's list of revoked values/)

  // Simulate the machine that Airflow runs on: it has plenum.yaml and the token, but no credentials of other roles.
  rmSync(join(place.run, 'credentials'), { recursive: true })
  const there = await run(place, ['verify'])
  expect(there.said).toContain('1 of 1 lookups succeeded from this machine')
  expect(there.status, there.said).toBe(0)

  write('system:serviceaccount:airflow:somebody-else')
  const refused = await run(place, ['verify'])
  expect(refused.said).toContain('cannot log in')
  expect(refused.status).toBe(1)
  expect(await readAsAirflow(place)).not.toContain(PASSWORD)
})

it("logs in as a pod's service account, and keeps the AppRole until the new role exists", async () => {
  const issuer = makeIssuer()
  const certificate = certify(work, 'cluster')
  const cluster = await startTokenReviews(certificate)
  try {
    const tokenFile = join(work, 'pod-token')
    const write = (account: string): void => writeFileSync(tokenFile, issuer.token(podClaims('airflow', account)))
    const place = makeHub('pods', '')
    expect((await withEveryLogin(place.hub, 'prod', () => run(place, ['up', '--yes']))).status).toBe(0)
    expect(await readAsAirflow(place)).toContain(PASSWORD)

    await vault.request('POST', 'sys/auth/cluster', { body: { type: 'kubernetes' } })
    const config = {
      kubernetes_host: cluster.address,
      kubernetes_ca_cert: certificate.certificate.toString(),
      token_reviewer_jwt: issuer.token({}),
    }
    const configured = await vault.request('POST', 'auth/cluster/config', { body: config })
    expect(configured.status, JSON.stringify(configured)).toBe(204)
    const accounts = 'service_accounts: [airflow-worker, "airflow-sched*"], namespaces: [airflow]'
    declare(
      place,
      'pods',
      `, airflow_auth: { kubernetes: { mount: cluster, ${accounts}, token_file: "${tokenFile}" } }`,
    )
    write('airflow-scheduler')
    const up = await run(place, ['up', '--yes'])
    expect(up.status, up.said).toBe(0)
    expect(await readAsAirflow(place)).toContain(PASSWORD)

    const old = 'auth/approle/role/plenum-pods-airflow'
    expect((await vault.request('GET', old)).status).toBe(200)
    const operator = await tokenWith('plenum-pods-operator')
    expect((await run(place, ['apply', '--yes'], operator)).said).toContain('1 deleted')
    expect((await vault.request('GET', old)).status).toBe(404)
    expect((await run(place, ['plan'], operator)).said).toContain('no changes')

    write('somebody-else')
    expect((await run(place, ['verify'])).said).toContain('cannot log in')
  } finally {
    await cluster.close()
  }
})

it("gives each team's workers their own login, which rejects other teams", async () => {
  const issuer = makeIssuer()
  const place = newPlace()
  const subject = (who: string): string => `system:serviceaccount:airflow:${who}`
  const write = (who: string, as = who): void =>
    writeFileSync(join(place.home, who), issuer.token({ sub: subject(as), aud: AUDIENCE }))
  const login = (who: string): string => {
    write(who)
    return `{ jwt: { mount: teams, audience: "${AUDIENCE}", subject: "${subject(who)}", token_file: "${join(place.home, who)}" } }`
  }
  declare(
    place,
    'isolated',
    `, airflow_auth: ${login('api')}, team_auth: { trading: ${login('trading')}, analytics: ${login('analytics')} }`,
  )
  appendFileSync(join(place.hub, 'plenum.yaml'), '  analytics: { variables: { day: monday } }\nteams: apart\n')
  expect((await run(place, ['plan'])).said).toContain('vault auth enable -path=teams jwt')
  await vault.request('POST', 'sys/auth/teams', { body: { type: 'jwt' } })
  await vault.request('POST', 'auth/teams/config', { body: { jwt_validation_pubkeys: [issuer.publicKey] } })
  const up = await run(place, ['up', '--yes'])
  expect(up.status, up.said).toBe(0)
  expect(existsSync(join(place.run, 'credentials/prod/team-trading/secret_id'))).toBe(false)
  expect(await readAsAirflow(place, 'credentials/prod/team-trading/airflow.env')).toContain(PASSWORD)
  const planned = await run(place, ['plan', '--project', 'trading'], await tokenWith('plenum-isolated-ci-trading'))
  expect(planned.said).toMatch(/^no changes/)

  const { spec } = parse((await run(place, ['airflow', 'config', 'pod', '--project', 'trading', '-q'])).said)
  expect(spec.serviceAccountName).toBe('trading')
  expect(spec.volumes).toMatchObject([
    { projected: { sources: [{ serviceAccountToken: { path: 'trading', audience: AUDIENCE } }] } },
  ])

  write('trading', 'analytics')
  expect((await run(place, ['verify'])).said).toMatch(/plenum-isolated-team-trading +cannot log in/)
})
