/** Airflow's permissions decide before the view sends a request to Vault. */
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startApiServer } from './api-server.helper.ts'
import type { WritingAirflow } from './writing-airflow.helper.ts'

const BODIES = { connection: { connection_id: 'owned', conn_type: 'http' }, variable: { key: 'mode', value: 'x' } }

const REQUESTS = [
  [
    'POST',
    'connections/test',
    { ...BODIES.connection, host: null, port: null, schema: null, login: null, password: null, extra: null },
  ],
  ...Object.entries(BODIES).flatMap(([kind, body]) => {
    const [all, id] = [`${kind}s`, Object.values(body)[0]]
    return [
      ['GET', all],
      ['GET', `${all}/${id}`],
      ['POST', all, body],
      ['PATCH', `${all}/${id}`, body],
      ['DELETE', `${all}/${id}`],
      ['PATCH', all, { actions: [{ action: 'create', entities: [body], action_on_existence: 'overwrite' }] }],
      ['PATCH', all, { actions: [{ action: 'update', entities: [body] }] }],
      ['PATCH', all, { actions: [{ action: 'delete', entities: [id] }] }],
    ]
  }),
]

const SIMPLE = {
  AIRFLOW__CORE__AUTH_MANAGER: 'page_auth.AuthManager',
  AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_USERS: 'admin:admin,viewer:viewer,limited:admin',
}
const FAB = { AIRFLOW__CORE__AUTH_MANAGER: 'airflow.providers.fab.auth_manager.fab_auth_manager.FabAuthManager' }

async function logIn(address: string, username: string): Promise<Record<string, string>> {
  const answer = await fetch(`${address}/auth/token`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ username, password: username }),
  })
  expect(answer.ok, await answer.clone().text()).toBe(true)
  return { authorization: `Bearer ${(await answer.json()).access_token}` }
}

export function testViewPermissions(line: string, running: () => WritingAirflow): void {
  it.for(['simple', 'FAB'])('asks the %s auth manager before it asks Vault', async (manager, { skip }) => {
    skip(manager === 'FAB' && line !== '3.3', "only Airflow 3.3's environment has the FAB provider")
    const { home, env, hub, airflow, vaultRequests } = running()
    const users = ['admin', 'viewer', 'limited']
    if (manager === 'FAB') {
      const create = (role: string, name = role.toLowerCase()) =>
        `users create -u ${name} -p ${name} -r ${role} -f ${name} -l ${name} -e ${name}@example.com`.split(' ')
      await airflow([['fab-db', 'migrate'], create('Admin'), create('Viewer')], FAB)
    } else {
      const passwords = JSON.stringify(Object.fromEntries(users.map((name) => [name, name])))
      writeFileSync(join(home, 'simple_auth_manager_passwords.json.generated'), passwords)
      cpSync(join(import.meta.dirname, 'page_auth.py'), join(home, 'config/page_auth.py'))
    }
    const server = await startApiServer(line, home, {
      env: {
        ...env,
        ...(manager === 'FAB' ? FAB : SIMPLE),
        AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'False',
        PYTHONPATH: `${env['PYTHONPATH']}:${join(home, 'config')}`,
      },
      apps: 'core',
      logIn: (address) => logIn(address, 'admin'),
    })
    onTestFinished(() => server.stop())
    const send = (headers: object, method: string, path: string, body?: object) =>
      fetch(`${server.address}/api/v2/${path}`, {
        method,
        headers: { ...headers, 'content-type': 'application/json' },
        body: JSON.stringify(body),
      })

    const viewer = await logIn(server.address, 'viewer')
    vaultRequests.length = 0
    for (const [method, path, body] of REQUESTS) {
      const answers = await Promise.all([{}, viewer].map((headers) => send(headers, method, path, body)))
      expect(
        answers.map(({ status }) => status),
        `${method} ${path}`,
      ).toEqual([401, 403])
    }
    // An empty or invalid request gives the auth manager nothing to refuse.
    for (const path of ['connections', 'variables'])
      for (const actions of [[], [{ action: 'create', entities: [] }], 'invalid'])
        await send(viewer, 'PATCH', path, { actions })
    expect(vaultRequests).toEqual([])
    // From an administrator, each of them does reach Vault.
    for (const [method, path, body] of REQUESTS) {
      await server.send(method, path, body)
      expect(vaultRequests.splice(0), `${method} ${path}`).not.toEqual([])
    }

    if (manager === 'FAB') return
    await hub.api('secret/data/airflow/connections/warehouse', { data: { conn_type: 'http' } })
    const limited = await logIn(server.address, 'limited')
    const page = await (await send(limited, 'GET', 'connections?connection_id_pattern=warehouse|owned')).json()
    expect(page).toMatchObject({ total_entries: 1, connections: [{ connection_id: 'owned' }] })
    expect((await send(limited, 'GET', 'connections/warehouse')).status).toBe(403)
  })
}
