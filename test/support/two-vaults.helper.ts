/** A hub whose `dev` is a test server and whose `prod` is the server of `target.helper.ts`, behind a proxy that can fail. */
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, vi } from 'vitest'
import * as plenum from '../../src/index.ts'
import { startTestServer, type TestServer } from '../../src/testing/index.ts'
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

/** Call it at the top of a file. */
export function useTwoVaults(): void {
  beforeAll(async () => {
    dev = await startTestServer({ mount: null, audit: false })
    prod = await openTarget()
    proxy = await startBetween(prod.address, ({ method, url }) =>
      url.includes('/catalog/') ? undefined : onDone?.(method),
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

export const HOW: plenum.EntryOptions & { approve(shown: unknown): Promise<boolean> } = {
  observer: { tell: clean },
  signal: new AbortController().signal,
  approve: async (shown) => clean(shown) !== undefined,
}

export class TwoVaults {
  readonly name: string = prod.unique(`two${(hubs += 1)}`)
  readonly folder: string = mkdtempSync(join(work, 'hub-'))

  /** `rest` is YAML that goes on below the `vault` of prod. */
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

  open(environment: Environment): plenum.OpenHub {
    return plenum.openHub({ hub: this.folder, environment }, plenum.silent, 'unchecked')
  }

  async apply(environment: Environment): Promise<this> {
    assert.deepEqual((await plenum.applyHub(this.open(environment), HOW)).applied?.notDone, [])
    return this
  }

  /** What keeps a plan from being quiet. */
  async pending(environment: Environment): Promise<unknown[]> {
    const { changes, drifted, blocked, missing } = await plenum.planHub(this.open(environment), HOW)
    return [...changes, ...drifted, ...blocked, ...missing]
  }

  async promote(options: Partial<plenum.PromoteOptions> = {}, to: Environment = 'prod'): Promise<plenum.Promotion> {
    return clean(await plenum.promote(this.open(to === 'prod' ? 'dev' : 'prod'), this.open(to), { ...HOW, ...options }))
  }

  async compare(): Promise<plenum.EnvironmentComparison> {
    return clean(await plenum.compareEnvironments([this.open('dev'), this.open('prod')], HOW))
  }

  /** Promotes while prod loses the answer to one write. After an `outage` all later answers are lost too. */
  async promoteLosing(
    write: number,
    loss: 'answer' | 'outage',
    id: string,
  ): Promise<{ writes: number; status: string }> {
    let writes = 0
    onDone = (method) => {
      if (method === 'POST') writes += 1
      if (loss === 'outage' ? writes >= write : writes === write && method === 'POST') throw new Error('lost')
    }
    try {
      const { status } = await this.promote({ ids: [id], env: { VAULT_MAX_RETRIES: '0' } })
      return { writes, status }
    } finally {
      onDone = undefined
    }
  }

  set(environment: Environment, id: string, field: string, text: string | null): Promise<plenum.EntryChanged> {
    return plenum.setField(this.open(environment), id, {
      ...HOW,
      field,
      value: text === null ? null : plenum.sensitive(text),
    })
  }

  /** `api` is `data`, `metadata`, `delete` or `destroy`. Paths are below `airflow/`. */
  async post(environment: Environment, api: string, path: string, body: Json): Promise<void> {
    await clientOf(environment).request('POST', `${this.name}/${api}/airflow/${path}`, { body })
  }

  /** Gives a variable a version for each text. */
  async write(environment: Environment, id: string, texts: string): Promise<void> {
    for (const text of texts)
      await this.post(environment, 'data', `variables/${id}`, { data: { value: CANARY + text } })
  }

  /** The reverse of `write`. */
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

  /** Whether this policy of the hub may read a path in prod. */
  async mayRead(policy: string, path: string): Promise<boolean> {
    const made = await prod.request('POST', 'auth/token/create', {
      body: { policies: [`plenum-${this.name}-${policy}`] },
    })
    const token = String(field(made, 'auth', 'client_token'))
    return (await prod.request('GET', `${this.name}/data/${path}`, { token })).status !== 403
  }

  /** Works in prod with a token that has only this policy of the hub. */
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
