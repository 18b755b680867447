/**
 * A hub with two Vaults: `dev` is a test server, and `prod` is the server from `target.helper.ts` behind a proxy that
 * can inject failures.
 */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, vi } from 'vitest'
import { applyHub, openHub, type OpenHub, planHub, sensitive, silent } from '../../src/api/index.ts'
import { startTestServer, type TestServer } from '../../src/api/testing.ts'
import type { EntryOptions } from '../../src/core/entries/find.ts'
import type { EntryChanged } from '../../src/core/entries/review.ts'
import { setField } from '../../src/features/entries/set.ts'
import { compareEnvironments } from '../../src/features/promote/compare.ts'
import { promote, type PromoteOptions, type Promotion } from '../../src/features/promote/promote.ts'
import type { EnvironmentComparison } from '../../src/hub/comparison.ts'
import { readSecretVersions, readVersions, type SecretVersions, type VaultClient } from '../../src/vault/index.ts'
import type { Json } from '../../src/base/sensitive/index.ts'
import { type Between, startBetween } from './between.helper.ts'
import { CANARY, clean } from './entries.helper.ts'
import { field, openTarget, type Target } from './target.helper.ts'

type Environment = 'dev' | 'prod'

let dev: TestServer
let prod: Target
let proxy: Between
let work: string
let hubs = 0
let onDone: ((method: string) => void) | undefined

/** Registers the hooks that start both Vaults. Call this at the top of a test file. */
export function useTwoVaults(): void {
  beforeAll(async () => {
    dev = await startTestServer({ mount: null, audit: false })
    prod = await openTarget()
    proxy = await startBetween(prod.address, ({ method, url }) =>
      /\/(catalog|leases?)\b/.test(url) ? undefined : onDone?.(method),
    )
    work = mkdtempSync(join(tmpdir(), 'plenum-two-'))
    vi.stubEnv('DEV_TOKEN', dev.rootToken.reveal())
    vi.stubEnv('PROD_TOKEN', prod.token)
    vi.stubEnv('XDG_CONFIG_HOME', join(work, 'config'))
  })
  afterAll(async () => {
    vi.unstubAllEnvs()
    await Promise.all([proxy.close(), dev.close(), prod.close()])
    rmSync(work, { recursive: true, force: true })
  })
}

export const HOW: EntryOptions & { approve(shown: unknown): Promise<boolean> } = {
  observer: { tell: clean },
  signal: new AbortController().signal,
  approve: async (shown) => clean(shown) !== undefined,
}

export class TwoVaults {
  readonly name: string = prod.unique(`two${(hubs += 1)}`)
  readonly folder: string = mkdtempSync(join(work, 'hub-'))

  /** `rest` is YAML that is appended under the `vault` key of prod. */
  constructor(rest: string) {
    this.put(
      'plenum.yaml',
      `version: 1
hub: ${this.name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${this.name} }
environments:
  dev:
    vault: { address: "${dev.address}", auth: { token: { env: DEV_TOKEN } } }
  prod:
    vault: { address: "${proxy.address}", auth: { token: { env: PROD_TOKEN } } }${rest}\n`,
    )
  }

  put(file: string, text: string): this {
    writeFileSync(join(this.folder, file), text)
    return this
  }

  text(file: string = 'plenum.yaml'): string {
    return readFileSync(join(this.folder, file), 'utf8')
  }

  open(environment: Environment): OpenHub {
    return openHub({ hub: this.folder, environment }, silent, 'unchecked')
  }

  async apply(environment: Environment): Promise<this> {
    assert.deepEqual((await applyHub(this.open(environment), HOW)).applied?.notDone, [])
    return this
  }

  /** Returns everything that the plan reports: changes, drift, and blocked or missing entries. */
  async pending(environment: Environment): Promise<unknown[]> {
    const { changes, drifted, blocked, missing } = await planHub(this.open(environment), HOW)
    return [...changes, ...drifted, ...blocked, ...missing]
  }

  async promote(options: Partial<PromoteOptions> = {}, to: Environment = 'prod'): Promise<Promotion> {
    return clean(await promote(this.open(to === 'prod' ? 'dev' : 'prod'), this.open(to), { ...HOW, ...options }))
  }

  async compare(): Promise<EnvironmentComparison> {
    return clean(await compareEnvironments([this.open('dev'), this.open('prod')], HOW))
  }

  /** Promotes while the response to one write to prod is lost. With `outage`, all later responses are lost too. */
  async promoteLosing(
    write: number,
    loss: 'answer' | 'outage',
    id: string,
    options: Partial<PromoteOptions> = {},
  ): Promise<{ writes: number; status: string }> {
    let writes = 0
    onDone = (method) => {
      if (method === 'POST') writes += 1
      if (loss === 'outage' ? writes >= write : writes === write && method === 'POST') throw new Error('lost')
    }
    try {
      const { status } = await this.promote({ ...options, ids: [id], env: { VAULT_MAX_RETRIES: '0' } })
      return { writes, status }
    } finally {
      onDone = undefined
    }
  }

  set(environment: Environment, id: string, field: string, text: string | null): Promise<EntryChanged> {
    return setField(this.open(environment), id, {
      ...HOW,
      field,
      value: text === null ? null : sensitive(text),
    })
  }

  /**
   * Sends a POST to the KV mount. `api` is `data`, `metadata`, `delete` or `destroy`, and `path` is relative to
   * `airflow/`.
   */
  async post(environment: Environment, api: string, path: string, body: Json): Promise<void> {
    await clientOf(environment).request('POST', `${this.name}/${api}/airflow/${path}`, { body })
  }

  /** Writes one version of a variable for each character of `texts`. */
  async write(environment: Environment, id: string, texts: string): Promise<void> {
    for (const text of texts)
      await this.post(environment, 'data', `variables/${id}`, { data: { value: CANARY + text } })
  }

  /** Returns the characters that `write` stored, one for each version of the variable. */
  async texts(environment: Environment, id: string): Promise<string> {
    return (await this.versions(environment, `variables/${id}`))
      .map(({ value }) => (value as string).replace(CANARY, ''))
      .join('')
  }

  stored(environment: Environment, path: string): Promise<SecretVersions | undefined> {
    return readSecretVersions(clientOf(environment), this.name, `airflow/${path}`)
  }

  async versions(environment: Environment, path: string): Promise<Record<string, Json>[]> {
    const listed = (await this.stored(environment, path))?.versions ?? []
    return (await readVersions(clientOf(environment), this.name, `airflow/${path}`, listed)).found.map(({ data }) =>
      data.reveal(),
    )
  }

  /** Returns whether the hub's policy `policy` may read `path` in prod. */
  async mayRead(policy: string, path: string): Promise<boolean> {
    const made = await prod.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${this.name}-${policy}`] },
    })
    const token = String(field(made, 'auth', 'client_token'))
    return (await prod.request('GET', `${this.name}/data/${path}`, { token })).status !== 403
  }

  /** Runs `job` with a prod token that has only the hub's policy `policy`. */
  async as<T>(policy: string, job: () => Promise<T>, displayName?: string): Promise<T> {
    const made = await prod.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${this.name}-${policy}`], ...(displayName && { display_name: displayName }) },
    })
    vi.stubEnv('PROD_TOKEN', String(field(made, 'auth', 'client_token')))
    try {
      return await job()
    } finally {
      vi.stubEnv('PROD_TOKEN', prod.token)
    }
  }
}

export function clientOf(environment: Environment): VaultClient {
  return environment === 'dev' ? dev.client : prod.client
}
