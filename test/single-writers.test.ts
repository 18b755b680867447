/**
 * Only core/store may write entries. Any other file in src or web that calls a function that writes to the KV engine,
 * or builds such a request, must be listed as an exception with a reason. An exception that is no longer needed also
 * fails the test.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'

/** The client functions and `KvMount` methods that write to the KV engine. */
const WRITERS = [
  'writeSecret patchSecret deleteSecret deleteSecretVersion undeleteSecretVersion removeSecret destroySecretVersions',
  'writeCustomMetadata createMetadata patchCustomMetadata writeSecretSettings writeChecked',
  'putData patchData putMarks patchMarks putSettings deleteVersions undeleteVersion',
].flatMap((line) => line.split(' '))

/** The server and the store itself are not checked. */
const OUT_OF_SCOPE = /^src\/(?:server|core\/store)\//

/** Files that define or export the write functions that the store calls. */
const DEFINITIONS = [
  'src/vault/index.ts',
  'src/vault/kv-mount.ts',
  'src/vault/kv2.ts',
  'src/vault/kv2-history.ts',
  'src/vault/kv2-mount.ts',
  'src/vault/kv2-no-read.ts',
]

/** The write functions that each file may use, and why. */
const EXCEPTIONS = {
  'src/core/apply/publish.ts': ['deleteSecret writeSecret', 'catalogs are generated records, not entries'],
  'src/core/records/vault-record.ts': ['writeSecret', "Plenum's own records are not entries"],
  'src/core/entry-index/stored.ts': ['writeSecret', 'the index is a generated record, not an entry'],
  'src/core/replaced/revoked.ts': [
    'undeleteSecretVersion writeSecret',
    'the digests of revoked values are not an entry',
  ],
  'src/features/upgrade/compose/content.ts': [
    'destroySecretVersions',
    'only passed to the store, for its filler versions',
  ],
  'src/features/upgrade/compose/replicate.ts': ['putSettings', "copies an entry's settings with its history"],
  'src/features/upgrade/env-vars/entries.ts': ['deleteVersions', 'deletes every earlier version of a split secret'],
  'src/features/access/last-review.ts': ['writeSecret', 'the record of the last access review is not an entry'],
  'src/core/health/published.ts': ['writeSecret', 'the published status is a generated record, not an entry'],
  'src/core/rotation/journal.ts': ['writeSecret', 'the journal of rotations is not an entry'],
  'src/sources/clean-up/undo-store.ts': ['removeSecret writeSecret', 'undo records are not entries'],
  'src/testing/seed.ts': ['writeSecret', 'a new test server is seeded as another program would write: without marks'],
}

const KV_API = '(?:data|metadata|delete|undelete|destroy)'
/** Matches an HTTP write method. `REQUEST` looks for one near a KV path, or near a function that builds such a path. */
const METHOD = `['"](?:POST|PUT|PATCH|DELETE)['"]`
const PATH = String.raw`(?:\b(?:inMount|kv)\(|/${KV_API}/)`
const REQUEST = new RegExp(
  [
    `${METHOD}[^]{0,120}?${PATH}`,
    `${PATH}[^]{0,120}?method: ${METHOD}`,
    // Also match the bodies of KV write requests, however their path is built.
    String.raw`\bcustom_metadata: (?!'any')|\boptions: \{\s*cas\b|\bbody: \{\s*versions\b`,
  ].join('|'),
)

function writesIn(text) {
  const code = text.replaceAll(/^\s*(?:\/\*[^]*?\*\/|\/\/.*)/gm, '')
  const names = WRITERS.filter((name) => new RegExp(String.raw`\b${name}\b`).test(code))
  return [...names, ...(REQUEST.test(code) ? ['request'] : [])].sort().join(' ')
}

const root = resolve(import.meta.dirname, '..')
const TEXTS = new Map(
  ['src', 'web']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true }).map((name) => join(folder, name)))
    .filter((file) => /\.tsx?$/.test(file) && !/\.(?:test|case|helper)\.ts$/.test(file))
    .map((file) => [file, readFileSync(join(root, file), 'utf8')]),
)

describe('writes to the KV engine', () => {
  const found = Object.fromEntries(
    [...TEXTS]
      .filter(([file]) => !OUT_OF_SCOPE.test(file))
      .map(([file, text]) => [file, writesIn(text)])
      .filter(([, writes]) => writes !== ''),
  )

  it('come only from core/store and the listed exceptions, all of which are needed', () => {
    expect(found).toEqual({
      ...Object.fromEntries(DEFINITIONS.map((file) => [file, expect.any(String)])),
      ...Object.fromEntries(Object.entries(EXCEPTIONS).map(([file, [writes]]) => [file, writes])),
    })
  })

  it("are all listed in this test if the client's KV files export them", () => {
    const writers = [...TEXTS]
      .filter(([file]) => file.startsWith('src/vault/kv'))
      .flatMap(([, text]) => text.split(/^export (?:async )?function /m).slice(1))
      .filter((body) => new RegExp(`requestVault\\(client, ${METHOD}`).test(body))
      .map((body) => /^\w+/.exec(body)[0])
    expect(writers.filter((name) => !WRITERS.includes(name))).toEqual(['kvMount'])
  })

  it.each([
    ["import { writeSecret as save } from '../vault/index.ts'", 'writeSecret'],
    ['await kvMount(client, mount).putData(path, data, 0)', 'putData'],
    ["client.request('POST', `${mount}/destroy/${path}`)", 'request'],
    ["ask(env, 'PATCH', kv('data', path))", 'request'],
    ["fetch(`/v1/${mount}/metadata/${path}`, { method: 'DELETE' })", 'request'],
    ['send(method, path, { body: { data, options: { cas } } })', 'request'],
    ["/** Unlike `writeSecret`. */\nask(env, 'GET', kv('data', path))", ''],
  ])('are recognised in %s', (text, writes) => {
    expect(writesIn(text)).toBe(writes)
  })
})

it("writes a hub's policies only through the function that restores revocations", () => {
  const imported = /\b(?:write|delete)Policy\b[^}]*\} from '[./]*(?:src\/)?vault\//
  expect([...TEXTS].flatMap(([file, text]) => (imported.test(text) ? file : [])).sort()).toEqual([
    'src/core/apply/write-policy.ts',
    // These write policies to which `revoke` never adds a block.
    'src/features/cluster/keys/administrator.ts',
    'src/features/test/backend-token.ts',
    'src/testing/seed.ts',
  ])
})
