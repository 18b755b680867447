/** A multi-team hub on the server from `target.helper.ts`, with helpers to check what each of its roles can read. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { applyHub, openHub, planHub, silent, verifyOpenHub } from '../../src/api/index.ts'
import type { Applied, OpenHub, Plan, PlanHubOptions } from '../../src/api/index.ts'
import { isAllWell } from '../../src/core/reconcile/up-report.ts'
import type { VerifyReport } from '../../src/core/verify/index.ts'
import { bringUpThere, placeToBringUp } from '../../src/features/lifecycle/up.ts'
import { field, openTarget, type Target } from './target.helper.ts'
import { withEveryLogin } from './every-login.helper.ts'

export const PROJECTS: string = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} } }
    prices: { conn_type: http, host: prices, password: { generate: {} }, share_with: [analytics] }
    logs: { conn_type: http, host: logs, password: { generate: {} }, shared: true }
  variables:
    symbols: AAPL
    region: { value: north, shared: true }
  secrets:
    exchange: { key: { generate: {} } }
analytics:
  connections:
    warehouse: { conn_type: postgres, host: warehouse, password: { generate: {} } }
  variables:
    day: monday
  secrets:
    dashboards: { token: { generate: {} } }
`

let target: Target
let work: string
let hubs = 0

/** Opens the target server for a test file. Call it at the top of the file. */
export function useTeamsTarget(): void {
  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), 'plenum-teams-'))
    target = await openTarget({ auditFolder: work })
    vi.stubEnv('VAULT_TOKEN', target.token)
    vi.stubEnv('XDG_CONFIG_HOME', join(work, 'config')).stubEnv('XDG_DATA_HOME', join(work, 'data'))
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await target.close()
    rmSync(work, { recursive: true, force: true })
  })
}

interface Declared {
  readonly teams: string
  /** The projects, as YAML. */
  readonly projects: string
  readonly airflow: { readonly version: string; readonly provider: string }
  /** Extra Vault settings, in addition to the address. */
  readonly vault: object
}

type How = Partial<PlanHubOptions>

export class TeamsHub {
  readonly target: Target = target
  readonly name: string = target.unique(`teams${(hubs += 1)}`)
  readonly folder: string = mkdtempSync(join(work, 'hub-'))
  #declared: Declared = {
    teams: 'apart',
    projects: PROJECTS,
    airflow: { version: '3.3', provider: '4.8', backend: 'provider' },
    vault: {},
  }

  declare(changes: Partial<Declared> = {}): this {
    this.#declared = { ...this.#declared, ...changes }
    const { projects, vault, ...rest } = this.#declared
    const environments = { dev: { vault: { address: target.address, ...vault } } }
    const hub = { version: 1, hub: this.name, ...rest, vault: { mount: this.name }, env_files: ['.env'], environments }
    writeFileSync(join(this.folder, 'plenum.yaml'), stringify({ ...hub, projects: parse(projects) }))
    return this
  }

  /** Replaces part of the projects' YAML. */
  edit(old: string | RegExp, now: string): this {
    const projects = this.#declared.projects.replace(old, now)
    assert.notEqual(projects, this.#declared.projects)
    return this.declare({ projects })
  }

  open(project?: string): OpenHub {
    return openHub({ hub: this.folder, environment: 'dev' }, silent, project === undefined ? 'required' : { project })
  }

  /** Runs `up`, and expects it to succeed with no problems and no pending changes. */
  async up(how: How = {}): Promise<this> {
    const hub = this.open()
    const place = await placeToBringUp(hub, { observer: silent })
    const report =
      place.kind === 'there'
        ? await withEveryLogin(this.folder, 'dev', () => bringUpThere(hub, place.endpoint, doing(how)))
        : undefined
    if (report === undefined) throw new Error('nothing was brought up')
    assert.deepEqual([...report.apply.notDone, ...report.leftAlone, ...problemsOf(report.verify)], [])
    assert(isAllWell(report))
    assert.deepEqual((await this.plan()).changes, [])
    return this
  }

  plan(how: How = {}): Promise<Plan> {
    return planHub(this.open(how.project), doing(how))
  }

  apply(how: How = {}): Promise<Applied> {
    return applyHub(this.open(how.project), doing(how))
  }

  async problems(how: How = {}): Promise<string[]> {
    return problemsOf((await verifyOpenHub(this.open(how.project), doing(how))).report)
  }

  file(role: string, name: string): string {
    return join(this.folder, '.plenum/credentials/dev', role, name)
  }

  async tokenOf(role: string): Promise<string> {
    const body = Object.fromEntries(
      ['role_id', 'secret_id'].map((name) => [name, readFileSync(this.file(role, name), 'utf8')]),
    )
    return String(
      field(await target.request('POST', 'auth/approle/login', { token: '', body }), 'auth', 'client_token'),
    )
  }

  /**
   * Returns the data at a path under `airflow/`, or the HTTP status if the read fails. Reads as the administrator
   * unless `role` is passed.
   */
  async read(path: string, role?: string): Promise<unknown> {
    const token = role === undefined ? target.token : await this.tokenOf(role)
    const answer = await target.request('GET', `${this.name}/data/airflow/${path}`, { token })
    return answer.status === 200 ? field(answer, 'data', 'data') : answer.status
  }

  async write(path: string, data: object): Promise<void> {
    assert.equal((await target.request('POST', `${this.name}/data/airflow/${path}`, { body: { data } })).status, 200)
  }

  async withToken<T>(token: string, work: () => Promise<T>): Promise<T> {
    vi.stubEnv('VAULT_TOKEN', token)
    try {
      return await work()
    } finally {
      vi.stubEnv('VAULT_TOKEN', target.token)
    }
  }
}

function doing(how: How) {
  return { observer: silent, signal: AbortSignal.timeout(100_000), approve: async () => true, ...how }
}

function problemsOf({ lookups, isolation }: VerifyReport): string[] {
  return [
    ...lookups.flatMap(({ id, outcome }) => (outcome.kind === 'resolved' ? [] : `${id}: ${JSON.stringify(outcome)}`)),
    ...isolation.flatMap(({ problem }) => problem?.text ?? []),
  ]
}
