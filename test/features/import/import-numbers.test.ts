/**
 * `plenum import vault` must import every field exactly as it is in the source, including numbers that JavaScript would
 * format differently. Python distinguishes `1.0` from `1`, and rounding a 20-digit id changes it.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type JsonObject, parseJson, stringifyJson } from '../../../src/base/json/index.ts'
import { enableSecretsEngine } from '../../../src/vault/index.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-numbers-'))
const tokenFile = join(work, 'token')
let target: Target

beforeAll(async () => {
  target = await openTarget()
  writeFileSync(tokenFile, target.token, { mode: 0o600 })
})
afterAll(async () => {
  await target.close()
  rmSync(work, { recursive: true, force: true })
})

const NUMBERS =
  '{"whole":1.0,"id":12345678901234567890,"large":-9007199254740993,"exponent":1E3,"small":1.50e-7,"deep":[{"zero":0.0}],"plain":3}'
const CONNECTION = 'airflow/connections/shop'
const VARIABLE = 'airflow/variables/limits'
const SECRET = 'projects/trading/exchange'

describe.each([1, 2] as const)('from KV version %i', (version) => {
  /** Imports one entry. Returns the data in the source, the output of the import and the data in the target. */
  async function moved(path: string, data: string): Promise<Moved> {
    const name = `${path.split('/').at(-1)}-${version}`
    const [source, mount] = [target.unique(`from-${name}`), target.unique(`to-${name}`)]
    await enableSecretsEngine(target.client, source, { type: 'kv', options: { version: String(version) } })
    const [place, body] = version === 1 ? [path, data] : [`data/${path}`, `{"data":${data}}`]
    const { status, text } = await target.request('POST', `${source}/${place}`, { body })
    expect(status, text).toBeLessThan(300)
    const hub = makeHub(mount)
    const ran = await importVault(hub, ['--mount', source, '--prefix', path, '--kv-version', String(version)])
    return { ran, before: await dataOf(`${source}/${place}`), after: await dataOf(`${mount}/data/${path}`) }
  }

  it('the numbers in an extra are imported exactly as they are in the source', async () => {
    const { ran, before, after } = await moved(CONNECTION, `{"conn_type":"http","port":443,"extra":${NUMBERS}}`)
    expect(ran.output).toContain('1 of 1 entry read back from Vault')
    expect(ran.status, ran.output).toBe(0)
    // OpenBao's KV version 2 rounds numbers itself, so the rounded numbers are the ones to expect.
    const isRounded = version === 2 && !target.embedded
    expect(stringifyJson(before['extra'] ?? null).includes('12345678901234567890')).toBe(!isRounded)
    const extra = after['extra'] ?? null
    expect(typeof extra === 'string' ? parseJson(extra) : extra).toEqual(before['extra'])
    expect({ ...after, extra }).toEqual({ conn_type: 'http', port: 443, extra })
  })

  it('a string that contains numbers is unchanged', async () => {
    const { ran, after } = await moved(VARIABLE, `{"value":${JSON.stringify(NUMBERS)}}`)
    expect(ran.status, ran.output).toBe(0)
    expect(after).toEqual({ value: NUMBERS })
  })

  it('a secret is unchanged, or verification reports the fields that the target could not preserve', async () => {
    const { ran, before, after } = await moved(SECRET, NUMBERS)
    if (target.embedded || version === 2) {
      expect(ran.status, ran.output).toBe(0)
      expect(after).toEqual(before)
    } else {
      expect(ran.status).toBe(1)
      expect(ran.output).toMatch(/secret +trading\/exchange +differs from the source: id, large/)
    }
  })
})

interface Ran {
  readonly status: number | null
  readonly output: string
}

interface Moved {
  readonly ran: Ran
  readonly before: JsonObject
  readonly after: JsonObject
}

function makeHub(mount: string): string {
  const hub = join(work, mount)
  mkdirSync(hub)
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1\nhub: ${mount}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${mount} }\nenvironments:\n  dev: { vault: { address: "${target.address}" } }\nprojects:\n  trading: {}\n`,
  )
  return hub
}

async function dataOf(path: string): Promise<JsonObject> {
  const { text } = await target.request('GET', path)
  const { data } = parseJson(text) as { readonly data: JsonObject }
  return 'metadata' in data ? (data['data'] as JsonObject) : data
}

async function importVault(hub: string, options: readonly string[]): Promise<Ran> {
  const source = ['--from-address', target.address, '--from-token-file', tokenFile]
  const { status, stdout, stderr } = await runPlenum(
    ['import', 'vault', ...source, ...options, '--project', 'trading', '--yes', '--hub', hub],
    { env: { HOME: work, XDG_CONFIG_HOME: join(work, 'config'), VAULT_TOKEN: target.token } },
  )
  return { status, output: stdout + stderr }
}
