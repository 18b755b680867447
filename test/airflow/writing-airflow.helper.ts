/** A real Airflow on PostgreSQL whose API server has the writer's role, and an OpenBao behind a proxy that lists the requests. */
import { cpSync, existsSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { delimiter, dirname, join } from 'node:path'
import { expect, onTestFinished, vi } from 'vitest'
import { startChromium } from '../../scripts/chromium.mjs'
import { freePort } from '../ports.helper.ts'
import { environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { startApiServer } from './api-server.helper.ts'
import { startChild } from './child.helper.ts'
import { STARTERS } from './database.helper.ts'
import { startSealableHub } from './sealable.helper.ts'

export type WritingAirflow = Awaited<ReturnType<typeof startWritingAirflow>>

export const outcome = async (response: Response) => `${response.status} ${response.ok ? '' : await response.text()}`
export const SAVED = expect.stringMatching(/^20\d/)

/** The port is known before the hub is, so the proxy learns its target later. */
async function startProxy() {
  const proxy = {
    port: await freePort(),
    target: '',
    requests: [] as string[],
    hangsUp: false,
    close: () => void server.close(),
  }
  const server = createServer((incoming, outgoing) => {
    if (proxy.hangsUp) {
      proxy.hangsUp = false
      incoming.socket.destroy()
      return
    }
    const { method, headers, url } = incoming
    proxy.requests.push(`${method} ${url}`)
    const onward = request(`${proxy.target}${url}`, { method, headers }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers)),
    )
    incoming.pipe(onward.on('error', () => outgoing.destroy()))
  })
  await new Promise((resolve) => server.listen(proxy.port, '127.0.0.1', resolve))
  return proxy
}

export async function startWritingAirflow(line: string, writes: boolean | 'all', settings = {}) {
  const proxy = await startProxy()
  const hubText = (_, address: string) => {
    proxy.target = address
    return `version: 1
hub: quay
airflow: { version: "${line}", provider: "${line === '2.11' ? '4.7.1' : '4.8'}", backend: plenum, compose: true }
environments:
  dev:
    vault: { address: "${address}", airflow_address: "http://127.0.0.1:${proxy.port}" }
    containers: true
    airflow_writes: ${writes}
projects:
  shop:
    owner: shop@example.com
    connections:
      owned: { conn_type: http, host: declared }
    variables:
      mode: declared
`
  }
  const [hub, database] = await Promise.all([startSealableHub(line, hubText), STARTERS.postgres()])
  const home = join(hub.folder, 'airflow')
  await database.makeHome(home, 'writer')
  cpSync(join(import.meta.dirname, 'saved_dag.py'), join(home, 'dags/saved.py'))
  // These links stand for the two mounts.
  const mounted = join(hub.folder, 'plenum')
  symlinkSync(join(hub.roleFolder, 'container'), mounted)
  const outside = join(hub.folder, 'home/.local/share/plenum/folders')
  symlinkSync(join(outside, readdirSync(outside)[0], 'airflow-writer/dev/container'), `${mounted}-writer`)
  const { _AIRFLOW_PROCESS_CONTEXT: _, ...base } = environmentOf(home)
  const env: Record<string, string> = {
    ...base,
    PATH: [dirname(pythonOf(line)), process.env['PATH']].join(delimiter),
    PYTHONPATH: mounted,
    AIRFLOW__SECRETS__BACKEND: 'plenum_airflow.backend.VaultBackend',
    AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${mounted}/backend_kwargs.json`,
    AIRFLOW__API_AUTH__JWT_SECRET: 'a-signing-key-for-this-test-only-'.repeat(2),
    AIRFLOW__CORE__EXECUTOR: 'LocalExecutor',
    AIRFLOW__CORE__PARALLELISM: '1',
    ...settings,
  }
  const airflow = async (commands: readonly (readonly string[])[], more = {}) => {
    const { status, out, errors } = await run(pythonOf(line), inTurn(...commands), {
      cwd: home,
      env: { ...env, ...more },
    })
    expect(status, out + errors).toBe(0)
  }
  await airflow([MIGRATE, ['dags', 'reserialize']])
  const server = await startApiServer(line, home, { env })
  env['AIRFLOW__CORE__EXECUTION_API_SERVER_URL'] = `${server.address}/execution/`
  const send = async (method: string, path: string, body?: object) => outcome(await server.send(method, path, body))
  const connection = (id: string, fields: object) => ({ connection_id: id, conn_type: 'http', ...fields })
  return {
    hub,
    database,
    server,
    home,
    mounted,
    env,
    vaultRequests: proxy.requests,
    /** Closes the connection of the next request to Vault, as a load balancer does to one that was idle. */
    hangUpOnce: () => void (proxy.hangsUp = true),
    airflow,
    send,
    post: (id: string, fields = {}) => send('POST', 'connections', connection(id, fields)),
    patch: (id: string, fields = {}) => send('PATCH', `connections/${id}`, connection(id, fields)),
    remove: (id: string) => send('DELETE', `connections/${id}`),
    set(id: string, field: string, value: string) {
      writeFileSync(join(hub.folder, 'value'), value)
      return hub.plenum('set', id, field, '--from-file', join(hub.folder, 'value'), '--yes')
    },
    async stored(id: string, folder = 'connections') {
      const { current_version: version, versions } = (await hub.api(`secret/metadata/airflow/${folder}/${id}`)).data
      return versions[version].deletion_time
        ? 'deleted'
        : (await hub.api(`secret/data/airflow/${folder}/${id}`)).data.data
    },
    /** Starts a browser and a scheduler for one test. `task` returns what a new task gets. */
    async openPage() {
      const command = ['-m', 'airflow', 'scheduler', '--skip-serve-logs']
      const scheduler = startChild(pythonOf(line), command, { cwd: home, env })
      onTestFinished(async () => void (await scheduler.stop()))
      const browser = await startChromium()
      onTestFinished(() => browser.close())
      const page = await browser.newPage()
      page.setDefaultTimeout(120_000)
      const task = async (id: string, conf = {}) => {
        const body = { dag_run_id: id, logical_date: new Date().toISOString(), conf }
        await server.request('POST', 'dags/saved/dagRuns', body)
        const file = join(home, 'got', id)
        const patient = { timeout: 180_000, interval: 250 }
        await vi.waitFor(() => expect(existsSync(file), scheduler.said()).toBe(true), patient)
        return vi.waitFor(() => JSON.parse(readFileSync(file, 'utf8')))
      }
      return { page, task }
    },
    async close() {
      await server.stop()
      await database.stop()
      await hub.close()
      proxy.close()
    },
  }
}
