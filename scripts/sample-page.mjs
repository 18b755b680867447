/** Serves the web page for a sample hub with a past, on one test server for each environment. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { stringify } from 'yaml'
import { root } from './setup.mjs'

const DAY = 86_400_000
const built = (file) => import(pathToFileURL(join(root, 'dist', file)).href)

/**
 * `ages` has, for each environment, how many days ago the hub was applied there. `dags` has the connections of each DAG.
 * `running` has the address and token of a server to use for an environment, whose clock is then the real one.
 */
export async function serveSample(projects, ages, { dags = {}, running = {} } = {}) {
  const { applyHub, openHub, serveUi, silent } = await built('index.js')
  const { startTestServer } = await built('testing/index.js')
  const { changeRecord } = await built('hub/change-records.js')
  const folder = mkdtempSync(join(tmpdir(), 'plenum-page-'))
  const servers = {}
  let daysAgo = 0
  const start = async () => {
    const server = await startTestServer({ audit: false, now: () => Date.now() - daysAgo * DAY })
    return { address: server.address, token: server.rootToken.reveal(), close: () => server.close() }
  }
  for (const env of Object.keys(ages)) servers[env] = running[env] ?? (await start())
  const environments = {}
  for (const [env, { address, token }] of Object.entries(servers)) {
    writeFileSync(join(folder, env), token, { mode: 0o600 })
    environments[env] = { vault: { address, auth: { token: { file: env } } } }
  }
  const hub = {
    version: 1,
    hub: 'example-hub',
    airflow: { version: '3.3', provider: '4.8' },
    env_files: ['.env'],
    environments,
    projects,
  }
  writeFileSync(join(folder, 'plenum.yaml'), stringify(hub, { aliasDuplicateObjects: false }))
  writeFileSync(join(folder, '.env'), 'SERVICE_PASSWORD=only-an-example\n')
  mkdirSync(join(folder, 'dags'))
  for (const [dag, ids] of Object.entries(dags)) {
    const tasks = ids.map((id) => `    SQLExecuteQueryOperator(task_id="${id}", conn_id="${id}")\n`).join('')
    writeFileSync(join(folder, `dags/${dag}.py`), `from airflow.sdk import DAG\n\nwith DAG("${dag}"):\n${tasks}`)
  }
  const how = { observer: silent, signal: new AbortController().signal, approve: async () => true }
  const open = (environment) => openHub({ hub: folder, environment }, silent)
  const post = async (env, path, body, token = servers[env].token, isPatch = false) => {
    const answer = await fetch(`${servers[env].address}/v1/${path}`, {
      method: isPatch ? 'PATCH' : 'POST',
      headers: {
        'X-Vault-Token': token,
        ...(isPatch && { 'Content-Type': 'application/merge-patch+json' }),
      },
      body: JSON.stringify(body),
    })
    if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`)
    return answer.status === 200 ? answer.json() : undefined
  }
  const users = 'auth/plenum-example-hub'
  const password = crypto.randomUUID()
  for (const [env, days] of Object.entries(ages)) {
    daysAgo = days
    await applyHub(open(env), how)
    await post(env, `sys/${users}`, { type: 'userpass' })
    for (const [name, policy] of [
      ['platform', 'operator'],
      ['data-team', 'edit'],
    ])
      await post(env, `${users}/users/${name}`, { password, token_policies: [`plenum-example-hub-${policy}`] })
  }
  daysAgo = 0
  const ui = await serveUi(open(Object.keys(ages)[0]), { ...how, port: 0 })
  return {
    address: ui.address,
    /** `path` is below `airflow/`. `via` and `fields` are for the change record. */
    async write(env, path, data, days, { name = 'data-team', via = 'ui', fields } = {}) {
      daysAgo = days
      const { auth } = await post(env, `${users}/login/${name}`, { password })
      const { data: written } = await post(env, `secret/data/airflow/${path}`, { data }, auth.client_token)
      const event = { action: 'write', version: written.version, at: Date.parse(written.created_time) }
      const record = changeRecord(event, { via, person: name }, fields)
      await post(env, `secret/metadata/airflow/${path}`, { custom_metadata: record }, undefined, true)
      daysAgo = 0
    },
    /** Leaves a tab for each environment open, from which new tabs get their tokens. */
    async signIn(context) {
      for (const env of Object.keys(ages)) {
        const tab = await context.newPage()
        await tab.goto(`${ui.address}/ui/${env}/look-up`)
        await tab.getByLabel('Name').fill('platform')
        await tab.getByLabel('Password').fill(password)
        await tab.keyboard.press('Enter')
        await tab.getByLabel('conn_id').waitFor()
      }
    },
    async close() {
      await ui.close()
      for (const server of Object.values(servers)) await server.close?.()
      rmSync(folder, { recursive: true })
    },
  }
}
