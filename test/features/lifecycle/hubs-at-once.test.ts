/**
 * Applies two hubs to one empty Vault at the same time. Both find that the mount and the auth method are missing. One
 * hub creates them, and the other must continue with the existing ones. To force the race, responses that list mounts
 * are delayed until both hubs have sent their request.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { readAuthMounts, readMounts } from '../../../src/vault/index.ts'
import { type Between, startBetween } from '../../support/between.helper.ts'
import { openTarget, type Target } from '../../support/target.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-at-once-'))
let target: Target
let between: Between
let mount = ''
const auth = 'approle'

/** How many times each hub lists the mounts before it writes: once for the plan, and once just before creating them. */
const MEETINGS = 2
const met = new Map<string, number>()
const waiting = new Map<string, () => void>()
/** Requests that created a mount or an auth method, or tried to. */
const made: string[] = []

beforeAll(async () => {
  target = await openTarget()
  between = await startBetween(target.address, async ({ method, url }) => {
    if (method === 'POST' && /^\/v1\/sys\/(?:auth|mounts)\/[^/]+$/.test(url)) made.push(url)
    if (method === 'GET' && /^\/v1\/sys\/(?:auth|mounts)$/.test(url)) await meet(url)
  })
  mount = target.unique('shared')
})
afterAll(async () => {
  await between.close()
  await target.close()
  rmSync(work, { recursive: true, force: true })
})

function meet(url: string): Promise<void> {
  if ((met.get(url) ?? 0) >= MEETINGS) return Promise.resolve()
  const other = waiting.get(url)
  if (other === undefined) return new Promise((resolve) => void waiting.set(url, resolve))
  waiting.delete(url)
  met.set(url, (met.get(url) ?? 0) + 1)
  other()
  return Promise.resolve()
}

async function applyHub(name: string): Promise<{ readonly status: number | null; readonly output: string }> {
  const hub = join(work, name)
  mkdirSync(hub)
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1\nhub: ${name}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${mount}, connections: ${name}/c, variables: ${name}/v, projects: ${name}/p }\nenvironments:\n  dev: { vault: { address: "${between.address}" } }\nprojects:\n  ${name}: { variables: { ${name}_limit: "3" } }\n`,
  )
  const { status, stdout, stderr } = await runPlenum(['apply', '--yes', '--hub', hub], {
    env: { HOME: work, XDG_CONFIG_HOME: join(work, `${name}-config`), VAULT_TOKEN: target.token },
  })
  return { status, output: stdout + stderr }
}

it('both hubs are applied completely', async ({ skip }) => {
  if ((await readAuthMounts(target.client)).has(`${auth}/`)) skip('this Vault is not empty: it has an AppRole method')
  const runs = await Promise.all(['trading', 'research'].map(applyHub))
  for (const { status, output } of runs) expect(status, output).toBe(0)
  // Both hubs must have tried to create the mount and the auth method. Otherwise the race did not occur.
  expect(made.sort()).toEqual(
    [auth, auth].map((path) => `/v1/sys/auth/${path}`).concat([mount, mount].map((path) => `/v1/sys/mounts/${path}`)),
  )
  expect((await readMounts(target.client)).get(`${mount}/`)).toMatchObject({ type: 'kv', version: '2' })
  expect((await readAuthMounts(target.client)).get(`${auth}/`)).toMatchObject({ type: 'approle' })
  for (const name of ['trading', 'research']) {
    const { json } = await target.request('GET', `${mount}/data/${name}/v/${name}_limit`)
    expect(json['data']).toMatchObject({ data: { value: '3' } })
  }
})
