/** One run of the contract: a hub with entries, and the Airflow whose tasks and health checks are asked about them. */
// oxlint-disable vitest/no-standalone-expect -- tests call these methods
import { randomBytes } from 'node:crypto'
import { expect, vi } from 'vitest'
import { parseDocument } from 'yaml'
import { type Driver, put, type SetUp, succeed } from './driver.helper.ts'
import { type Switched, switchOver } from './switch-over.helper.ts'

/** The lookups of dags.py that ask for an entry, each with its subject in the results of `verify`. */
export const SUBJECTS = {
  connection: 'connection:shop',
  variable: 'variable:till_token',
  env: 'env:FEED_TOKEN',
  file: 'env:BUCKET_KEY_FILE',
  login: 'connection:warehouse',
}
export type Lookup = keyof typeof SUBJECTS
export const LOOKUPS = Object.keys(SUBJECTS) as Lookup[]

export interface Task {
  readonly state: 'success' | 'failed'
  /** The value of each lookup, or `error`. */
  readonly got: Record<string, string>
  log(): Promise<string>
}

export const PATIENT = { timeout: 420_000, interval: 1000 }

export const newSecret = (): string => `canary-${randomBytes(12).toString('hex')}`

export class Trial {
  /** What was stored last. */
  readonly values = Object.fromEntries(LOOKUPS.map((name) => [name, newSecret()])) as Record<Lookup, string>
  readonly setUp: SetUp
  readonly driver: Driver
  switched: Switched | undefined
  #api: { readonly base: string; readonly headers: Record<string, string> }

  constructor(setUp: SetUp, driver: Driver) {
    this.setUp = setUp
    this.driver = driver
  }

  run(script: string): Promise<string> {
    return succeed(this.driver.shell, script)
  }

  async verify(): Promise<string> {
    const { stdout, stderr } = await this.driver.shell(`plenum verify ${this.driver.verifyFlags ?? ''}`)
    return stdout + stderr
  }

  async start(): Promise<void> {
    const { connection, variable, env, file, login } = this.values
    const { host, port, sql } = this.driver.databases.warehouse
    await sql(`CREATE USER clerk PASSWORD '${login}'`)
    await this.run(`
      printf http://clerk:${connection}@shop.example.com | plenum add connection shop --yes
      printf http://git.example.com | plenum add connection repo --yes
      printf postgres://clerk:${login}@${host}:${port}/postgres | plenum add connection warehouse --yes
      printf ${variable} | plenum add variable till_token --yes
      printf ${env} | plenum add env FEED_TOKEN --yes
      printf ${file} | plenum add env BUCKET_KEY_FILE --as-file --yes`)
    await this.edit((hub) => {
      const prompts = { login: { prompt: 'user' }, password: { prompt: 'password' } }
      const fields = { conn_type: 'postgres', host, port, schema: 'postgres', ...prompts, rotate: { by: 'postgres' } }
      hub.setIn(['projects', Object.keys(hub.toJS().projects)[0], 'connections', 'warehouse'], fields)
    })
    await this.run('plenum apply --yes')
    if (this.driver.switchOver === undefined) await this.launch()
    else this.switched = await switchOver(this, this.driver.switchOver)
  }

  async launch(): Promise<void> {
    await this.driver.launch()
    await this.awaitAirflow(Date.now())
  }

  async edit(change: (hub: ReturnType<typeof parseDocument>) => void): Promise<void> {
    const hub = parseDocument(await this.run('cat plenum.yaml'))
    change(hub)
    await this.run(put('plenum.yaml', String(hub)))
  }

  /** Waits until an Airflow that started after `since` answers and has parsed its DAGs. */
  async awaitAirflow(since: number): Promise<void> {
    await this.#eventually(async () => {
      const address = await this.driver.apiAddress()
      const token = this.setUp.isAirflow2 ? '' : (await (await fetch(`${address}/auth/token`)).json()).access_token
      this.#api = token
        ? { base: `${address}/api/v2`, headers: { authorization: `Bearer ${token}` } }
        : { base: `${address}/api/v1`, headers: {} }
      expect(await this.isParsed('alerting', since)).toBe(true)
    })
  }

  async isParsed(dag: string, since: number): Promise<boolean> {
    const answer = await this.send('GET', `dags/${dag}`)
    return answer.ok && Date.parse((await answer.json()).last_parsed_time) > since
  }

  async restart(): Promise<void> {
    await this.driver.restart()
    await this.awaitAirflow(Date.now())
  }

  async allowSaving(): Promise<void> {
    if (this.setUp.isLaptop) return
    await this.edit((hub) => hub.setIn(['environments', 'prod', 'airflow_writes'], 'all'))
    await this.run('plenum apply --yes')
    await this.driver.deliverWriter()
    await this.awaitAirflow(Date.now())
  }

  /** Calls the REST API, as Airflow's UI does. */
  send(method: string, path: string, body?: object): Promise<Response> {
    const headers = { ...this.#api.headers, 'content-type': 'application/json', connection: 'close' }
    return fetch(`${this.#api.base}/${path}`, { method, headers, body: body && JSON.stringify(body) })
  }

  /** Has the scheduler run a task that makes these lookups, and waits for its end. */
  async task(wanted: readonly string[] = LOOKUPS, dag = 'quiet'): Promise<Task> {
    const { host, ports, reports } = this.driver.outside
    const id = `run-${randomBytes(4).toString('hex')}`
    const conf = { id, wanted, hidden: 'till_token', address: `http://${host}:${ports.http}` }
    const date = this.setUp.isAirflow2 ? {} : { logical_date: null }
    const created = await this.send('POST', `dags/${dag}/dagRuns`, { dag_run_id: id, conf, ...date })
    expect(created.status, await created.text()).toBe(200)
    const path = `dags/${dag}/dagRuns/${id}/taskInstances/look`
    const state = await this.#eventually(async () => {
      const instance = await (await this.send('GET', path)).json()
      expect(instance.state).toMatch(/^(?:success|failed)$/)
      return instance.state
    })
    const log = async () => (await this.send('GET', `${path}/logs/1?full_content=true`)).text()
    if (!reports.has(id) && state === 'failed' && this.driver.hasTaskPods)
      return { state, got: Object.fromEntries(wanted.map((name) => [name, 'error'])), log }
    if (!reports.has(id)) throw new Error(`the task's code did not run:\n${await log()}\n${await this.driver.logs()}`)
    return { state, got: reports.get(id), log }
  }

  /** Runs `work` while Airflow's database has old copies of the entries, and a connection of its own for alerts. */
  async withOldRows<T>(work: () => Promise<T>): Promise<T> {
    const { host, ports } = this.driver.outside
    await this.driver.databases.airflow(`
      INSERT INTO connection (conn_id, conn_type, host, port, password, is_encrypted, is_extra_encrypted) VALUES
        ('shop', 'http', 'shop.example.com', NULL, 'old row', false, false),
        ('row_pager', 'http', '${host}', ${ports.http}, NULL, false, false);
      INSERT INTO variable (key, val, is_encrypted) VALUES ('till_token', 'old row', false), ('chat_path', 'alert', false)`)
    try {
      return await work()
    } finally {
      await this.deleteRows()
    }
  }

  deleteRows(): Promise<unknown> {
    return this.driver.databases.airflow('DELETE FROM connection; DELETE FROM variable')
  }

  async #eventually<T>(attempt: () => Promise<T>): Promise<T> {
    try {
      return await vi.waitFor(attempt, PATIENT)
    } catch (cause) {
      throw new Error(`Airflow does not get on:\n${await this.driver.logs()}`, { cause })
    }
  }
}
