/**
 * Compares the role rows of the table in SECURITY.md with Vault's answers. A cell is a list of the terms below. Text in
 * parentheses is not compared.
 */
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { writeTimerRole } from '../../../src/core/credentials/timer-login.ts'
import { timerRoles } from '../../../src/core/credentials/timer-roles.ts'
import { inChangeSession } from '../../../src/core/entries/find.ts'
import { createInvitation } from '../../../src/core/hosts/invite.ts'
import { accessOf, grantPolicies } from '../../../src/hub/access/access.ts'
import { HOST_PURPOSES, purposeOfRole } from '../../../src/hub/access/host-roles.ts'
import { ADMINISTRATORS } from '../../../src/hub/access/sign-in.ts'
import { sensitive } from '../../../src/api/index.ts'
import { ALLOW_EVERYTHING } from '../../../src/vault/server-hcl.ts'
import { EntriesHub } from '../../support/entries.helper.ts'
import { tokenOf } from '../../support/people.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const quoted = (text: string): string[] =>
  [...text.matchAll(/`(.+?)`/g)].map(([, name]) => name.replace('<project>', 'own').replace('<host>', 'one'))

const ROWS = new Map(
  readFileSync(new URL('../../../SECURITY.md', import.meta.url), 'utf8')
    .split('\n')
    .filter((line) => line.startsWith('| `'))
    .flatMap((line) => {
      const [, roles, , ...cells] = line.split('|')
      const [reads, writes, grants] = cells.map((cell) =>
        cell
          .replaceAll(/ \(.*?\)/g, '')
          .trim()
          .split(', '),
      )
      return quoted(roles).map((role) => [role, { reads, writes, grants }] as const)
    }),
)

const PROJECTS = `
own:
  connections:
    rotated: { conn_type: postgres, password: { generate: {} }, rotate: { by: postgres, admin: own/admin, users: [a] } }
  variables: { plain: a, listed: a }
  secrets:
    plain: { value: { generate: {} } }
    admin: { password: { generate: {} } }
  env_vars: { LISTED: { variable: listed } }
other:
  connections:
    foreign: { conn_type: http, host: a }
  variables: { foreign: a, shared: { value: a, shared: true } }
  secrets:
    plain: { value: { generate: {} } }
    listed: { value: { generate: {} } }
`

/** Each term selects from the names that `placesOf` returns. */
const TERMS: Record<string, RegExp> = {
  nothing: /^$/,
  everything: /./,
  'the whole mount': /^(?!snapshots|another mount)/,
  snapshots: /^snapshots/,
  metadata: /^metadata/,
  entries: /^(?:own|other) /,
  'own entries': /^own /,
  connections: / connection /,
  'own connections': /^own connection /,
  variables: / variable /,
  'own variables': /^own variable /,
  'own secrets': /^own secret .*plain/,
  'listed secrets': / secret .*listed/,
  'own listed entries': /^own .*listed/,
  'shared entries': /shared$/,
  'rotated entries': /rotated$/,
  admins: /admin$/,
}

function placesOf(hub: EntriesHub): Record<string, string> {
  const { entries } = hub.open().hub
  const values = entries.map(({ project, kind, id, path, copies }) => [
    `${project} ${kind} ${id}`,
    `${hub.name}/data/${copies?.[0] ?? path}`,
  ])
  return {
    ...Object.fromEntries(values),
    'outside the hub': `${hub.name}/data/elsewhere`,
    'another mount': 'elsewhere/data/a',
    snapshots: 'sys/storage/raft/snapshot',
    metadata: `${hub.name}/metadata/${entries[0].path}`,
  }
}

function isGranted(term: string, grant: string, holder: string): boolean {
  if (term === 'everything' || term === 'nothing') return term === 'everything'
  if (term === 'own login') return grant === `logins of ${holder}`
  return quoted(term).some((role) => new RegExp(`^${term.split(' `')[0]} ${role.replace('*', '.*')}$`).test(grant))
}

async function ask({ target }: EntriesHub, method: string, path: string, body?: object, token?: string) {
  const answer = await target.request(method, path, { body, token })
  expect(answer.status, `${path}: ${answer.text}`).toBeLessThan(300)
  return answer.json
}

async function namesIn(hub: EntriesHub, folder: string): Promise<string[]> {
  const { keys } = (await ask(hub, 'GET', `${folder}?list=true`)).data
  return keys.flatMap((name: string) => name.split(`plenum-${hub.name}-`)[1] ?? [])
}

/** Writes every role that such a hub can have. Each host is invited for all that it may obtain. */
async function createHub(teams: string): Promise<EntriesHub> {
  const isApart = teams === 'apart'
  const hub = new EntriesHub().declare({
    teams,
    projects: isApart ? PROJECTS : PROJECTS.replace(/, shared: \{.*?\}/, ''),
  })
  const written = parse(hub.text('plenum.yaml'))
  Object.assign(written.airflow, { options: { 'api.secret_key': 'other/listed' } })
  if (!isApart) {
    Object.assign(written.airflow, { compose: true, backend: 'plenum' })
    written.environments.dev.airflow_writes = 'all'
  }
  await hub.put('plenum.yaml', stringify(written)).apply()
  await hub.run((open, how) =>
    inChangeSession(open, how, async (session) => {
      for (const role of timerRoles(open)) await writeTimerRole(open, role, session)
      const all = (await namesIn(hub, 'auth/approle/role')).map((short) => ({
        short,
        name: `plenum-${hub.name}-${short}`,
      }))
      for (const purpose of HOST_PURPOSES) {
        const roles = all.filter(({ short }) => purposeOfRole(short) === purpose)
        const folders = [{ kind: 'connection', folder: open.hub.vault.connections }]
        const lookups = purpose === 'airflow' ? { folders } : undefined
        await createInvitation(session, {
          purpose,
          host: 'one',
          roles,
          lookups,
          lifetimeMs: 3_600_000,
          details: sensitive({}),
        })
      }
    }),
  )
  return hub
}

async function logInAsEach(hub: EntriesHub): Promise<Map<string, string>> {
  const open = hub.open()
  const prefix = `plenum-${hub.name}-`
  const tokens = new Map<string, string>()
  const logIn = async (path: string, body: object) => (await ask(hub, 'POST', path, body, '')).auth.client_token
  for (const role of await namesIn(hub, 'auth/approle/role')) {
    const { role_id } = (await ask(hub, 'GET', `auth/approle/role/${prefix}${role}/role-id`)).data
    const { secret_id } = (await ask(hub, 'POST', `auth/approle/role/${prefix}${role}/secret-id`, {})).data
    tokens.set(role, await logIn('auth/approle/login', { role_id, secret_id }))
  }
  await ask(hub, 'POST', `sys/auth/${hub.name}`, { type: 'userpass' })
  for (const [name, policy] of [...grantPolicies(open.hub, undefined), [ADMINISTRATORS.policy, ALLOW_EVERYTHING]]) {
    await ask(hub, 'PUT', `sys/policies/acl/${name}`, { policy })
    await ask(hub, 'POST', `auth/${hub.name}/users/${name}`, { password: name, token_policies: [name] })
    tokens.set(name.replace(prefix, ''), await logIn(`auth/${hub.name}/login/${name}`, { password: name }))
  }
  // The embedded server has no JWT login, so a pipeline gets a token with its role's policies.
  const pipeline = { system: 'github', repository: 'acme/hub', branch: 'main', environment: 'dev' }
  const pipelines = open.hub.teams === 'apart' ? [pipeline, { ...pipeline, project: 'own' }] : [pipeline]
  const access = accessOf(open.hub, { ...open.target, pipelines })
  for (const { name, policies } of access.pipelineRoles) {
    for (const one of policies) await ask(hub, 'PUT', `sys/policies/acl/${one}`, { policy: access.policies.get(one) })
    tokens.set(name.replace(prefix, ''), await tokenOf(hub, ...policies))
  }
  return tokens
}

it('has a true row for every role, and no other row', async () => {
  const seen = new Set<string>()
  for (const teams of ['together', 'apart']) {
    const hub = await createHub(teams)
    const tokens = await logInAsEach(hub)
    const policies = await namesIn(hub, 'sys/policies/acl')
    expect(policies.filter((name) => !tokens.has(name))).toEqual([])
    const readable = Object.entries(placesOf(hub))
    const writable = readable.filter(([name]) => name !== 'metadata')
    const grantable = [
      ...policies.map((name) => [`policies of ${name}`, `sys/policies/acl/plenum-${hub.name}-${name}`]),
      ...(await namesIn(hub, 'auth/approle/role')).map((name) => [
        `logins of ${name}`,
        ...['secret-id', 'custom-secret-id'].map((how) => `auth/approle/role/plenum-${hub.name}-${name}/${how}`),
      ]),
      ['users', `auth/plenum-${hub.name}/users/somebody`],
    ]
    const paths = [...readable, ...grantable].flatMap(([, ...rest]) => rest)
    for (const [role, token] of [...tokens].filter(([name]) => !name.endsWith('-other'))) {
      seen.add(role)
      const row = ROWS.get(role) ?? expect.fail(`SECURITY.md has no row for ${role}`)
      const { data } = await ask(hub, 'POST', 'sys/capabilities', { token, paths })
      const allowed = (places: string[][], capability: RegExp) =>
        places.flatMap(([name, ...rest]) => (rest.some((path) => capability.test(data[path].join())) ? name : []))
      const stated = (places: string[][], terms: string[]) =>
        places.flatMap(([name]) => (terms.some((term) => TERMS[term].test(name)) ? name : []))
      const write = /create|update|patch|delete/
      const actual = {
        reads: allowed(readable, /read/),
        writes: allowed(writable, write),
        grants: allowed(grantable, write),
      }
      expect.soft(actual, `${role}, with teams ${teams}`).toEqual({
        reads: stated(readable, row.reads),
        writes: stated(writable, row.writes),
        grants: grantable.flatMap(([name]) => (row.grants.some((term) => isGranted(term, name, role)) ? name : [])),
      })
    }
  }
  expect([...seen].sort()).toEqual([...ROWS.keys()].sort())
})
