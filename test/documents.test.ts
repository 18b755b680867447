/**
 * Checks the docs against the code: error codes in both directions, examples that must load, commands and flags, paths,
 * links and tables. Only the names that a document refers to are checked, not its prose.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import type { Command } from 'commander'
import { describe, expect, it } from 'vitest'
import { buildProgram } from '../src/cli/program.ts'
import { commandsPage } from '../src/cli/reference.ts'
import { GROUPS } from '../src/base/findings/catalogue.ts'
import { withTables } from '../src/base/findings/tables.ts'
import { formatHubMessage, loadHub } from '../src/hub/index.ts'

const root = resolve(import.meta.dirname, '..')
const NOT_OURS: ReadonlySet<string> = new Set(['node_modules', 'dist'])

function filesBelow(folder: string, ending: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (NOT_OURS.has(entry.name) || entry.name.startsWith('.')) return []
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return filesBelow(path, ending)
    return entry.name.endsWith(ending) ? [path] : []
  })
}

interface Document {
  /** The path, relative to the project root. */
  readonly name: string
  readonly text: string
}

const read = (name: string): string => readFileSync(join(root, name), 'utf8')
const DOCUMENTS: readonly Document[] = filesBelow(root, '.md').map((path) => ({
  name: relative(root, path),
  text: readFileSync(path, 'utf8'),
}))

/** Returns the capture groups of every match, omitting groups that did not match. */
function captures(text: string, expression: RegExp): string[] {
  return [...text.matchAll(expression)].flatMap((match) => match.slice(1)).filter((group) => group !== undefined)
}

const quoted = (text: string): string[] => captures(text, /'([a-z0-9-]+)'/g)

/** Returns every stable error code in a source file: from fields, literals, unions named `…Code`, and CommandErrors. */
function codesIn(source: string): string[] {
  const text = source.replaceAll(/\/\*\*[^]*?\*\//g, '')
  const tables = captures(text, /\btype \w*Code = keyof typeof (\w+)/g).flatMap((name) =>
    captures(text, new RegExp(String.raw`\bconst ${name} = \{([^}]*)\}`, 'g')),
  )
  return [
    ...captures(text, /\b(?:code|CODE)(?::| =)\s*('[a-z0-9-]+'(?:\s*\|\s*'[a-z0-9-]+')*)/g).flatMap(quoted),
    ...captures(text, /\btype \w*Code =((?:\s*\|?\s*'[a-z0-9-]+')+)/g).flatMap(quoted),
    ...captures(text, /(?:new (?:Command|Import|Finish)Error|\b(?:refused|findingOf))\(\s*('[a-z0-9-]+')/g).flatMap(
      quoted,
    ),
    ...tables.flatMap((table) => captures(table, /^\s*'?([a-z0-9-]+)'?:/gm)),
  ]
}

/** Returns the first word of an error code, which identifies its family. */
const familyOf = (code: string): string => code.replace(/-.*/, '')

/** Error code prefixes that other names also use, such as sources (`airflow-db`), role settings and mount types. */
const OPEN_FAMILIES: ReadonlySet<string> = new Set(['airflow', 'token', 'kv', 'dag', 'secret'])

/**
 * Strings that look like error codes but are not, such as custom_metadata keys, TLS modes and a
 * header.
 */
const NO_CODES: ReadonlySet<string> = new Set([
  'access-control-request-method',
  'audit-log',
  'cluster-admin',
  'container-env',
  'container-number',
  'host-gateway',
  'json-file',
  'role-id',
  'role-logins',
  'server-status',
  'sync-digest',
  'sync-held',
  'sync-version',
  'verify-ca',
  'verify-full',
])

/**
 * Finds error codes that are passed as an argument, through a variable or in a list, by matching every string that
 * starts with a known family prefix. Ignores strings that are only compared, a union's `kind`, and keys in a table of
 * functions.
 */
function codesOfFamilies(source: string, families: ReadonlySet<string>): string[] {
  const text = source.replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, '')
  return captures(text, /(?<!(?:[=!]==|\bcase|\bkind:) )'([a-z0-9]+(?:-[a-z0-9]+)+)'(?!: \()/g).filter(
    (code) => families.has(familyOf(code)) && !NO_CODES.has(code),
  )
}

const sorted = (codes: Iterable<string>): string[] => [...new Set(codes)].sort()

describe('the error code catalogue', () => {
  const catalogue = join(root, 'src/base/findings/')
  const sources = filesBelow(join(root, 'src'), '.ts').filter(
    (path) =>
      !/\.(?:test|case|helper)\.ts$/.test(path) && (!path.startsWith(catalogue) || path.endsWith('/failure.ts')),
  )
  const texts = sources.map((path) => readFileSync(path, 'utf8'))
  const evident = sorted(texts.flatMap(codesIn))
  const families = new Set(evident.filter((code) => code.includes('-')).map(familyOf))
  for (const family of OPEN_FAMILIES) families.delete(family)
  const inCode = sorted([...evident, ...texts.flatMap((text) => codesOfFamilies(text, families))])
  const explained = GROUPS.flatMap(({ codes }) => [...codes.keys()])

  it('finds codes in every form that they are written in', () => {
    const planted = `
      /** Not 'a-comment', nor type OldCode = 'old-code'. */
      export type StoreCode =
        /** Another process has it open. */
        | 'store-locked'
        | 'store-full'
      export class PlantedError extends Error { readonly code = 'planted-field' }
      export class UnionError extends Error { readonly code: 'planted-left' | 'planted-right' }
      throw new CommandError('planted-inline', 'what happened')
      throw new CommandError(
        'planted-broken',
        'what happened',
      )
      const complaint = { code: 'planted-literal', text }
      const TABLE = {
        'planted-key': 400,
        bare: 500,
      } as const
      type TableCode = keyof typeof TABLE
      if (error.code === 'never-thrown') return
    `
    expect(sorted(codesIn(planted))).toEqual([
      'bare',
      'planted-broken',
      'planted-field',
      'planted-inline',
      'planted-key',
      'planted-left',
      'planted-literal',
      'planted-right',
      'store-full',
      'store-locked',
    ])
  })

  it('finds codes that are passed as values, and mistakes no other string for a code', () => {
    const passed = `
      /* 'store-comment' */
      // 'store-comment'
      return refused('store-bad-line', text)
      findings.push({ ...at(shown, line, 1, 'store-duplicate'), text })
      const code = isNew ? 'store-new' : 'store-old'
      if (error.code === 'store-compared' || error.code !== 'store-compared') return
      switch (code) { case 'store-compared': }
      import { x } from './store-file.ts'
      const name = 'other-name'
      const kind = 'verify-ca'
      const event = { kind: 'store-event' }
      const tellers = { 'store-event': ({ path }) => path }
      const word = 'store'
    `
    const found = codesOfFamilies(passed, new Set(['store', 'verify']))
    expect(sorted(found)).toEqual(['store-bad-line', 'store-duplicate', 'store-new', 'store-old'])
    for (const family of ['import', 'hub', 'vault', 'finish', 'apply', 'store']) expect([...families]).toContain(family)
  })

  it('contains every code in the source', () => {
    expect(inCode.filter((code) => !explained.includes(code))).toEqual([])
  })

  it('contains no code that is missing from the source', () => {
    expect(explained.filter((code) => !inCode.includes(code))).toEqual([])
  })

  it('has each code once', () => {
    expect(explained.filter((code, index) => explained.indexOf(code) !== index)).toEqual([])
  })

  it('matches the tables in docs/reference/errors.md, which `npm run docs` generates', () => {
    expect(read('docs/reference/errors.md')).toBe(withTables(read('docs/reference/errors.md')))
  })
})

interface Block {
  readonly where: string
  /** The info string after the opening fence. */
  readonly info: string
  readonly text: string
}

function blocksOf({ name, text }: Document): Block[] {
  return [...text.matchAll(/^```([^\n]*)\n([^]*?)^```$/gm)].map((match) => ({
    where: `${name}:${text.slice(0, match.index).split('\n').length}`,
    info: (match[1] ?? '').trim(),
    text: match[2] ?? '',
  }))
}

const BLOCKS: readonly Block[] = DOCUMENTS.flatMap(blocksOf)

/** The contents used for any project file that an example refers to. */
const OWN_FILE = 'owner: trading@example.com\nvariables: { of_its_own: x }\n'

describe('examples of plenum.yaml', () => {
  const examples = BLOCKS.filter(({ info }) => info === 'yaml')

  it('exist', () => {
    expect(examples.length).toBeGreaterThan(5)
  })

  it.each(examples)('$where loads without errors or warnings', ({ where, text }) => {
    const result = loadHub({
      file: '/hub/plenum.yaml',
      text,
      env: { get: (name) => (name.endsWith('_URL') ? 'http://set' : 'set') },
      files: { read: (path) => (path.endsWith('.env') ? '' : path.endsWith('.yaml') ? OWN_FILE : 'set') },
    })
    const errors = result.kind === 'errors' ? result.errors : []
    const messages = [...errors, ...result.warnings].map((message) => formatHubMessage(message, '/hub'))
    expect(messages, `mark it as \`\`\`yaml fragment when ${where} is no whole file`).toEqual([])
  })
})

describe('commands', async () => {
  const program = await buildProgram([], process, () => undefined)
  const spans = DOCUMENTS.flatMap(({ name, text }) => captures(text, /`([^`\n]+)`/g).map((code) => ({ name, code })))
  const lines = BLOCKS.filter(({ info }) => info !== 'text').flatMap(({ where, text }) =>
    text.split('\n').map((code) => ({ name: where, code })),
  )
  const calls = [...spans, ...lines]
    .flatMap(({ name, code }) => code.split(/ \| ssh \S+ |^ssh \S+ /).map((part) => ({ name, code: part })))
    .map(({ name, code }) => ({
      name,
      words: code.trim().replace(/^\$ /, '').replace(/ #.*/, '').split(/\s+/),
    }))
    .filter(({ words }) => words[0] === 'plenum' && /^[a-z-]/.test(words[1] ?? ''))

  /** Returns the problem with a `plenum` command line, or `undefined` if it is valid. */
  function complaint([, ...words]: readonly string[]): string | undefined {
    let command: Command = program
    // What follows `--` belongs to another program.
    const rest = words.slice(0, words.includes('--') ? words.indexOf('--') : undefined)
    for (;;) {
      const child = command.commands.find((one) => one.name() === rest[0])
      if (child === undefined) break
      command = child
      rest.shift()
    }
    if (command === program && !(rest[0] ?? '').startsWith('-')) return `no command ${rest[0] ?? ''}`
    const known = ['--help', '-h', ...command.options.flatMap(({ long, short }) => [long, short])]
    const unknown = rest.find((word) => /^-./.test(word) && !known.includes(word.replace(/=.*/, '')))
    return unknown === undefined ? undefined : `no option ${unknown}`
  }

  it('shown in the docs exist, and so do their options', () => {
    expect(calls.length).toBeGreaterThan(20)
    const wrong = calls.map(({ name, words }) => ({ name, call: words.join(' '), wrong: complaint(words) }))
    expect(wrong.filter((one) => one.wrong !== undefined)).toEqual([])
  })

  it('are reported when they or their options do not exist', () => {
    expect(complaint(['plenum', 'plot'])).toBe('no command plot')
    expect(complaint(['plenum', 'up', '--port', '1', '--loud'])).toBe('no option --loud')
    expect(complaint(['plenum', 'airflow', 'config', 'cfg', '-e', 'prod'])).toBeUndefined()
  })
})

describe('the manual', () => {
  const pages = DOCUMENTS.filter(({ name }) => /^docs\/(?!README|decisions)/.test(name))

  it('has an up-to-date command reference (run `npm run docs`)', () => {
    expect(read('docs/reference/commands.md')).toBe(commandsPage())
  })

  it('lists every page in its index', () => {
    const index = read('docs/README.md')
    expect(pages.map(({ name }) => relative('docs', name)).filter((name) => !index.includes(`(${name})`))).toEqual([])
  })

  it('names releases by their numbers, outside the tables of releases and formats', () => {
    const hashesIn = (text) => text.match(/`(?=[a-f]*\d)(?=\d*[a-f])[\da-f]{7,8}`/g) ?? []
    const withoutTables = (text) => text.replace(/^## (?:Releases|Stored formats)\n[^]*?^## /m, '')
    expect(hashesIn(read('CHANGELOG.md'))).not.toEqual([])
    expect(DOCUMENTS.flatMap(({ name, text }) => hashesIn(withoutTables(text)).map((hash) => name + hash))).toEqual([])
  })

  it('has every page and section that the sources link to', () => {
    const sources = ['src', 'web', 'python', 'examples'].flatMap((folder) => filesBelow(join(root, folder), ''))
    const links = sources
      .filter((path) => /(?<!\.test)\.(?:tsx?|py|ya?ml|toml)$/.test(path))
      .flatMap((path) => captures(readFileSync(path, 'utf8'), /(?<![\w/])(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g))
    expect(links.length).toBeGreaterThan(10)
    expect(links.filter((link) => isBroken('README.md', link))).toEqual([])
  })
})

describe('paths', () => {
  const MAPS = [
    'README.md',
    'ARCHITECTURE.md',
    'CONTRIBUTING.md',
    ...['glossary', 'building-blocks', 'test-suites'].map((page) => `docs/contributing/${page}.md`),
    ...DOCUMENTS.map(({ name }) => name).filter((name) => /^src\/(?:core|features)\//.test(name)),
  ]
  const files = ['src', 'test', 'scripts', 'bench'].flatMap((folder) =>
    filesBelow(join(root, folder), '').map((path) => `/${relative(root, path)}`),
  )

  it.each(MAPS)('under src that %s mentions exist', (name) => {
    const named = captures(read(name), /`(src\/[^`\s]*)`/g)
    expect(named.filter((path) => !existsSync(join(root, path)))).toEqual([])
  })

  it.each(MAPS)('of source files that %s mentions exist', (name) => {
    const named = captures(read(name), /`(\w[\w./-]*\.(?:ts|mjs))`/g).filter((path) => path !== 'x.test.ts')
    expect(named.filter((path) => !files.some((file) => file.endsWith(`/${path}`)))).toEqual([])
  })
})

/**
 * Finds commands that would fetch the package named `plenum` from the public registry, which is an unrelated project.
 * Also finds registry addresses, which belong in each user's own settings.
 */
function foreignIn(text: string): string[] {
  const tools = String.raw`\b(?:npx|bunx|uvx|(?:npm|pnpm|yarn|bun|pip[3x]?|uv(?: tool)?) (?:install|i|add|ci|exec|x|dlx|create))`
  const calls = new RegExp(
    String.raw`${tools}(?: +[^\s\x60|;&#]+)*? +(?:pytest-)?plenum(?:-cli|-airflow)?(?:@[^\s\x60'"]*)?(?![\w/-]|\.\w)`,
    'g',
  )
  return [...(text.match(calls) ?? []), ...(text.match(/\bregistry\.(?:npmjs|yarnpkg)\.\w+/g) ?? [])]
}

describe('the unrelated `plenum` package in the public registry', () => {
  const files = [
    'README.md',
    'CONTRIBUTING.md',
    'SECURITY.md',
    'ARCHITECTURE.md',
    'CHANGELOG.md',
    'package.json',
    '.npmrc',
  ]
  const folders = ['docs', 'examples', 'src', 'scripts', 'bin', 'bench', 'soak'].flatMap((folder) =>
    filesBelow(join(root, folder), '').map((path) => relative(root, path)),
  )

  it('appears in no install instructions', () => {
    const found = [...files, ...folders].flatMap((name) => foreignIn(read(name)).map((call) => `${name}: ${call}`))
    expect(found).toEqual([])
  })

  it.each([
    'npm install plenum',
    'npm i -g plenum@latest',
    '`npm install --save-dev plenum`',
    'uv tool install plenum-cli',
    'pip install -U pytest-plenum==0.2.0',
    'npx plenum plan',
    'npx --yes plenum',
    'yarn add plenum.',
    'pnpm dlx plenum up',
    'npm exec -- plenum up',
  ])('is detected in %s', (text) => {
    expect(foreignIn(text)).toHaveLength(1)
  })

  it.each([
    'npm install ./plenum-0.1.0.tgz',
    'npm install --global --allow-git=all git+https://git.example.com/plenum.git',
    'npm link      # puts `plenum` on the PATH',
    'npm uninstall --global plenum',
    'run `npm install openpgp@6` where plenum is installed',
  ])('is not detected in %s', (text) => {
    expect(foreignIn(text)).toEqual([])
  })
})

/** Returns the anchor that GitHub generates for a heading. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
    .replaceAll(/\s/g, '-')
}

/** Checks whether a link in the document `name` points to a missing file or heading. */
function isBroken(name, target) {
  const [path = '', anchor] = target.split('#')
  const file = path === '' ? join(root, name) : join(root, dirname(name), path)
  if (!existsSync(file)) return true
  return (
    anchor !== undefined &&
    !captures(readFileSync(file, 'utf8'), /^#+ (.*)$/gm)
      .map(anchorOf)
      .includes(anchor)
  )
}

describe('links', () => {
  it.each(DOCUMENTS)('in $name are not broken', ({ name, text }) => {
    const links = captures(text.replaceAll(/`[^`\n]*`/g, ''), /\]\(([^)\s]+)\)/g).filter(
      (target) => !/^(?:https?|mailto):/.test(target),
    )
    expect(links.filter((target) => isBroken(name, target))).toEqual([])
  })
})

describe('docs/decisions', () => {
  const files = readdirSync(join(root, 'docs/decisions')).filter((name) => /^\d{4}-/.test(name))
  const rows = [...read('docs/decisions/README.md').matchAll(/^\| \[(\d{4})\]\(([^)]+)\) \| (.+) \|$/gm)]

  it('lists every decision under its title', () => {
    const wanted = files.sort().map((name) => {
      const [, number, title] = /^# (\d{4}) (.+)$/m.exec(read(join('docs/decisions', name))) ?? []
      return [number, name, title]
    })
    expect(rows.map(([, number, name, title]) => [number, name, title])).toEqual(wanted)
  })

  it('numbers the decisions without gaps', () => {
    expect(files.map((name) => Number(name.slice(0, 4)))).toEqual(files.map((_, index) => index + 1))
  })
})

describe('docs/contributing/glossary.md', () => {
  const lines = read('docs/contributing/glossary.md')
    .split('\n')
    .filter((line) => line.startsWith('|'))
  const cells = lines.map((line) =>
    line
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
  const words = cells.filter(([word = '']) => word !== 'word' && !/^-+$/.test(word))

  it('has two columns in every row, both filled', () => {
    expect(cells.filter((row) => row.length !== 2 || row.includes(''))).toEqual([])
    expect(cells.filter(([word]) => word === 'word')).toHaveLength(3)
  })

  it('defines each term once', () => {
    const terms = words.flatMap(([word = '']) => word.split(', '))
    expect(terms.filter((term, index) => terms.indexOf(term) !== index)).toEqual([])
  })
})

describe('docs/guides/testing.md', () => {
  it('shows the same test code as examples/testing', () => {
    const [shown = ''] = captures(read('docs/guides/testing.md'), /^```python\n([^]*?)^```$/gm)
    const functions = shown.split('\n\n\n').map((text) => text.trim())
    const file = read('examples/testing/test_hub.py')
    expect(functions).toHaveLength(4)
    expect(functions.filter((text) => !file.includes(text))).toEqual([])
  })
})
