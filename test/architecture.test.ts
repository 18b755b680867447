/**
 * Enforces the import rules of ARCHITECTURE.md. Fails on any import that the table does not allow, and on any table
 * entry that no import uses.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'

/** The folders of src, lowest layer first. A folder may import only from itself and from earlier rows. */
const LAYERS = [
  ['base'],
  ['airflow', 'vault', 'server'],
  ['hub'],
  ['sources'],
  ['core'],
  ['terminal', 'testing'],
  ['features'],
  ['cli', 'api'],
]

/** The folders of `core`, lowest layer first. A folder may import from its own layer and from earlier ones. */
const CORE_LAYERS = {
  state: 'store records plan apply replaced access env-files',
  session: 'runtime lease docker',
  servers: 'cluster backups audit-log systemd',
  logins: 'credentials hosts admin people',
  deployments: 'kubernetes workloads probe verify switch-over',
  entries: 'reconcile entries entry-index rotation',
  health: 'health incidents schedule',
}

/** The folders of `features/adopt`, lowest first. The empty name stands for the files beside them. */
const ADOPT_LAYERS = [
  ...'model project store in-place survey provider env wiring clone chart'.split(' '),
  ...'plan trial undo write summary host fix'.split(' '),
  '',
  'cli',
]

/**
 * The other parts, built-in modules and packages that each part may import, in addition to itself and the defaults from
 * `defaultsOf`. A feature needs a row only if it imports another feature or a package, or has a `model` folder.
 */
const TABLE = parseTable({
  'base/concurrency': '',
  'base/encryption': 'base/findings base/sensitive base/text age-encryption openpgp',
  'base/findings': '',
  'base/json': 'zod',
  'base/sensitive': 'base/json node:crypto',
  'base/system':
    'base/findings base/sensitive node:async_hooks node:child_process node:crypto node:fs node:http node:https node:net node:os node:path node:stream node:timers/promises node:v8 @peculiar/x509 reflect-metadata',
  'base/text': 'base/findings base/json base/sensitive node:fs',
  airflow: 'node:crypto',
  'airflow/db':
    'airflow node:crypto node:fs node:os node:path node:sqlite node:stream node:timers/promises node:tls node:url mysql2 pg',
  'airflow/detect': 'airflow',
  vault:
    'node:crypto node:events node:fs node:fs/promises node:net node:os node:path node:timers/promises node:tls undici',
  server: 'server/*',
  'server/audit': 'node:fs node:timers/promises lru-cache',
  'server/auth': 'server/token node:crypto lru-cache',
  'server/barrier': 'node:crypto lru-cache',
  'server/core': 'server/* node:crypto node:path',
  'server/engines': 'lru-cache',
  'server/engines/system': 'server/policy server/token',
  'server/hcl': '',
  'server/http': 'server/core server/logical node:buffer node:events node:http node:net node:stream',
  'server/identity': 'node:crypto lru-cache',
  'server/logical': 'node:net',
  'server/policy': 'server/hcl lru-cache',
  'server/seal': 'base/system server/barrier node:crypto node:fs node:path shamir-secret-sharing',
  'server/snapshot': 'server/storage node:crypto node:stream node:stream/promises node:zlib',
  'server/storage': 'base/system node:crypto node:fs node:path node:timers/promises node:zlib lmdb',
  'server/token': 'lru-cache',
  hub: 'airflow airflow/detect node:path yaml zod',
  'sources/clean-up': 'airflow airflow/db hub sources/dags sources/read vault yaml',
  'sources/dags':
    'airflow/detect base/system node:crypto node:events node:fs node:module node:os node:path node:worker_threads lru-cache web-tree-sitter yaml',
  'sources/read':
    'airflow airflow/detect hub sources/dags sources/read/airflow-db sources/read/vault node:path jsonc-parser yaml',
  'sources/read/airflow-db': 'airflow airflow/db sources/read',
  'sources/read/vault': 'airflow hub sources/read vault',
  'core/access': 'hub server/logical server/policy',
  'core/admin': 'airflow core/apply core/credentials core/plan core/runtime hub vault',
  'core/apply': 'core/env-files core/plan core/records core/store hub vault node:path node:util zod',
  'core/audit-log': 'core/cluster core/runtime vault node:crypto node:fs node:fs/promises node:path node:zlib',
  'core/backups':
    'base/system core/records core/runtime hub server server/barrier server/snapshot vault node:crypto node:fs node:fs/promises node:path node:stream/web node:timers/promises node:util node:zlib aws4fetch zod',
  'core/cluster':
    'base/system core/records core/runtime server/hcl vault node:crypto node:fs node:net node:path node:tls yaml zod',
  'core/credentials':
    'airflow base/system core/apply core/audit-log core/backups core/cluster core/env-files core/plan core/records core/runtime hub vault node:crypto node:fs node:os node:path zod',
  'core/docker': 'base/system hub vault node:crypto node:fs node:path zod',
  'core/entries':
    'airflow base/system core/apply core/env-files core/kubernetes core/lease core/reconcile core/replaced core/runtime core/store hub sources/clean-up vault node:crypto node:fs node:path node:util',
  'core/entry-index': 'airflow core/apply core/entries core/runtime core/store hub vault zod',
  'core/env-files': 'airflow core/plan hub vault',
  'core/health':
    'airflow airflow/detect base/system core/admin core/apply core/audit-log core/backups core/cluster core/credentials core/docker core/entries core/env-files core/hosts core/incidents core/kubernetes core/lease core/plan core/probe core/reconcile core/records core/replaced core/rotation core/runtime core/schedule core/store core/systemd core/verify core/workloads hub vault node:crypto node:fs node:path zod',
  'core/hosts':
    'airflow base/system core/apply core/credentials core/env-files core/records core/runtime core/systemd hub vault node:crypto node:fs node:path zod',
  'core/incidents':
    'airflow airflow/detect core/access core/admin core/apply core/backups core/credentials core/entries core/records core/replaced core/rotation core/runtime hub vault node:crypto zod',
  'core/kubernetes':
    'airflow airflow/db base/system core/admin core/apply core/credentials core/runtime hub sources/dags sources/read vault node:crypto node:fs node:path node:zlib fflate yaml zod',
  'core/lease': 'base/system core/records core/runtime hub vault node:crypto node:fs node:os node:timers/promises zod',
  'core/people': 'core/admin core/apply core/backups core/credentials core/records core/runtime hub vault',
  'core/plan': 'airflow hub',
  'core/probe': 'airflow base/system core/runtime core/verify core/workloads hub zod',
  'core/reconcile':
    'airflow base/system core/admin core/apply core/audit-log core/backups core/credentials core/env-files core/hosts core/kubernetes core/lease core/plan core/probe core/records core/replaced core/runtime core/store core/switch-over core/verify core/workloads hub vault node:crypto node:path node:util zod',
  'core/records': 'hub vault zod',
  'core/replaced': 'airflow airflow/detect core/apply core/plan hub vault node:crypto node:os zod',
  'core/rotation':
    'base/system core/apply core/entries core/reconcile core/records core/runtime core/store hub vault node:crypto node:os node:path zod',
  'core/runtime':
    'airflow base/system core/apply core/docker core/env-files core/plan core/records core/replaced core/store hub server server/hcl server/storage vault node:async_hooks node:child_process node:crypto node:fs node:net node:os node:path node:worker_threads zod',
  'core/schedule':
    'airflow base/encryption base/system core/kubernetes core/runtime core/systemd hub vault node:buffer node:crypto node:fs node:os node:path yaml zod',
  'core/store': 'airflow hub vault',
  'core/switch-over':
    'airflow core/apply core/env-files core/probe core/runtime core/verify core/workloads hub sources/clean-up sources/read vault zod',
  'core/systemd': 'base/system hub node:crypto node:fs node:net node:path zod',
  'core/verify': 'airflow core/access core/apply core/audit-log hub server/policy vault',
  'core/workloads':
    'airflow airflow/db base/system core/docker core/env-files core/kubernetes core/runtime hub vault node:crypto node:fs node:path node:stream zod',
  testing: 'airflow core/apply core/plan core/verify hub server vault node:crypto node:fs node:path node:url zod',
  'features/access/model': 'core/access core/audit-log server/policy',
  'features/adopt':
    'features/credentials features/doctor features/export features/import features/lifecycle features/promote features/uses',
  'features/adopt/cli': 'features/login/cli',
  'features/adopt/model':
    'airflow airflow/db airflow/detect core/kubernetes core/probe core/runtime core/switch-over features/doctor hub sources/clean-up sources/dags sources/read node:path diff smol-toml yaml',
  'features/agent/model': 'core/audit-log core/credentials vault node:crypto',
  'features/backup': 'features/cluster features/people features/revoke features/rotate features/upgrade',
  'features/backup/cli': 'features/cluster/cli',
  'features/backup/model': 'core/backups vault',
  'features/ci': 'features/lifecycle features/rotate',
  'features/ci/model': 'core/plan hub node:path yaml',
  'features/cluster': 'features/credentials',
  'features/cluster/cli': 'features/credentials/cli',
  'features/cluster/model': 'core/cluster server/hcl',
  'features/doctor/cli': 'features/adopt features/adopt/cli',
  'features/doctor/model':
    'airflow airflow/db airflow/detect core/kubernetes hub sources/dags sources/read node:path zod',
  'features/entries': 'features/credentials features/revoke features/rotate',
  'features/entries/cli': 'features/adopt',
  'features/import': 'features/doctor',
  'features/init': 'features/adopt features/doctor features/import',
  'features/init/cli': 'features/adopt features/adopt/cli',
  'features/lifecycle': 'features/publish features/services features/uses',
  'features/lifecycle/cli': 'features/adopt features/entries/cli features/monitor/cli features/promote features/rotate',
  'features/monitor': 'features/access features/cluster features/uses',
  'features/monitor/cli': 'features/adopt features/cluster/cli',
  'features/monitor/model': 'core/audit-log core/health core/verify hub node:crypto yaml zod',
  'features/promote': 'features/publish',
  'features/promote/cli': 'features/lifecycle/cli',
  'features/publish': 'features/doctor features/monitor features/rotate features/uses',
  'features/revoke': 'features/people features/rotate',
  'features/rotate': 'features/test features/uses',
  'features/rotate/model':
    'airflow airflow/db base/system core/audit-log core/rotation hub node:crypto node:timers/promises zod',
  'features/server/cli': 'features/cluster testing',
  'features/services/cli': 'features/lifecycle/cli',
  'features/test/model': 'airflow airflow/db airflow/detect core/probe core/verify core/workloads hub',
  'features/ui':
    'features/access features/adopt features/entries features/monitor features/people features/promote features/publish features/test lru-cache',
  'features/ui/cli': 'features/lifecycle/cli',
  'features/upgrade': 'features/admin features/adopt features/doctor features/lifecycle features/publish',
  'features/uses': 'features/doctor',
  // The web UI build fails if any code that it imports from these parts needs Node. Of `features/ui` it imports only types.
  web: 'airflow core/apply features/ui hub preact',
})

const BASE = [
  'base/collections',
  'base/concurrency',
  'base/encryption',
  'base/findings',
  'base/json',
  'base/sensitive',
  'base/text',
]
const BELOW_TERMINAL = ['base*', 'airflow*', 'vault', 'server*', 'hub', 'sources*', 'core*']

/** Returns the imports that a part is allowed without a table entry. A trailing `*` is a wildcard. */
function defaultsOf(part) {
  const [top, name, kind] = part.split('/')
  if (top === 'api') return [...BELOW_TERMINAL, 'testing', 'features/*']
  if (top === 'base') return []
  if (top === 'cli') return [...BELOW_TERMINAL, 'terminal', 'features/*', 'node:*', 'commander', '@bomb.sh/tab']
  if (top === 'terminal') return [...BELOW_TERMINAL, 'node:*', ...TERMINAL_PACKAGES]
  if (top === 'server') return [...BASE, ...(STANDALONE.has(name) ? [] : ['server/logical', 'server/storage'])]
  if (top !== 'features' || kind === 'model') return BASE
  const operation = [...BELOW_TERMINAL, 'node:*', 'zod', `features/${name}`, `features/${name}/model`]
  return kind === 'cli' ? [...operation, 'terminal', ...TERMINAL_PACKAGES] : operation
}

const TERMINAL_PACKAGES = ['commander', '@clack/prompts']
/**
 * Server parts that may not import the server's shared contracts by default, because they are layered below or in front
 * of them.
 */
const STANDALONE = new Set(['hcl', 'http', 'logical', 'snapshot', 'storage'])

function parseTable(rows) {
  return new Map(Object.entries(rows).map(([part, allowed]) => [part, allowed.split(' ').filter(Boolean)]))
}

const src = resolve(import.meta.dirname, '../src')

/** Returns the part that a file belongs to. Paths are relative to src, except those in `web/`. */
function partOf(file) {
  const folders = file.split('/').slice(0, -1)
  const [top = '', second, third] = folders
  const parts = (depth) => folders.slice(0, depth).join('/')
  if (top === 'features' && folders.includes('model')) return `${parts(2)}/model`
  if (top === 'features') return parts(third === 'cli' ? 3 : 2)
  if (TABLE.has(parts(3))) return parts(3)
  return second !== undefined && ['base', 'airflow', 'server', 'sources', 'core'].includes(top) ? parts(2) : top
}

const nameOf = (path) => relative(src, path).replace(/^\.\.\//, '')
const TEXTS = new Map(
  [src, resolve(src, '../web')]
    .flatMap((folder) => readdirSync(folder, { recursive: true }).map((name) => join(folder, name)))
    .filter((path) => /\.tsx?$/.test(path) && !/\.(?:test|case|helper)\.ts$/.test(path))
    .map((path) => [nameOf(path), readFileSync(path, 'utf8')]),
)

/**
 * Resolves an import. `file` is set for a relative import. `target` is the imported file's part, or the name of the
 * module or package.
 */
function importOf(from, specifier) {
  if (!specifier.startsWith('.')) return { from, target: /^(?:node:.*|@[^/]+\/[^/]+|[^/]+)/.exec(specifier)[0] }
  const file = nameOf(resolve(src, from.startsWith('web/') ? '..' : '', dirname(from), specifier))
  return { from, file, target: partOf(file) }
}

const IMPORT = /^\s*(?:import|export)\s(?:[^'"]*?\sfrom\s)?'([^']+)'|\bimport\(\s*'([^']+)'\s*\)/gm
const IMPORTS = [...TEXTS].flatMap(([from, text]) =>
  [...text.matchAll(IMPORT)].map(([, eager, lazy]) => importOf(from, eager ?? lazy)),
)

const matches = (pattern, name) => (pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern)
const featureOf = (file) => /^features\/([^/]+)\//.exec(file)?.[1]
const pluginOf = (file) => /^server\/(?:engines|auth)\/[^/]+\//.exec(file)?.[0]

function isAllowed({ from, file, target }) {
  const part = partOf(from)
  if (file !== undefined) {
    const differ = (of) => of(from) !== undefined && of(file) !== undefined && of(from) !== of(file)
    // Secrets engines and auth methods must not import each other.
    if (differ(pluginOf)) return false
    if (differ(featureOf) && !/^features\/[^/]+\/(?:cli\/)?index\.ts$/.test(file)) return false
    if (target === part) return true
  }
  return [...defaultsOf(part), ...(TABLE.get(part) ?? [])].some((pattern) => matches(pattern, target))
}

/** Returns one cycle per back edge, formatted as `a > b > a`. */
function cyclesIn(edges) {
  const next = new Map()
  for (const [from, to] of edges) if (from !== to) next.set(from, new Set(next.get(from)).add(to))
  const done = new Set()
  const cycles = []
  const visit = (node, path) => {
    if (path.includes(node)) cycles.push([...path.slice(path.indexOf(node)), node].join(' > '))
    else if (!done.has(node)) {
      for (const to of next.get(node) ?? []) visit(to, [...path, node])
      done.add(node)
    }
  }
  for (const node of next.keys()) visit(node, [])
  return cycles
}

const internal = IMPORTS.filter(({ file }) => file !== undefined)
const filesMatching = (pattern) => [...TEXTS].filter(([, text]) => pattern.test(text)).map(([file]) => file)

const foldersIn = (parent) =>
  readdirSync(join(src, parent), { withFileTypes: true })
    .flatMap((entry) => (entry.isDirectory() ? join(parent, entry.name) : []))
    .sort()

describe('the import rules', () => {
  it('cover every folder of src', () => {
    expect(foldersIn('')).toEqual(LAYERS.flat().sort())
  })

  it('hold for every import', () => {
    expect(
      IMPORTS.filter((one) => !isAllowed(one)).map(({ from, file, target }) => `${from} > ${file ?? target}`),
    ).toEqual([])
  })

  it('let a folder import only from lower layers', () => {
    const topOf = (file) => file.split('/')[0]
    const layerOf = (file) => LAYERS.findIndex((layer) => layer.includes(topOf(file)))
    const upwards = internal.filter(
      ({ from, file }) => layerOf(from) >= 0 && topOf(from) !== topOf(file) && layerOf(file) >= layerOf(from),
    )
    expect(upwards).toEqual([])
  })

  it('let a folder of core import only from its own layer and lower ones', () => {
    const layers = Object.values(CORE_LAYERS).map((names) => names.split(' ').map((name) => `core/${name}`))
    const layerOf = (file) => layers.findIndex((layer) => layer.includes(partOf(file)))
    expect(layers.flat().sort()).toEqual(foldersIn('core'))
    expect(internal.filter(({ from, file }) => layerOf(from) >= 0 && layerOf(file) > layerOf(from))).toEqual([])
  })

  it("give adopt's folders one direction", () => {
    const isAdopt = (file) => featureOf(file) === 'adopt'
    const folderOf = (file) => /^features\/adopt\/([^/]+)\//.exec(file)?.[1] ?? ''
    const layerOf = (file) => ADOPT_LAYERS.indexOf(folderOf(file))
    expect(new Set([...TEXTS.keys()].filter(isAdopt).map(folderOf))).toEqual(new Set(ADOPT_LAYERS))
    const inside = internal.filter(({ from, file }) => isAdopt(from) && isAdopt(file))
    expect(inside.filter(({ from, file }) => layerOf(file) > layerOf(from))).toEqual([])
  })

  it('have no entry that no import uses', () => {
    const unused = [...TABLE].flatMap(([part, allowed]) => {
      const targets = IMPORTS.filter(({ from }) => partOf(from) === part).map(({ target }) => target)
      return allowed
        .filter((pattern) => !targets.some((name) => matches(pattern, name)))
        .map((name) => `${part}: ${name}`)
    })
    const parts = new Set([...TEXTS.keys()].map(partOf))
    expect([...unused, ...[...TABLE.keys()].filter((part) => !parts.has(part))]).toEqual([])
  })

  it('leave no cycle between files outside server/, not even of types', () => {
    const outside = internal.filter(({ from }) => !from.startsWith('server/'))
    expect(cyclesIn(outside.map(({ from, file }) => [from, file]))).toEqual([])
  })

  it('leave no cycle between the parts of core, or between the operations of features', () => {
    const unitOf = (file) => file.split('/').slice(0, 2).join('/')
    const inside = internal.filter(({ from }) => /^(?:core|features)\//.test(from) && !from.includes('/cli/'))
    expect(cyclesIn(inside.map(({ from, file }) => [unitOf(from), unitOf(file)]))).toEqual([])
  })

  it.each([
    ['core/plan/x.ts', 'node:fs'],
    ['airflow/x.ts', '../vault/index.ts'],
    ['server/engines/kv2/x.ts', '../system/index.ts'],
    ['server/engines/kv2/x.ts', '../kv1/index.ts'],
    ['server/policy/x.ts', '../token/index.ts'],
    ['features/rotate/x.ts', '../../terminal/screen.ts'],
    ['features/rotate/x.ts', './cli/spec.ts'],
    ['features/rotate/x.ts', '../revoke/index.ts'],
    ['features/revoke/x.ts', '../rotate/rotate.ts'],
    ['features/rotate/model/x.ts', '../rotate.ts'],
    ['core/runtime/x.ts', '../../features/import/index.ts'],
  ])('do not let %s import %s', (from, specifier) => {
    expect(isAllowed(importOf(from, specifier))).toBe(false)
  })

  it('need no new row for a new command', () => {
    const imports = [
      importOf('features/new/new.ts', '../../core/runtime/open-hub.ts'),
      importOf('features/new/new.ts', 'node:fs'),
      importOf('features/new/cli/spec.ts', '../../../terminal/command.ts'),
      importOf('features/new/cli/new.ts', '../new.ts'),
      importOf('cli/commands.ts', '../features/new/cli/spec.ts'),
    ]
    expect(imports.filter((one) => !isAllowed(one))).toEqual([])
  })

  it('detect a cycle', () => {
    expect(
      cyclesIn([
        ['a', 'b'],
        ['b', 'c'],
        ['c', 'b'],
      ]),
    ).toEqual(['b > c > b'])
  })
})

describe('the introductions', () => {
  it('show the same layers of core in ARCHITECTURE.md', () => {
    const rows = [...readFileSync(join(src, '../ARCHITECTURE.md'), 'utf8').matchAll(/^\| \d\. (\w+) \| (.+?) \|/gm)]
    const shown = rows.map(([, name, folders]) => [name, folders.match(/(?<=`)[\w-]+(?=`)/g).join(' ')])
    expect(shown).toEqual(Object.entries(CORE_LAYERS))
  })

  it('exist for each folder of core and features, as README.md', () => {
    const folders = ['core', 'features'].flatMap(foldersIn)
    expect(folders.filter((folder) => !existsSync(join(src, folder, 'README.md')))).toEqual([])
  })
})

/** The files that start processes directly, each with the reason it cannot use `run` or `git` from base/system. */
const STARTS_PROCESSES = {
  'base/system/git.ts': 'is `git`',
  'base/system/pipe.ts': 'exchanges data with a program while it runs',
  'base/system/program.ts': "a user's program gets the terminal and signals",
  'base/system/run.ts': 'is `run`',
  'core/runtime/service/temporary.ts': 'the container runs until its input closes, and must not get Ctrl-C',
  'core/runtime/token-helper.ts': 'is synchronous, like the choice of credentials',
  'features/backup/sandbox-bridge.ts': 'is the text of a script that runs in a sandbox, without these modules',
  'features/backup/scratch-container.ts': 'the container and its connections last as long as their standard input',
  'features/cluster/local-cluster.ts': 'calls `ps` synchronously, as it reads /proc where that exists',
  'features/cluster/node-process.ts': 'a node keeps running, and logs to a file',
  'features/lifecycle/cli/detached.ts': 'the server outlives the command, and reports over IPC',
  'terminal/browser.ts': 'the browser outlives the command',
  'terminal/input.ts': 'the editor gets the terminal',
}

describe('the source code', () => {
  it('starts programs through base/system, with the listed exceptions', () => {
    expect(filesMatching(/'(?:node:)?child_process'/).sort()).toEqual(Object.keys(STARTS_PROCESSES))
  })

  it('has no operation that writes to a terminal or reads arguments', () => {
    const printing = filesMatching(/\bprocess\.(?:stdout|stderr|stdin|argv|exit\b|exitCode)|\bconsole\./)
    expect(printing.filter((file) => /^(?:core|features)\//.test(file) && !file.includes('/cli/'))).toEqual([
      // This file contains the source of a script that runs in another process.
      'features/backup/sandbox-bridge.ts',
    ])
  })

  it("gets a command's environment and streams from `io`, not from the process", () => {
    const using = filesMatching(
      /\bprocess\.(?:env|stdin|stdout|stderr|argv(?!0|\.slice\(0, 2\)))|\bconsole\.|'node:process'/,
    )
    expect(using.filter((file) => /^(?:cli|terminal|features\/[^/]+\/cli)\//.test(file)).sort()).toEqual([
      // Redirects the `console.log` of a library to `io`.
      'cli/completion.ts',
      'cli/process.ts',
    ])
  })

  it('loads no hub, client or importer before a command is chosen, so that help and completion start quickly', () => {
    const loaded = new Set(['cli/main.ts', 'cli/run.ts'])
    for (const file of loaded)
      for (const [, name] of TEXTS.get(file).matchAll(/^(?:import|export)\s(?!type\s)[^'"]*?\sfrom\s'(\.[^']+)'/gm))
        loaded.add(importOf(file, name).file)
    // Only a list of names, for the choices of `monitor --skip`.
    loaded.delete('hub/formats/monitor-checks.ts')
    // Only an error, for the command line of the built-in server's unit.
    loaded.delete('core/systemd/built-in-server.ts')
    const parts = new Set([...loaded].map(partOf).filter((part) => !/^(?:base\/|features\/\w+\/cli$)/.test(part)))
    expect(parts).toEqual(new Set(['airflow', 'cli', 'core/schedule', 'terminal']))
  })

  it('has no catch-all file or folder, such as utils or helpers', () => {
    expect(
      [...TEXTS.keys()].filter((file) => /\/(?:utils?|helpers?|common|lib|shared|types)(?:\/|\.ts$)/.test(file)),
    ).toEqual([])
  })

  it('keeps files short enough to read', () => {
    expect([...TEXTS].filter(([, text]) => text.split('\n').length > 500).map(([file]) => file)).toEqual([])
  })
})
