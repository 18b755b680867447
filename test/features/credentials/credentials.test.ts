/** Tests listing, renewing and retiring credentials, and the warnings before they expire. */
import { randomBytes } from 'node:crypto'
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { listCredentials } from '../../../src/core/credentials/inventory.ts'
import { renewCredentials } from '../../../src/features/credentials/renew.ts'
import { retireSecretIds } from '../../../src/features/credentials/retire-chosen.ts'
import { retireCredentials } from '../../../src/features/credentials/retire.ts'
import { accessOf } from '../../../src/hub/index.ts'
import { type Observer, silent } from '../../../src/api/index.ts'
import { issueDevPair } from '../../../src/base/system/issue-certificate.ts'
import { readUses } from '../../../src/core/credentials/uses.ts'
import { warnOfExpiringCredentials } from '../../../src/core/credentials/expiry-warnings.ts'
import { generateSecretId } from '../../../src/vault/index.ts'
import { hubFolder } from '../../airflow/hub.helper.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const how = { observer: silent, signal: new AbortController().signal, pids: [], approve: async () => true }
const DAY = 86_400_000
const onDay = (day: number): number => Date.now() + day * DAY
const newHub = () => new TeamsHub().declare({ teams: 'together' }).up()
const held = (hub: TeamsHub, name = 'secret_id'): string => readFileSync(hub.file('airflow', name), 'utf8')

async function states(hub: TeamsHub): Promise<string[]> {
  const { credentials } = await listCredentials(hub.open(), how)
  return credentials
    .flatMap(({ kind, name, state }) => (kind === 'secret-id' && name === 'airflow' ? state : []))
    .toSorted()
}

async function warnings(work: (observer: Observer) => Promise<unknown>): Promise<string> {
  const texts: string[] = []
  await work({ tell: (event) => void (event.kind === 'warning' && texts.push(event.text)) })
  return texts.join('\n')
}

function warningsOnDay(hub: TeamsHub, day: number): Promise<string> {
  const open = hub.open()
  return warnings((observer) => warnOfExpiringCredentials(open, accessOf(open.hub), undefined, observer, onDay(day)))
}

it('renews only the credentials that are due or old', async () => {
  const open = (await newHub()).open()
  const issued = async (more: object) => (await renewCredentials(open, { ...how, ...more })).issued
  expect(await issued({ due: 100 * DAY })).toEqual([])
  expect(await issued({ now: onDay(65) })).toEqual([])
  expect(await issued({ now: onDay(65), due: 30 * DAY })).toEqual(['ci'])
  expect(await issued({ roles: ['airflow'], olderThan: DAY })).toEqual([])
  expect(await issued({ roles: ['airflow'], olderThan: DAY, now: onDay(2) })).toEqual(['airflow'])
  await expect(issued({ roles: ['../airflow'] })).rejects.toMatchObject({ code: 'credentials-missing', status: 2 })
})

it('lists the secret IDs to issue and to revoke in a dry run', async () => {
  const hub = await newHub()
  expect(await changesOf(hub, 'credentials renew')).toBe('')
  expect(await changesOf(hub, 'credentials renew airflow')).toMatch(/^issue a secret ID .*\nupdate Airflow's settings/)
  expect(await changesOf(hub, 'credentials renew --schedule kubernetes --image plenum:1')).toMatch(
    /^create policy \S+-renew\n.*\nwrite \S+yaml$/s,
  )
  expect(await changesOf(hub, 'credentials retire airflow')).toBe('')
  await renewCredentials(hub.open(), { ...how, roles: ['airflow'] })
  expect(await changesOf(hub, 'credentials retire airflow')).toMatch(
    /^permanently revoke the old secret ID of role airflow/,
  )
  expect(await changesOf(hub, `credentials retire ci --machine ${hostname()}`)).toMatch(
    /^permanently revoke .* of role ci/,
  )
  expect(await states(hub)).toEqual(['replaced', 'valid'])
})

it("keeps the old secret ID for a year, revokes it when confirmed, and spares another machine's", async () => {
  const hub = await newHub()
  await generateSecretId(hub.target.client, 'approle', `plenum-${hub.name}-airflow`, {
    metadata: { 'issued-by': 'plenum' },
  })
  await renewCredentials(hub.open(), { ...how, roles: ['airflow'] })
  await renewCredentials(hub.open(), { ...how, now: onDay(365) })
  await retireCredentials(hub.open(), ['airflow'], { ...how, approve: async () => false })
  expect(await states(hub)).toEqual(['replaced', 'valid', 'valid'])
  const said = await warnings((observer) => retireCredentials(hub.open(), ['airflow'], { ...how, observer }))
  expect(said).toMatch(/^another secret ID of role airflow still works, issued .* by unknown$/)
  expect(await states(hub)).toEqual(['valid', 'valid'])
  expect(await hub.problems()).toEqual([])
})

it('warns that a shared Vault may lock the role, and shows how to unlock a locked role', async () => {
  const hub = await newHub()
  await hub.target.request('POST', 'sys/auth/approle/tune', {
    body: { user_lockout_config: { lockout_disable: false } },
  })
  const run = (call: string) => hubFolder(hub.folder).plenum(call.split(' '), { VAULT_TOKEN: hub.target.token })
  const body = { role_id: held(hub, 'role_id'), secret_id: held(hub) }
  await renewCredentials(hub.open(), { ...how, roles: ['airflow'] })
  const { steps } = await retireCredentials(hub.open(), ['airflow'], how)
  const [unlock] = /sys\/locked-users\/auth_approle_\w+\/unlock\//.exec(steps.join()) ?? []
  for (let tries = 0; tries < 5; tries += 1) await hub.target.request('POST', 'auth/approle/login', { body, token: '' })
  const { status, out, errors } = await run('credentials')
  expect([status, await states(hub)]).toEqual([1, ['locked']])
  expect(errors).toContain(unlock)
  expect(out + errors).not.toContain(body.role_id)
  await hub.target.request('POST', `${unlock}${body.role_id}`)
  expect([await states(hub), await hub.problems()]).toEqual([['valid'], []])
})

it('revokes nothing after an interrupted renewal, and the next renewal completes it', async () => {
  const hub = await newHub()
  const [old, kwargs] = [held(hub), held(hub, 'backend_kwargs.json')]
  await renewCredentials(hub.open(), { ...how, roles: ['airflow'] })
  writeFileSync(hub.file('airflow', 'backend_kwargs.json'), kwargs)
  await expect(retireCredentials(hub.open(), ['airflow'], how)).rejects.toThrow(
    'do not contain a new, working secret ID',
  )
  await renewCredentials(hub.open(), how)
  expect(held(hub, 'backend_kwargs.json')).toContain(held(hub))
  writeFileSync(hub.file('airflow', 'secret_id'), old)
  expect((await retireCredentials(hub.open(), ['airflow'], how)).outcome).toBe('unchanged')
})

it("reports usage only for the period all nodes' logs cover, and flags missing or unreadable files", async () => {
  const hub = new TeamsHub().declare()
  const write = (name: string, time: number) =>
    writeFileSync(
      join(hub.folder, name),
      `${JSON.stringify({ time: new Date(time), type: 'response', request: { operation: 'read' } })}\n`,
    )
  const uses = () => readUses(hub.open(), { ...how, auditLog: [hub.folder] })
  write('a-audit.log', 10)
  write('b-audit.log', 20)
  // On HashiCorp Vault only the active node logs, so one log continues the other.
  const isUnion = hub.target.server === 'vault'
  expect(await uses()).toMatchObject({ since: isUnion ? 10 : 20, isWhole: true })
  write('b-audit.log.2', 5)
  expect(await uses()).toMatchObject({ since: isUnion ? 5 : 10, isWhole: false })
  symlinkSync('b-audit.log.1', join(hub.folder, 'b-audit.log.1'))
  expect(await uses()).toMatchObject({ since: undefined, isWhole: false })
})

it("warns two weeks before a secret ID, the pipeline's old secret ID or a certificate expires", async () => {
  const hub = await newHub()
  expect(await warningsOnDay(hub, 75)).toBe('')
  expect(await warningsOnDay(hub, 77)).toMatch(/^the secret ID of role ci expires on [\d-]+$/)
  await renewCredentials(hub.open(), { ...how, roles: ['ci'] })
  expect(await warningsOnDay(hub, 77)).toContain('the old secret ID of role ci expires')
  const { authority } = await issueDevPair({
    names: ['localhost'],
    commonName: 'localhost',
    now: Date.now(),
    random: randomBytes,
  })
  writeFileSync(join(hub.folder, 'ca.pem'), authority)
  hub.declare({ vault: { address: 'https://localhost', ca_cert: 'ca.pem' } })
  expect(await warningsOnDay(hub, 20_000)).toContain('ca.pem expired on')
})

it('warns in plan, verify and up from a format 1 record, and a damaged record does not fail plan', async () => {
  const hub = await newHub()
  const record = hub.file('ci', 'issued.json')
  copyFileSync(join(import.meta.dirname, '../../older-hubs/issued-1/issued.json'), record)
  expect(await warnings((observer) => hub.plan({ observer }))).toContain('ci expired on 2026-01-01')
  expect(await warnings((observer) => hub.problems({ observer }))).toContain('ci expired on 2026-01-01')
  writeFileSync(record, JSON.stringify({ format: 1, replaced: [{ accessor: 'old', expiresAt: onDay(3) }] }))
  expect(await warnings((observer) => hub.up({ observer }))).toContain('the old secret ID of role ci expires')
  writeFileSync(record, '{')
  expect(await warnings((observer) => hub.plan({ observer }))).toContain('issued.json is damaged')
})

it('never prints or records a secret ID, and retires none without confirmation', async () => {
  const hub = await newHub()
  const run = (call: string) =>
    hubFolder(hub.folder).plenum(['credentials', ...call.split(' ')], { VAULT_TOKEN: hub.target.token })
  const old = held(hub)
  const ran = [await run('renew airflow'), await run('--json'), await run('retire airflow')]
  expect(ran.map(({ status }) => status)).toEqual([0, 0, 2])
  for (const canary of [old, held(hub)]) expect(JSON.stringify(ran) + held(hub, 'issued.json')).not.toContain(canary)
  expect(await states(hub)).toEqual(['replaced', 'valid'])
})

it('shows who issued each secret ID, and retires a single secret ID along with its tokens', async () => {
  const hub = await newHub()
  const operator = await tokenOf(hub, `plenum-${hub.name}-operator`)
  const retire = (choice: object, token = operator) =>
    hub.withToken(token, () => retireSecretIds(hub.open(), choice, how))
  const ofCi = async () =>
    (await listCredentials(hub.open(), how)).credentials.filter(
      ({ kind, name }) => kind === 'secret-id' && name === 'ci',
    )
  const status = async (token: string) => (await hub.target.request('GET', 'auth/token/lookup-self', { token })).status
  const [first] = await ofCi()
  expect(first).toMatchObject({ issuer: expect.stringMatching(/^token:/), machine: hostname() })
  const accessors = [first?.accessor]
  const lost = await hub.tokenOf('ci')
  await renewCredentials(hub.open(), { ...how, roles: ['ci'] })
  const kept = [await hub.tokenOf('ci'), await hub.tokenOf('project-trading')]
  await generateSecretId(hub.target.client, 'approle', `plenum-${hub.name}-ci`)

  for (const choice of [{ accessors: [...accessors, 'typo'] }, { accessors, roles: ['airflow'] }, { machine: 'other' }])
    await expect(retire(choice)).rejects.toMatchObject({ code: 'credentials-unknown' })
  await expect(retire({ roles: ['ci'] })).rejects.toThrow('no secret ID was specified')
  await expect(retire({ issuer: 'unknown' }, lost)).rejects.toMatchObject({ code: 'vault-denied' })
  expect([await ofCi(), await status(lost)]).toMatchObject([{ length: 3 }, 200])

  expect((await retire({ accessors })).steps.join()).not.toContain('STOP WORKING')
  await retire({ issuer: 'unknown' })
  expect(await Promise.all([lost, ...kept].map(status))).toEqual([403, 200, 200])
  expect([await ofCi(), await hub.problems()]).toMatchObject([[{ state: 'valid' }], []])
  const { steps } = await retire({ roles: ['airflow'], machine: hostname() })
  expect(steps.join()).toMatch(
    /WILL STOP WORKING.*this machine uses this secret ID.*batch tokens issued with this secret ID cannot be revoked/,
  )
})
