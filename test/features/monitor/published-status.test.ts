/** The sections of `plenum status` that an apply publishes for teammates. */
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { parseStatus, statusPath, statusText } from '../../../src/hub/formats/status-format.ts'
import type { Observer } from '../../../src/api/index.ts'
import { readStatus } from '../../../src/features/monitor/index.ts'
import { startBetween } from '../../support/between.helper.ts'
import { agreeing, tokenOf } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

let hub: TeamsHub
let path: string

beforeAll(async () => {
  // The interval is 30.5 days, so that the number of whole days left does not depend on how long the apply takes.
  hub = await new TeamsHub()
    .declare({ teams: 'together' })
    .edit('symbols: AAPL', 'key: { generate: {}, rotate: { by: generate, every: 732h } }')
    .up()
  path = `${hub.name}/data/${statusPath(hub.name)}`
})

async function stored() {
  const response = await hub.target.request('GET', path)
  return {
    version: field(response, 'data', 'metadata', 'version'),
    sections: parseStatus(field(response, 'data', 'data', 'json')),
  }
}

/** Makes the sections an hour older. */
async function age(): Promise<Awaited<ReturnType<typeof stored>>> {
  const json = statusText((await stored()).sections.map((one) => ({ ...one, at: one.at - 3_600_000 })))
  await hub.target.request('POST', path, { body: { data: { json } } })
  return stored()
}

it('writes the status once, and again only when it has changed or aged', async () => {
  const first = await stored()
  expect(first.sections).toMatchObject([
    { name: 'credentials', state: 'ok' },
    { name: 'rotations', state: 'ok', summary: 'next due in 30 days' },
    { name: 'backup', state: 'note' },
  ])
  await hub.apply()
  expect(await stored()).toEqual(first)
  await hub.edit(', rotate: { by: generate, every: 732h }', '').apply()
  expect((await stored()).sections).toMatchObject([first.sections[0], { state: 'note' }, first.sections[2]])
  await age()
  await hub.apply()
  expect((await stored()).sections.map(({ at }) => Date.now() - at < 600_000)).toEqual([true, true, true])
})

it("keeps the operator's result for a section that the pipeline may not check", async () => {
  const before = await age()
  const policy = `path "auth/approle/role/*" { capabilities = ["read"] }
path "${hub.name}/*" { capabilities = ["create", "read", "update", "patch", "list"] }
path "sys/*" { capabilities = ["read", "list"] }`
  await hub.target.request('PUT', `sys/policies/acl/${hub.name}-pipeline`, { body: { policy } })
  await hub.withToken(await tokenOf(hub, `${hub.name}-pipeline`), () => hub.apply())
  const [credentials, rotations] = (await stored()).sections
  expect(credentials).toEqual(before.sections[0])
  expect(rotations?.at).toBeGreaterThan(before.sections[1]?.at ?? Infinity)
})

it("adds a published problem to a teammate's status, and takes no published pass for a check", async () => {
  const original = statusText((await stored()).sections)
  const publish = (json: string) => hub.target.request('POST', path, { body: { data: { json } } })
  onTestFinished(async () => void (await publish(original)))
  const overdue = { state: 'problem', message: 'the rotation of key is overdue', hint: 'rotate it' } as const
  const publishFrom = (ageMs: number) =>
    publish(
      statusText([
        { name: 'credentials', state: 'ok', summary: null, findings: [], at: Date.now() - ageMs },
        { name: 'rotations', state: 'problem', summary: null, findings: [overdue], at: Date.now() - ageMs },
      ]),
    )
  const statusAs = async (role: string) => {
    const token = await tokenOf(hub, `plenum-${hub.name}-${role}`)
    const { sections } = await hub.withToken(token, () => readStatus(hub.open(), agreeing()))
    return Object.fromEntries(sections.map((one) => [one.name, one]))
  }
  const withOverdue = (state: string) =>
    expect.arrayContaining([expect.objectContaining({ state, message: expect.stringContaining(overdue.message) })])

  await publishFrom(3_600_000)
  expect(await statusAs('edit')).toMatchObject({
    credentials: { state: 'not-checked' },
    rotations: { state: 'problem', findings: withOverdue('problem') },
  })
  // The operator checks for themselves, and the record may name any project's entries.
  for (const role of ['operator', 'edit-analytics'])
    expect(JSON.stringify(await statusAs(role)), role).not.toContain(overdue.message)

  await publishFrom(2 * 86_400_000)
  expect((await statusAs('edit')).rotations).toMatchObject({ state: 'not-checked', findings: withOverdue('note') })
})

it('does not fail the apply if the status cannot be published', async () => {
  vi.stubEnv('VAULT_MAX_RETRIES', '0')
  const between = await startBetween(hub.target.address, ({ url }) => {
    if (url.endsWith('/status')) throw new Error('lost')
  })
  onTestFinished(() => between.close())
  const warnings: string[] = []
  const observer: Observer = { tell: (event) => void (event.kind === 'warning' && warnings.push(event.text)) }
  const { applied } = await hub.declare({ vault: { address: between.address } }).apply({ observer })
  expect([applied?.notDone, warnings.filter((text) => text.includes('the status'))]).toEqual([[], [expect.any(String)]])
})
