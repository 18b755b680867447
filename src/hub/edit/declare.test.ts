import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type DeclaredAddition, declareEntries, HubEditError } from '../index.ts'
import { EXAMPLE, HEAD, load, loaded } from '../hub-text.helper.ts'

const FILE = '/hub/plenum.yaml'
const NEW = { name: 'my-hub', airflow: '3.3', provider: '4.8' }

const connection = (id: string, project = 'trading'): DeclaredAddition => ({ kind: 'connection', id, project })
const variable = (id: string, project = 'trading'): DeclaredAddition => ({ kind: 'variable', id, project })
const secret = (name: string, project = 'trading'): DeclaredAddition => ({
  kind: 'secret',
  id: `${project}/${name}`,
  project,
})

const declared = (text: string | undefined, ...entries: DeclaredAddition[]): string =>
  declareEntries(text, { file: FILE, hub: NEW, entries }).text

const hub = (lines: string): string => `${HEAD}projects:\n${lines}`

/** Returns the lines of `before` that are missing from `after` or appear there in a different order. */
function removedLines(before: string, after: string): string[] {
  const lines = after.split(/\r?\n/)
  let at = 0
  return before.split(/\r?\n/).filter((line) => {
    const next = lines.indexOf(line, at)
    if (next === -1) return true
    at = next + 1
    return false
  })
}

/** Checks whether every character of `before` appears in `after`, in the same order. */
function isInOrderIn(before: string, after: string): boolean {
  let at = 0
  for (const character of after) if (character === before[at]) at += 1
  return at === before.length
}

describe('declareEntries', () => {
  it('appends to existing sections, after their last entry', () => {
    const text = hub(`  trading:
    owner: t@example.com   # asks Ann
    connections:
      first: { external: true }   # keep

      # the next one is old
      second:
        external: true
      # end of connections
    variables:
      v: "x"
`)
    expect(declared(text, connection('third'), variable('w'))).toBe(
      hub(`  trading:
    owner: t@example.com   # asks Ann
    connections:
      first: { external: true }   # keep

      # the next one is old
      second:
        external: true

      third: { external: true }
      # end of connections
    variables:
      v: "x"
      w: { external: true }
`),
    )
  })

  it("adds missing sections and projects, matching the file's blank lines and indentation", () => {
    const text = hub(`    trading:
        variables:
            v: x

    research:
        variables:
            r: y
# the end
`)
    expect(declared(text, secret('env'), connection('c', 'new'), variable('w', 'new'))).toBe(
      hub(`    trading:
        variables:
            v: x
        secrets:
            env: { external: true }

    research:
        variables:
            r: y

    new:
        connections:
            c: { external: true }
        variables:
            w: { external: true }
# the end
`),
    )
  })

  it.each([
    ['an empty block', 'trading:\n    connections:\n', 'trading:\n    connections:\n      c: { external: true }\n'],
    [
      'braces',
      'trading: { variables: { v: x } }\n',
      'trading: { variables: { v: x }, connections: { c: { external: true } } }\n',
    ],
    [
      'a flow mapping whose line would get too long',
      `trading: { variables: { ${'v'.repeat(80)}: x } }\n`,
      `trading: { variables: { ${'v'.repeat(80)}: x },\n    connections: { c: { external: true } } }\n`,
    ],
    [
      'a multi-line flow mapping',
      'trading:\n    connections: {\n      a: { external: true }, # one\n      b: { external: true }  # two, {not} the last\n    }\n',
      'trading:\n    connections: {\n      a: { external: true }, # one\n      b: { external: true },  # two, {not} the last\n      c: { external: true }\n    }\n',
    ],
    [
      'a flow mapping with a trailing comma',
      'trading:\n    connections: {\n      a: { external: true },  # one, two\n    }\n',
      'trading:\n    connections: {\n      a: { external: true },  # one, two\n      c: { external: true },\n    }\n',
    ],
    [
      'empty braces',
      'trading:\n    connections: {}  # none yet\n',
      'trading:\n    connections:  # none yet\n      c: { external: true }\n',
    ],
    [
      'an empty nested flow mapping',
      'trading: { connections: {} }\n',
      'trading: { connections: { c: { external: true } } }\n',
    ],
    [
      'a mapping that ends with a block scalar',
      'trading:\n    variables:\n      v: |+\n        text\n\n\n',
      'trading:\n    variables:\n      v: |+\n        text\n\n\n    connections:\n      c: { external: true }\n',
    ],
    [
      'a file without a trailing newline',
      'trading:\n    variables: { v: x } # v',
      'trading:\n    variables: { v: x } # v\n    connections:\n      c: { external: true }',
    ],
    [
      'quoted keys',
      '"trading":\n    "connections":\n      "a": {external: true}\n',
      '"trading":\n    "connections":\n      "a": {external: true}\n      c: { external: true }\n',
    ],
  ])('adds to %s', (_, before, after) => {
    expect(declared(hub(`  ${before}`), connection('c'))).toBe(hub(`  ${after}`))
  })

  it('keeps a JSON file as JSON', () => {
    const json = JSON.stringify(
      {
        version: 1,
        hub: 'h',
        airflow: { version: '3.3', provider: '4.8' },
        projects: { trading: { variables: { v: 'x' } } },
      },
      undefined,
      2,
    )
    const after = declared(json, variable('w'), connection('007', 'new'))
    expect(JSON.parse(after)).toMatchObject({
      projects: {
        trading: { variables: { v: 'x', w: { external: true } } },
        new: { connections: { '007': { external: true } } },
      },
    })
    expect(loaded(after).entries.map(({ id }) => id)).toEqual(['v', 'w', '007'])
  })

  it('keeps CRLF and a byte order mark', () => {
    const text = `\uFEFF${EXAMPLE}`.replaceAll('\n', '\r\n')
    const after = declared(text, connection('c'), variable('v', 'new'))
    expect(after.startsWith('\uFEFF')).toBe(true)
    expect(after.replaceAll('\r\n', '')).not.toMatch(/[\r\n]/)
    expect(removedLines(text, after)).toEqual([])
  })

  it('quotes ids that YAML would not read as strings', () => {
    const ids = ['yes', 'on', 'null', '1e3', '007', 'y', '-x', '.x', '0x1F', 'True', 'plain_id', '~x'.replace('~', '')]
    const after = declared(undefined, ...ids.map((id) => connection(id)))
    const keys = [...after.matchAll(/^ {6}(\S+):/gm)].map(([, key]) => key)
    expect(keys).toEqual([
      '"yes"',
      '"on"',
      '"null"',
      '"1e3"',
      '"007"',
      '"y"',
      '"-x"',
      '".x"',
      '"0x1F"',
      '"True"',
      'plain_id',
      'x',
    ])
    expect(loaded(after).entries.map(({ id }) => id)).toEqual(ids)
  })

  it('creates a new file that loads and has explanatory comments', () => {
    const text = declared(undefined, connection('c'), secret('env', 'new'))
    expect(loaded(text)).toMatchObject({
      name: 'my-hub',
      airflow: { version: '3.3', provider: '4.8' },
      projects: [{ name: 'trading' }, { name: 'new' }],
    })
    expect(loaded(text).environments.get('dev')).toEqual({ kind: 'embedded' })
    expect(text).toContain('# `external: true`')
  })

  it('turns a file that has only comments into a hub, and keeps the comments', () => {
    expect(declared('# ours', connection('c'))).toMatch(/^# ours\n#/)
  })

  it('sets the owner of new projects', () => {
    const owners = new Map([
      ['new', 'Ann: research'],
      ['trading', 'nobody'],
    ])
    const entries = [connection('c', 'new'), connection('d', 'trading')]
    const { text } = declareEntries(EXAMPLE, { file: FILE, hub: NEW, entries, owners })
    const found = loaded(text, { references: 'unchecked' }).projects
    expect(found).toEqual([
      { name: 'trading', owner: 'trading@example.com' },
      { name: 'new', owner: 'Ann: research' },
    ])
  })

  it('changes nothing for entries that any project already declares', () => {
    const entries = [
      connection('project_trading_ibkr', 'other'),
      variable('project_trading_symbols'),
      secret('api_keys'),
    ]
    expect(declareEntries(EXAMPLE, { file: FILE, hub: NEW, entries })).toMatchObject({
      text: EXAMPLE,
      added: [],
      left: [],
    })
  })

  it('changes nothing when run again', () => {
    const entries = [connection('c'), variable('v', 'new')]
    const once = declareEntries(EXAMPLE, { file: FILE, hub: NEW, entries })
    expect(once.added).toEqual(['connection:c', 'variable:v'])
    expect(declareEntries(once.text, { file: FILE, hub: NEW, entries })).toMatchObject({
      text: once.text,
      added: [],
      left: [],
    })
  })

  it('lists entries that conflict with those in the file', () => {
    const entries = [
      connection('PROJECT_trading_ibkr'),
      variable('a/b'),
      variable('a'),
      variable('a/b/c'),
      variable('__proto__'),
    ]
    const { added, left } = declareEntries(EXAMPLE, { file: FILE, hub: NEW, entries })
    expect(added).toEqual(['variable:a/b'])
    expect(left).toEqual(['connection:PROJECT_trading_ibkr', 'variable:a', 'variable:a/b/c', 'variable:__proto__'])
  })

  it('adds an entry that differs only in case from an external one, but not from one with a value', () => {
    const text = hub('  trading:\n    variables:\n      a: { external: true }\n      b: x\n')
    const entries = [variable('A'), variable('B'), connection('c'), connection('C')]
    const { added, left, text: after } = declareEntries(text, { file: FILE, hub: NEW, entries })
    expect(added).toEqual(['variable:A', 'connection:c', 'connection:C'])
    expect(left).toEqual(['variable:B'])
    expect(loaded(after).entries.map(({ id }) => id)).toEqual(['c', 'C', 'a', 'b', 'A'])
  })

  it.each([
    ['an alias', hub('  a:\n    variables: &v { x: y }\n  trading:\n    connections: *v\n')],
    ['a list', hub('  - trading\n')],
    ['invalid YAML', 'projects: {'],
    ['a duplicate key', hub('  trading: { variables: { v: x } }\n  trading: {}\n')],
    ['a document that is not a mapping', 'just text'],
  ])('rejects %s', (_, text) => {
    expect(() => declared(text, connection('c'))).toThrow(HubEditError)
  })

  it('adds to a file with explicit keys (`? key`)', () => {
    const text = hub('  ? trading\n  : variables: { v: x }\n')
    expect(loaded(declared(text, variable('w', 'new'))).entries.map(({ id }) => id)).toEqual(['v', 'w'])
  })

  it('adds thousands of entries at once', () => {
    const entries = Array.from({ length: 4000 }, (_, index) => connection(`c${index}`, `p${index % 20}`))
    expect(declareEntries(EXAMPLE, { file: FILE, hub: NEW, entries }).added).toHaveLength(4000)
  })
})

interface Style {
  readonly eol: string
  readonly step: number
  readonly braces: boolean
  readonly gaps: boolean
  readonly comments: boolean
  readonly end: string
}

type Tree = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>

/** Returns the YAML of a hub in the specified layout. */
function written(tree: Tree, { eol, step, braces, gaps, comments, end }: Style): string {
  const lines = [...HEAD.trimEnd().split('\n'), ...(comments ? ['# projects follow'] : []), 'projects:']
  const pad = (level: number): string => ' '.repeat(step * level)
  for (const [project, sections] of Object.entries(tree)) {
    if (gaps) lines.push('')
    if (comments) lines.push(`${pad(1)}# ${project}: { not, a: key }`)
    lines.push(`${pad(1)}${project}:${comments ? ' # here' : ''}`)
    for (const [section, ids] of Object.entries(sections)) {
      if (braces) {
        lines.push(`${pad(2)}${section}: {${ids.map((id) => `"${id}": {external: true}`).join(', ')}}`)
        continue
      }
      lines.push(`${pad(2)}${section}:`)
      for (const id of ids) {
        lines.push(`${pad(3)}"${id}":${comments ? '   # why' : ''}`, `${pad(4)}external: true`)
        if (gaps) lines.push('')
      }
      if (comments) lines.push(`${pad(3)}# end of ${section}`)
    }
  }
  return lines.join(eol) + end.replaceAll('\n', eol)
}

const id = fc.stringMatching(/^[A-Za-z0-9_.-]{1,12}$/).filter((one) => !['.', '..'].includes(one))
const projectName = fc.oneof(
  fc.constantFrom('trading', 'null', '1e3', 'yes'),
  fc.stringMatching(/^[a-z0-9](?:[a-z0-9_.-]{0,7}[a-z0-9_])?$/),
)
const addition = fc.record({
  kind: fc.constantFrom('connection', 'variable', 'secret'),
  name: fc.oneof(id, fc.constantFrom('yes', 'null', '1e3', 'constructor', '__proto__', 'toString')),
  project: projectName,
})
const ids = fc.uniqueArray(fc.constantFrom('a', 'b', 'c'), { minLength: 1 })
const tree: fc.Arbitrary<Tree> = fc
  .uniqueArray(fc.constantFrom('trading', 'research', 'x.y'), { minLength: 1 })
  .chain((names) =>
    fc.tuple(
      ...names.map((name) =>
        ids.map((own) => [name, { connections: own.map((one) => `${name}_${one}`), secrets: own }] as const),
      ),
    ),
  )
  .map((pairs) => Object.fromEntries(pairs))
const style: fc.Arbitrary<Style> = fc.record({
  eol: fc.constantFrom('\n', '\r\n'),
  step: fc.constantFrom(1, 2, 4),
  braces: fc.boolean(),
  gaps: fc.boolean(),
  comments: fc.boolean(),
  end: fc.constantFrom('', '\n', '\n\n# the end\n', '\n...\n'),
})

it('adds any ids to any layout without removing text, and the hub has both old and new entries', async () => {
  await fc.assert(
    fc.property(tree, style, fc.array(addition, { minLength: 1, maxLength: 8 }), (there, how, wanted) => {
      const before = written(there, how)
      const entries = wanted.map(
        ({ kind, name, project }): DeclaredAddition => ({
          kind,
          id: kind === 'secret' ? `${project}/${name}` : name,
          project,
        }),
      )
      const { text, added, left } = declareEntries(before, { file: FILE, hub: NEW, entries })
      const addresses = (one: string): string[] => loaded(one).entries.map(({ kind, id }) => `${kind}:${id}`)
      expect(addresses(text).sort()).toEqual([...addresses(before), ...added].sort())
      expect(loaded(text).entries.every(({ external }) => external)).toBe(true)
      const known = new Set([...addresses(text), ...left])
      expect(entries.filter((entry) => !known.has(`${entry.kind}:${entry.id}`))).toEqual([])
      if (!how.braces) expect(removedLines(before, text)).toEqual([])
      expect(isInOrderIn(before, text)).toBe(true)
      expect(text.replaceAll(how.eol, '')).not.toMatch(/[\r\n]/)
      expect(text.endsWith('\n')).toBe(before.endsWith('\n'))
    }),
    { numRuns: 100 },
  )
})

it('creates a new file that loads, for any ids', async () => {
  await fc.assert(
    fc.property(fc.array(addition, { minLength: 1, maxLength: 5 }), (wanted) => {
      const entries = wanted.map(
        ({ kind, name, project }): DeclaredAddition => ({
          kind,
          id: kind === 'secret' ? `${project}/${name}` : name,
          project,
        }),
      )
      const { text, added } = declareEntries(undefined, { file: FILE, hub: NEW, entries })
      expect(load(text).kind).toBe(added.length > 0 ? 'hub' : 'errors')
    }),
    { numRuns: 100 },
  )
})

describe('a project with its own file', () => {
  const text = hub('  trading: { file: projects/trading.yaml }   # theirs\n  other:\n    variables:\n      o: x\n')
  const file = '/hub/projects/trading.yaml'
  const declareInto = (own: string, ...entries: DeclaredAddition[]) => {
    const projectFiles = new Map([['trading', { file, text: own }]])
    const {
      text: main,
      projectTexts,
      added,
      left,
    } = declareEntries(text, { file: FILE, hub: NEW, entries, projectFiles })
    return { main, own: projectTexts.get(file)?.text, added, left }
  }

  it('gets its entries in that file, and plenum.yaml is unchanged', () => {
    const own = '# Ann reviews this\nowner: t@example.com\n\nvariables:\n  v: "x"   # keep\n\n# end\n'
    expect(declareInto(own, variable('w'), secret('key'))).toEqual({
      main: text,
      own: own
        .replace('# keep\n', '# keep\n  w: { external: true }\n')
        .replace('true }\n', 'true }\n\nsecrets:\n  key: { external: true }\n'),
      added: ['variable:w', 'secret:trading/key'],
      left: [],
    })
  })

  it('is omitted from the result if nothing is added to it', () => {
    expect(declareInto('owner: me\n', variable('w', 'other'))).toMatchObject({
      main: `${text}      w: { external: true }\n`,
      own: undefined,
    })
  })

  it('declares no entry that another file already has or that would conflict with one', () => {
    const own = 'variables: { a: x }'
    expect(declareInto(own, variable('a', 'other'), variable('A', 'other'))).toMatchObject({
      main: text,
      added: [],
      left: ['variable:A'],
    })
  })

  it.each(['', '# to be filled in', '# to be filled in\r\n'])('may have an empty file: %j', (own) => {
    const { own: after = '' } = declareInto(own, variable('w'))
    expect(after.startsWith(own)).toBe(true)
    expect(after.slice(own.length).trim().replaceAll('\r', '')).toBe('variables:\n  w: { external: true }')
  })

  it('causes an error with the path if its file cannot be edited', () => {
    expect(() => declareInto('- a\n', variable('w'))).toThrow(`cannot add entries to ${file}`)
  })
})

describe('the case-insensitive mark', () => {
  const entries = [
    { kind: 'variable', id: 'a', project: 'p', isCaseInsensitive: true },
    { kind: 'variable', id: 'b', project: 'p' },
    { kind: 'variable', id: 'c', project: 'p', isCaseInsensitive: true },
    { kind: 'variable', id: 'old', project: 'p', isCaseInsensitive: true },
  ] as const
  const head =
    'version: 1\nhub: h\nairflow: { version: "3.3", provider: "4.8" }\nenvironments: { dev: { vault: embedded } }\n'
  const markedIn = (text: string) => loaded(text).entries.flatMap((one) => (one.isCaseInsensitive ? one.id : []))

  it.each([
    'projects:\n  p:\n    variables:\n      old: { external: true }\n',
    'projects: { p: { variables: { old: { external: true } } } }\n',
  ])('goes only to new entries that have it, in %j', (projects) => {
    expect(markedIn(declareEntries(head + projects, { file: FILE, hub: NEW, entries }).text)).toEqual(['a', 'c'])
  })

  it("goes to a project's own file", () => {
    const projectFiles = new Map([['p', { file: '/p.yaml', text: 'variables:\n  old: { external: true }\n' }]])
    const { projectTexts } = declareEntries(`${head}projects: { p: { file: p.yaml } }\n`, {
      file: FILE,
      hub: NEW,
      entries,
      projectFiles,
    })
    expect(projectTexts.get('/p.yaml')?.text.match(/\w+(?=: \{.*case-insensitive)/g)).toEqual(['a', 'c'])
  })
})
