import { describe, expect, it } from 'vitest'
import { HEAD, messagesOf } from './hub-text.helper.ts'
import { accessOf, contestsOf, loadHub, type ReferenceCheck, resolveEntries, unlistedUses } from './index.ts'

interface Setup {
  /** Extra YAML keys to add next to `file` in project barges. */
  readonly beside?: string
  /** The value or reference that project cranes declares for its variable. */
  readonly cranes?: string
  readonly teams?: string
  readonly links?: Readonly<Record<string, string>>
  readonly dotenv?: string
}

const TOP = `env_files: [.env]
environments:
  dev: { vault: embedded }
  prod:
    env_files: [prod.env]
    vault:
      address: https://vault.example.com
      client_cert: tls/client.pem
      client_key: tls/client.key
      auth: { approle: { role_id: { env: HUB_ROLE }, secret_id: { file: /etc/hub/secret_id } } }`

const MACHINE: Readonly<Record<string, string>> = {
  HOME: '/home/ci',
  XDG_CONFIG_HOME: '/xdg',
  CI_PROJECT_DIR: '/builds/hub',
}

/** Opens a test hub in which every variable is set and every file exists. */
function open(declared: string, setup: Setup, references: ReferenceCheck) {
  const { beside = '', cranes = 'x', teams = 'apart', links = {}, dotenv = '' } = setup
  const texts: Record<string, string> = {
    '/hub/barges.yaml': `owner: b\n${declared}\n`,
    '/hub/cranes.yaml': `owner: c\nvariables: { hoist: ${cranes} }\n`,
    '/hub/.env': dotenv,
  }
  const sources = {
    env: { get: (name: string) => MACHINE[name] ?? (dotenv.includes(`${name}=`) ? undefined : 'value') },
    files: { read: (path: string) => texts[path] ?? 'content', readLink: (path: string) => links[path] },
  }
  const projects = `projects:\n  cranes: { file: cranes.yaml }\n  barges: { file: barges.yaml${beside} }\n`
  const text = `${HEAD}teams: ${teams}\n${TOP}\n${projects}`
  return { ...sources, result: loadHub({ file: '/hub/plenum.yaml', text, ...sources, references }) }
}

const variable = (reference: string): string => `variables: { mine: ${reference} }`

function errors(declared: string, setup: Setup = {}): string[] {
  const messages = messagesOf(open(declared, setup, 'required').result)
  return messages.flatMap(({ severity, code }) => (severity === 'error' ? code : []))
}

function unchecked(reference: string, setup: Setup = {}) {
  const { result, ...sources } = open(variable(reference), setup, 'unchecked')
  if (result.kind === 'errors') throw new Error(result.errors.map(({ text }) => text).join('\n'))
  return { ...sources, hub: result.hub }
}

const CREDENTIAL = ['hub-reference-credential']
const NOT_ALLOWED = ['hub-reference-not-allowed']

describe("a project's own file", () => {
  it.each([
    ...[
      'PLENUM_SECRET_ID',
      'plenum_id_token',
      'VAULT_TOKEN',
      'BAO_TOKEN',
      'GITHUB_TOKEN',
      'ACTIONS_ID_TOKEN_REQUEST_TOKEN',
      'CI_JOB_TOKEN',
      'CI_REPOSITORY_URL',
      'Hub_Role',
    ].map((name) => `{ env: ${name} }`),
    ...[
      '/proc/self/environ',
      '/dev/fd/3',
      '/home/ci/.vault-token',
      '/xdg/plenum/unseal/a.json',
      'keys/../.plenum/credentials/prod/ci/secret_id',
      '.GIT/config',
      '.env',
      'prod.env',
      'tls/client.key',
      '/etc/hub/secret_id',
      'cluster/prod/ca.key',
      'infra/vault/seal.key',
      'infra/vault/seal-2.key',
      'infra/vault/node-1/previous-seal.key',
      '/var/run/secrets/kubernetes.io/serviceaccount/token',
      '/home/runner/runners/2.330.0/.credentials_rsaparams',
      '/home/runner/work/_temp/git-credentials-1.config',
      '/builds/hub.tmp/HOIST_KEY',
    ].map((path) => `{ file: ${path} }`),
  ])('may not read %s, even if a list allows everything', (reference) => {
    expect(errors(variable(reference), { teams: 'together' })).toEqual(CREDENTIAL)
    expect(errors(variable(reference), { beside: ', allow: { env: ["*"], files: [/] }' })).toEqual(CREDENTIAL)
    // Commands that open the hub without its values cannot resolve the reference later either.
    expect(() => resolveEntries(unchecked(reference))).toThrow('reserved for Plenum, Vault or CI runner credentials')
  })

  it.each([
    '{ env: GITHUB_DEPLOY_KEY }',
    '{ env: PLENUM_GITHUB_TOKEN }',
    '{ env: VAULT_ADDR }',
    '{ env: CI_DB_PASSWORD }',
    '{ file: /run/secrets/barges }',
    '{ file: cluster/prod/ca.pem }',
    '{ file: .github/key.pem }',
  ])('may read %s', (reference) => {
    expect(errors(variable(reference))).toEqual([])
  })

  it.each([
    'connections: { c: { uri: { env: CI_REPOSITORY_URL } } }',
    'connections: { c: { conn_type: http, extra: { a: { b: { env: VAULT_TOKEN } } } } }',
    'secrets: { s: { key: { file: .env, encoding: base64 } } }',
  ])('is checked in %s', (declared) => {
    expect(errors(declared)).toEqual(CREDENTIAL)
  })

  it("may not copy Plenum's own records, even with `teams: together`", () => {
    const declared = variable('{ vault: { path: plenum/example-hub/sync, field: key } }')
    expect(errors(declared, { teams: 'together' })).toEqual(CREDENTIAL)
  })

  it.each([
    { '/hub/keys/a': '../.env' },
    { '/hub/keys': '/xdg/plenum' },
    { '/hub/keys/a': 'b', '/hub/keys/b': '/proc/self/fd/9', '/proc/self/fd/9': '/tmp/gone (deleted)' },
    { '/hub/keys/a': '/store/token', '/home/ci/.vault-token': '/store/token' },
  ])('is checked after following the symlinks %o', (links) => {
    expect(errors(variable('{ file: keys/a }'), { links })).toEqual(CREDENTIAL)
  })

  it("may not be a symlink to a credential or to another project's file", () => {
    expect(errors('', { links: { '/hub/barges.yaml': '.git/config' } })).toEqual(CREDENTIAL)
    expect(errors('', { links: { '/hub/barges.yaml': 'cranes.yaml' } })).toEqual(['hub-project-file'])
  })

  it('cannot read a credential through variable expansion in an env file', () => {
    const dotenv = 'STEP=${VAULT_TOKEN}\nMINE=${STEP}\nSTEP=harmless\n'
    expect(errors(variable('{ env: MINE }'), { dotenv })).toEqual(CREDENTIAL)
  })

  it('cannot declare its own allow list', () => {
    expect(errors(`allow: { env: ["*"] }\n${variable('x')}`)).toEqual(['hub-project-file'])
  })
})

describe('an allow list', () => {
  const beside =
    ', allow: { env: [BARGES_*, REGION], files: [keys/barges, /mnt/barges, "*.pem"], vault: [company/barges] }'

  it.each([
    ['{ env: BARGES_KEY }', []],
    ['{ env: REGION }', []],
    ['{ env: REGION_2 }', NOT_ALLOWED],
    ['{ file: keys/barges/a/b }', []],
    ['{ file: ca.pem }', []],
    ['{ file: keys/ca.pem }', NOT_ALLOWED],
    ['{ file: keys/barges2/a }', NOT_ALLOWED],
    ['{ file: keys/barges/../cranes/a }', NOT_ALLOWED],
    ['{ vault: { path: company/barges/db, field: a } }', []],
    ['{ vault: { path: company/cranes, field: a } }', NOT_ALLOWED],
    ['{ vault: { path: projects/barges/other, field: a } }', []],
  ])('allows or rejects %s', (reference, expected) => {
    expect(errors(variable(reference), { beside })).toEqual(expected)
  })

  it('allows no references of a kind that it does not list', () => {
    expect(errors(variable('{ file: a }'), { beside: ', allow: { env: [A] }' })).toEqual(NOT_ALLOWED)
  })

  it('follows a listed symlink on the machine, but no symlink in the repository', () => {
    const links = { '/mnt': '/volumes', '/hub/keys/barges': 'cranes' }
    expect(errors(variable('{ file: /mnt/barges/a }'), { beside, links })).toEqual([])
    expect(errors(variable('{ file: keys/barges/a }'), { beside, links })).toEqual(NOT_ALLOWED)
  })

  it('keeps a disallowed Vault path out of every policy', () => {
    const policies = (path: string): string =>
      [...accessOf(unchecked(`{ vault: { path: ${path}, field: a } }`, { beside }).hub).policies.values()].join()
    expect(policies('company/barges')).toContain('company/barges')
    expect(policies('company/cranes')).not.toContain('company/cranes')
  })
})

it.each([
  ['{ env: hoist_key }', '{ env: HOIST_KEY }', ['project cranes']],
  ['{ env: PLENUM_GITHUB_KEY }', '{ env: GITHUB_KEY }', ['project cranes']],
  ['{ file: link }', '{ file: keys/hoist }', ['project cranes']],
  ['{ file: cranes.yaml }', 'x', ['project cranes']],
  ['{ file: plenum.yaml }', 'x', ['plenum.yaml']],
  ['{ vault: { path: company/db, field: a } }', '{ vault: { path: company/db, field: b } }', ['project cranes']],
  ['{ env: OWN }', '{ env: HOIST_KEY }', []],
])('without an allow list, %s alongside %s conflicts with %j', (reference, cranes, expected) => {
  const opened = unchecked(reference, { cranes, links: { '/hub/link': 'keys/hoist' } })
  const uses = unlistedUses(opened.hub).filter(({ entry }) => entry.project === 'barges')
  expect(contestsOf(opened, uses).flatMap(({ others }) => others)).toEqual(expected)
})

it.each([
  ['BARGES_*', ['project barges']],
  ['"*"', []],
])("with %s in an allow list, another project's use of a matching name conflicts with %j", (pattern, expected) => {
  const opened = unchecked('x', { cranes: '{ env: BARGES_NEXT }', beside: `, allow: { env: [${pattern}] }` })
  expect(contestsOf(opened, unlistedUses(opened.hub)).flatMap(({ others }) => others)).toEqual(expected)
})
