/** Tests `plenum access` and the access review. Runs against the embedded server, or any local Vault or OpenBao. */
import { mkdtempSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { surveyLogs } from '../../../src/features/access/model/review.ts'
import { Usage } from '../../../src/features/access/model/usage.ts'
import { type AuditRecord, findLogs, readAuditLogs } from '../../../src/core/audit-log/index.ts'
import { requireRecentReview, reviewAccess, type ReviewOptions } from '../../../src/features/access/review.ts'
import { showAccess } from '../../../src/features/access/show.ts'
import { changePerson } from '../../../src/features/people/people.ts'
import { writePolicy } from '../../../src/vault/index.ts'
import { agreeing, tokenOf } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const HOUR = 3_600_000
const CANARY = 'canary-of-the-review'
/** Test policies, with paths relative to the hub's mount. */
const POLICIES: Record<string, Record<string, string[]>> = {
  wide: { 'data/x/*': ['read', 'create', 'update', 'delete'], 'data/x/deep/*': ['read'], 'metadata/x': ['list'] },
  plus: { 'data/+/one': ['read'], 'data/old': ['read'] },
  hidden: { 'data/x*': ['read'] },
  narrow: { 'data/x/fixed': ['read'] },
  renamed: { 'data/z': ['read'] },
  fresh: { 'data/fresh': ['read'] },
  templated: { 'data/{{identity.entity.id}}': ['read'] },
}
const USERS: Record<string, string[]> = {
  busy: ['wide', 'plus', 'hidden', 'narrow'],
  idle: ['wide', 'fresh', 'templated'],
  moved: ['renamed'],
}
const REQUESTS = [
  ['busy', 'GET', 'read', 'data/x/a'],
  ['busy', 'POST', 'create', 'data/x/b'],
  ['busy', 'LIST', 'list', 'metadata/x/'],
  ['busy', 'GET', 'read', 'data/y/one'],
  ['moved', 'GET', 'read', 'data/z'],
] as const
let hub: TeamsHub

type Review = Awaited<ReturnType<typeof reviewAccess>>
const post = (path: string, body: object) => hub.target.request('POST', path, { body })
const signIn = async (name: string) =>
  String(
    field(
      await hub.target.request('POST', `auth/staff/login/${name}`, { token: '', body: { password: CANARY } }),
      'auth',
      'client_token',
    ),
  )

/** Writes the policies and users, omitting the grants in `without` (in the format that `having` returns). */
async function grant(without: string[] = []) {
  const stays = (text: string) => !without.includes(text)
  for (const [name, rules] of Object.entries(POLICIES)) {
    const texts = Object.entries(rules).map(
      ([path, all]) =>
        `path "${hub.name}/${path}" { capabilities = ${JSON.stringify(all.filter((one) => stays(`${name}: ${one} ${path}`)))} }`,
    )
    await writePolicy(hub.target.client, name, texts.join('\n'))
  }
  for (const [name, all] of Object.entries(USERS))
    await post(`auth/staff/users/${name}`, {
      password: CANARY,
      token_policies: all.filter((one) => stays(`${one}: ${name}`)),
    })
}

const having = ({ grants }: Review, wanted: string) =>
  grants
    .filter(({ verdict, policy }) => verdict === wanted && policy in POLICIES)
    .map(
      ({ policy, holder, rule }) =>
        `${policy}: ${holder?.name ?? `${rule?.capability} ${rule?.path.slice(hub.name.length + 1)}`}`,
    )
    .sort()

function line(hoursAgo: number, username: string, operation: string, path: string, error = '') {
  const auth = { metadata: { username }, policies: username === 'moved' ? ['former'] : USERS[username] }
  const time = new Date(Date.now() - hoursAgo * HOUR)
  return `${JSON.stringify({ time, type: 'response', auth, request: { operation, path }, response: { data: {} }, error })}\n`
}

const traffic = (keep: (day: number) => boolean = () => true) =>
  Array.from({ length: 400 }, (_, index) => index * 6)
    .filter((hours) => keep(hours / 24))
    .flatMap((hours) => REQUESTS.map(([who, , operation, path]) => line(hours, who, operation, `${hub.name}/${path}`)))
    .join('')

function review(files: Record<string, string>, options: Partial<ReviewOptions> = {}) {
  const folder = mkdtempSync(join(hub.folder, 'logs-'))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  return reviewAccess(hub.open(), { ...agreeing(), auditLog: [folder], ...options })
}

const reportOf = ({ folder }: Review) =>
  readdirSync(folder)
    .map((name) => readFileSync(join(folder, name), 'utf8'))
    .join('')

beforeAll(async () => {
  hub = await new TeamsHub().declare().up()
  await changePerson(hub.open(), 'writer', { kind: 'add', role: 'replace', projects: ['trading'] }, agreeing())
  await post('sys/auth/staff', { type: 'userpass' })
  await grant()
})

it('shows who can access an entry or its copy, what a role can access, and what it could not check', async () => {
  const own = `plenum-${hub.name}-`
  const token = await tokenOf(hub, `${own}operator`)
  const show = (name: string) => hub.withToken(token, () => showAccess(hub.open(), name, agreeing()))
  const { holders, unseen } = await show('prices')
  const permissions = Object.fromEntries(
    holders.map(({ name, entries }) => [name.replace(own, ''), entries[0]?.permission]),
  )
  expect(permissions).toMatchObject({ operator: 'change', 'team-analytics': 'read', writer: 'replace' })
  expect(permissions).not.toHaveProperty('project-analytics')
  expect(unseen).toContain('auth/staff/users')
  expect((await show('project-trading')).holders).toMatchObject([
    { entries: [{ kind: 'secret', permission: 'read', policies: [`${own}project-trading`] }] },
  ])
  await expect(show('nobody')).rejects.toMatchObject({ code: 'access-name-unknown' })
})

it('finds exactly the unused grants, and no logged request fails without them', async () => {
  const done = await review({
    'audit.log':
      traffic() +
      line(91 * 24, 'busy', 'read', `${hub.name}/data/old`) +
      line(5, 'idle', 'read', `${hub.name}/data/x/a`, 'permission denied') +
      line(5, 'admin', 'update', 'sys/policies/acl/fresh'),
  })
  expect(done.gaps).toEqual([])
  expect(having(done, 'unused')).toEqual([
    'hidden: busy',
    'hidden: read data/x*',
    'narrow: read data/x/fixed',
    'plus: read data/old',
    'wide: delete data/x/*',
    'wide: idle',
    'wide: read data/x/deep/*',
  ])
  expect(having(done, 'kept')).toEqual(['narrow: busy'])
  expect(having(done, 'unproven')).toEqual(['fresh: idle', 'fresh: read data/fresh', 'templated: idle'])
  expect(
    done.grants
      .filter(({ holder }) => holder?.name === 'writer')
      .map(({ verdict }) => verdict)
      .sort(),
  ).toEqual(['kept', 'unused'])
  await grant(having(done, 'unused'))
  for (const [who, method, , path] of REQUESTS) {
    const how = { token: await signIn(who), ...(method === 'POST' && { body: { data: { a: 'b' } } }) }
    expect([200, 404]).toContain((await hub.target.request(method, `${hub.name}/${path}`, how)).status)
  }
  expect((await hub.target.request('GET', `${hub.name}/data/x/b`, { token: await signIn('idle') })).status).toBe(403)
  await grant()
})

it.each<[string, () => Record<string, string>]>([
  ['does not start until', () => ({ 'audit.log': traffic((day) => day < 89.9) })],
  ['ends at', () => ({ 'audit.log': traffic((day) => day > 0) })],
  ['has no records from', () => ({ 'audit.log': traffic((day) => Math.floor(day) !== 40) })],
  ['contains no requests', () => ({ 'audit.log': '' })],
  [
    'is missing at least one of its rotated files',
    () => ({ 'audit.log': traffic((day) => day < 9), 'audit.log.2': traffic((day) => day >= 9) }),
  ],
  ['has unreadable lines', () => ({ 'audit.log': `{"time\n${traffic()}` })],
  ['audit device was disabled', () => ({ 'audit.log': traffic() + line(3, 'admin', 'delete', 'sys/audit/file') })],
  [
    "does not refer to any of this Vault's mounts",
    () => ({ 'audit.log': traffic().replaceAll('"path"', '"mount_accessor":"kv_0","path"') }),
  ],
])('reports no grant as unused with the gap "%s"', async (gap, files) => {
  const done = await review(files())
  expect(done.gaps).toEqual([expect.stringContaining(gap)])
  expect(done.grants.filter(({ verdict }) => verdict === 'unused')).toEqual([])
  expect(reportOf(done)).toContain('## Grants that can be removed\n\nNone.')
})

it('assumes that a group updated by its ID may have a new grant', async () => {
  const group = { kind: 'group', name: 'staff', path: 'identity/group/name/staff', policies: ['wide'] }
  const usage = new Usage({ holders: [group], policies: new Map() }, Date.now())
  const file = join(hub.folder, 'groups.log')
  writeFileSync(file, line(1, 'admin', 'update', 'identity/group/id/1'))
  expect(usage.wasWritten('wide', group)).toBe(false)
  await readAuditLogs(findLogs(file), (record) => usage.add(record))
  expect(usage.wasWritten('wide', group)).toBe(true)
})

it("requires each node's complete log when standbys serve reads", async () => {
  const folder = mkdtempSync(join(hub.folder, 'logs-'))
  writeFileSync(join(folder, 'a-audit.log'), traffic())
  writeFileSync(
    join(folder, 'b-audit.log'),
    traffic((day) => day < 9),
  )
  const survey = {
    ...agreeing(),
    logs: findLogs(folder),
    writers: { isActiveOnly: false, nodes: 3, missing: 1 },
    since: Date.now() - 90 * 24 * HOUR,
    until: Date.now(),
    below: '',
    namespace: undefined,
    accessors: new Set(''),
    progress() {},
  }
  expect((await surveyLogs({ holders: [], policies: new Map() }, survey)).gaps).toEqual([
    'found audit logs for only 2 of the 3 nodes',
    expect.stringContaining('b-audit.log does not start until'),
  ])
})

it('allows a silence up to the configured maximum, but never a log that starts late', async () => {
  const log = traffic((day) => day < 89 && Math.floor(day) !== 40)
  expect((await review({ 'audit.log': log }, { maxSilence: 72 * HOUR })).gaps).toEqual([
    expect.stringContaining('does not start until'),
  ])
})

it("misses no use in a node's log that is rotated while another's is read", async () => {
  const folder = mkdtempSync(join(hub.folder, 'logs-'))
  const log = join(folder, 'b-audit.log')
  for (const name of ['a-audit.log', 'b-audit.log-20200101']) writeFileSync(join(folder, name), traffic())
  writeFileSync(log, line(0, 'idle', 'read', `${hub.name}/data/x/a`))
  const tell = ({ kind }: { kind: string }) => {
    if (kind !== 'progress' || readdirSync(folder).length > 3) return
    renameSync(log, `${log}-20200102`)
    writeFileSync(log, '')
  }
  expect(having(await review({}, { auditLog: [folder], observer: { tell } }), 'used')).toContain('wide: idle')
})

it('ignores reads in another namespace', async () => {
  const read = line(1, 'busy', 'read', `${hub.name}/data/x/a`)
  const other = read.replace('"path"', '"namespace":{"path":"staging/"},$&')
  expect((await review({ 'audit.log': read + other })).reads).toMatchObject([{ reads: 1 }])
})

it('escapes names in the report', async () => {
  await post('auth/staff/users/odd', { password: CANARY, token_policies: ['wide', '=1+1'] })
  const report = reportOf(await review({ 'audit.log': line(1, '<b>|"', 'read', `${hub.name}/data/a`) }))
  for (const text of [`"'=1+1"`, '"person <b>|"""', 'person \\<b\\>\\|']) expect(report).toContain(text)
})

it('warns about an overdue review until a review covers the period', async () => {
  const data = JSON.parse(readFileSync(join(import.meta.dirname, '../../vectors/access/review-1.json'), 'utf8'))
  await post(`${hub.name}/data/plenum/${hub.name}/access-review`, { data })
  const warnings: unknown[] = []
  await showAccess(hub.open(), undefined, agreeing(warnings))
  expect(warnings).toContain('access-review-due')
  await review({ 'audit.log': '' })
  await expect(requireRecentReview(hub.open(), agreeing())).rejects.toMatchObject({ code: 'access-review-due' })
  await hub.withToken(await tokenOf(hub, `plenum-${hub.name}-operator`), () => review({ 'audit.log': traffic() }))
  expect(await requireRecentReview(hub.open(), agreeing())).toMatchObject({ isCovered: true })
  await review({ 'audit.log': traffic() }, { since: Date.now() - 240 * HOUR })
  expect((await requireRecentReview(hub.open(), agreeing())).dueAt).toBeGreaterThan(Date.now() + 89 * 24 * HOUR)
})

it.each(['false', 'true'])("reads the server's own log with log_raw=%s, and leaks no secret", async (raw) => {
  const file = join(hub.folder, `../audit-${raw}.log`)
  const path = `${hub.name}/data/x/${raw}`
  expect(
    (await post(`sys/audit/${raw}`, { type: 'file', options: { file_path: file, log_raw: raw } })).status,
  ).toBeLessThan(300)
  const token = await signIn('busy')
  await hub.target.request('GET', path, { token })
  await hub.target.request('POST', path, { token, body: { data: { value: CANARY } } })
  await hub.target.request('GET', path, { token })
  await hub.target.request('LIST', `${hub.name}/metadata/x`, { token })
  await hub.target.request('GET', path, { token: await hub.tokenOf('project-trading') })
  const records: AuditRecord[] = []
  await readAuditLogs(findLogs(file), (record) => void records.push(record))
  const who = { kind: 'person', name: 'busy', address: '127.0.0.1' }
  const role = { kind: 'role', name: `plenum-${hub.name}-project-trading` }
  expect(records.slice(-7)).toMatchObject([
    { who, isLogin: true },
    { who, path, outcome: 'empty' },
    { who, path, operation: 'create', outcome: 'ok' },
    { who, path, operation: 'read', outcome: 'ok', version: 1 },
    { who, operation: 'list' },
    { who: role, isLogin: true },
    { who: role, path, outcome: 'denied' },
  ])
  const done = await reviewAccess(hub.open(), { ...agreeing(), auditLog: [file] })
  await hub.target.request('DELETE', `sys/audit/${raw}`)
  expect(done.gaps).toEqual([expect.stringContaining('does not start until')])
  expect(having(done, 'used')).toEqual([
    'wide: busy',
    'wide: create data/x/*',
    'wide: list metadata/x',
    'wide: read data/x/*',
    'wide: update data/x/*',
  ])
  expect(done.reads.filter(({ path }) => !path.endsWith('/environment'))).toMatchObject([
    { who: 'person busy', reads: 1 },
    { reads: 0, denied: 1 },
  ])
  for (const secret of [CANARY, token]) expect(JSON.stringify([records, done]) + reportOf(done)).not.toContain(secret)
})

it('writes no report, record or timer in a dry run', async () => {
  const log = join(hub.folder, 'preview.log')
  writeFileSync(log, traffic())
  const words = `access review --audit-log ${log}`
  expect(await changesOf(hub, words)).toMatch(/^write \S+\/reviews\/.*\nrecord the review/s)
  expect(await changesOf(hub, `${words} --out ${hub.folder}/out`)).toMatch(/^write \S+\/out\//)
  expect(await changesOf(hub, `${words} --schedule kubernetes --image plenum:1`)).toMatch(/^write \S+\.yaml$/)
})
