/** The monitor finds Airflow's rejected Kubernetes and JWT logins in the audit log of a real Vault. */
import { truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { openHub, silent } from '../../src/api/index.ts'
import { Monitor } from '../../src/features/monitor/monitor.ts'
import { MONITOR_CHECKS } from '../../src/hub/formats/monitor-checks.ts'
import { certify } from '../support/certificate.helper.ts'
import { newPlace, plenum, usePlaces, work } from '../support/hub-place.helper.ts'
import { openTarget, type Target } from '../support/target.helper.ts'
import { makeIssuer, podClaims, startTokenReviews } from './platform.helper.ts'

usePlaces()

const AUDIENCE = 'https://kubernetes.default.svc.cluster.local'
const WINDOW = 900_000
const LOGINS = {
  kubernetes: '{ service_accounts: [worker], namespaces: [airflow] }',
  jwt: `{ audience: "${AUDIENCE}", subject: "system:serviceaccount:airflow:worker", token_file: /nonexistent/token }`,
}

let vault: Target
beforeAll(async () => {
  vault = await openTarget()
})
afterAll(() => vault.close())

it.for(['kubernetes', 'jwt'] as const)("raises one critical alert for Airflow's rejected %s logins", async (kind) => {
  const [place, issuer, certificate] = [newPlace(), makeIssuer(), certify(work, kind)]
  const [role, log] = [`plenum-${kind}-airflow`, join(place.home, 'audit.log')]
  const cluster = await startTokenReviews(certificate)
  onTestFinished(() => cluster.close())
  const post = (path: string, body: Record<string, unknown>) => vault.request('POST', path, { body })
  await post(`sys/auth/${kind}`, { type: kind })
  await post(
    `auth/${kind}/config`,
    kind === 'jwt'
      ? { jwt_validation_pubkeys: [issuer.publicKey] }
      : {
          kubernetes_host: cluster.address,
          kubernetes_ca_cert: certificate.certificate.toString(),
          token_reviewer_jwt: issuer.token({}),
        },
  )
  writeFileSync(
    join(place.hub, 'plenum.yaml'),
    `version: 1
hub: ${kind}
airflow: { version: "3.4", provider: "4.8" }
vault: { connections: ${kind}/connections, variables: ${kind}/variables, projects: ${kind}/projects }
environments:
  prod: { vault: { address: "${vault.address}", airflow_auth: { ${kind}: ${LOGINS[kind]} } } }
projects:
  trading: { variables: { symbols: { value: IBM } } }
`,
  )
  const run = (...args: string[]) => plenum(place, [...args, '-e', 'prod'], { env: { VAULT_TOKEN: vault.token } })
  expect(await run('up', '--yes')).toMatchObject({ status: 0 })
  expect(await run('monitor', 'setup')).toMatchObject({ status: 0 })
  await post(`sys/audit/${kind}`, { type: 'file', options: { file_path: log } })
  onTestFinished(async () => void (await vault.request('DELETE', `sys/audit/${kind}`)))

  const logIn = async (name: string, account: string, attempts = 1) => {
    const body = JSON.stringify({ role: name, jwt: issuer.token(podClaims('airflow', account)) })
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      await (await fetch(`${vault.address}/v1/auth/${kind}/login`, { method: 'POST', body })).text()
      // The monitor reads times in milliseconds.
      await new Promise((resolve) => setTimeout(resolve, 2))
    }
  }
  const start = () =>
    new Monitor(openHub({ hub: place.hub, environment: 'prod' }, silent), {
      interval: WINDOW,
      fullEvery: WINDOW,
      window: WINDOW,
      skip: MONITOR_CHECKS.filter((name) => name !== 'audit'),
      auditLog: [log],
      signal: new AbortController().signal,
    })
  const monitor = start()
  const critical = { name: 'PlenumAirflowLoginRejected', severity: 'critical', labels: { role } }
  const warning = { name: 'PlenumLoginsFailing', labels: {} }

  await logIn(role, 'worker')
  await vault.request('DELETE', `auth/${kind}/role/${role}`)
  await logIn(role, 'worker', 3)
  expect(await monitor.once()).toMatchObject([critical])
  expect(await start().once()).toMatchObject([critical])
  expect(monitor.metrics()).toContain(`client="airflow",role="${role}"} 1\n`)
  expect(await run('apply', '--yes', '--overwrite')).toMatchObject({ status: 0 })
  await logIn(role, 'worker')
  expect(await monitor.once()).toEqual([])

  // `plenum verify --kubectl` tries each of the other teams' accounts once.
  for (const account of ['a', 'b', 'c', 'd']) await logIn(role, account)
  await logIn('billing', 'billing', 5)
  expect(await monitor.once()).toMatchObject([warning])

  // With a new log and a new monitor, only the drift check identifies the role.
  truncateSync(log)
  await logIn(role, 'renamed', 3)
  const { stdout } = await run('monitor', '--once', '--json', '--audit-log', log, '--skip', 'backup', 'review')
  const { alerts } = JSON.parse(stdout) as { alerts: { name: string; severity: string }[] }
  expect(alerts.filter(({ name }) => name !== 'PlenumCheckFailed')).toMatchObject([critical])

  const restarted = start()
  expect(await restarted.once()).toMatchObject([critical])
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + WINDOW + 1000 })
  onTestFinished(() => void vi.useRealTimers())
  expect(await restarted.once()).toEqual([])
})
