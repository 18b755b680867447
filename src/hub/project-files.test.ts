import { describe, expect, it } from 'vitest'
import { EXAMPLE, HEAD, load, loaded, messagesOf, OWN_FILE, ownFile, shownMessages } from './hub-text.helper.ts'

/** Splits the example hub so that its project can be moved, unindented, into a separate file. */
const [above = '', below = ''] = EXAMPLE.split('  trading:\n')
const MOVED = `${above}  trading: { file: projects/trading.yaml }\n`
const OWN = below.replaceAll(/^ {4}/gm, '')
const env = { IBKR_ACCOUNT_ID: 'a', IBKR_API_KEY: 'b', TRADING_API_KEY: 'c', BINANCE_API_KEY: 'd' }

describe('a project with its own file', () => {
  it('declares the same entries as it did in plenum.yaml', () => {
    const world = { env, files: { '/hub/.env': '', [OWN_FILE]: OWN } }
    expect(shownMessages(load(MOVED, world))).toEqual([])
    const before = loaded(EXAMPLE, { env, files: { '/hub/.env': '' } })
    const after = loaded(MOVED, world)
    expect(after.projects).toEqual([{ name: 'trading', owner: 'trading@example.com', file: OWN_FILE }])
    expect(after.entries.map((entry) => ({ ...entry, at: undefined }))).toEqual(
      before.entries.map((entry) => ({ ...entry, at: undefined })),
    )
    expect(after.entries.map(({ at }) => at)).toEqual(
      before.entries.map(({ at }) => ({ file: OWN_FILE, line: at.line - 22, column: at.column - 4 })),
    )
  })

  it('keeps a string value as written, as plenum.yaml does', () => {
    const [text, world] = ownFile('owner: me\nconnections: { a: { conn_type: http, login: 007 } }')
    expect(loaded(text, world).entries[0]?.fields.get('login')).toEqual({ kind: 'literal', value: '007' })
  })

  it("may have its file outside the hub's folder", () => {
    const text = `${HEAD}projects:\n  trading: { file: ../teams/trading/secrets.yaml }\n`
    const files = { '/teams/trading/secrets.yaml': 'owner: me\nvariables: { a: b }' }
    expect(loaded(text, { files }).entries).toHaveLength(1)
  })

  it('has messages with the right file and line, with those for plenum.yaml first', () => {
    const [text, world] = ownFile('owner: me\nconnections:\n  a: { conn_type: http, password: { env: NOT_SET } }\n')
    const other = '  other:\n    variables: { a b: c }\n'
    expect(shownMessages(load(text + other, world))).toEqual([
      'plenum.yaml:7:18: projects.other.variables.a b: a variable key must not contain " "',
      'projects/trading.yaml:3:35: projects.trading.connections.a.password: the environment variable NOT_SET is not set',
    ])
  })

  it('cannot reuse the id of an entry in another project', () => {
    const [text, world] = ownFile('owner: me\nvariables: { a: b }')
    const messages = messagesOf(load(`${text}  other: { variables: { a: b } }\n`, world))
    expect(messages.map(({ code }) => code)).toEqual(['hub-same-path'])
  })

  describe('that refers to a file', () => {
    const [text, { files }] = ownFile('owner: me\nvariables: { a: { file: key.txt } }')

    it('resolves the path from the folder of plenum.yaml', () => {
      const hub = loaded(text, { files: { ...files, '/hub/key.txt': 'x' } })
      expect(hub.entries[0]?.fields.get('value')).toEqual({ kind: 'file', path: '/hub/key.txt' })
    })

    it('gets a hint with the correct path when the file is next to the project file', () => {
      const [message] = messagesOf(load(text, { files: { ...files, '/hub/projects/key.txt': 'x' } }))
      expect(message?.hint).toBe('use projects/key.txt instead (relative paths start at the folder of plenum.yaml)')
    })
  })
})

it("a warning about a project's file is shown only to that project's team", () => {
  const [text, world] = ownFile('variables: { a: b }')
  const both = `${text}  other: { variables: { c: d } }\n`
  const warned = (project: string) =>
    messagesOf(load(both, { ...world, references: { project } })).map(({ code }) => code)
  expect([warned('trading'), warned('other')]).toEqual([['hub-no-owner'], []])
})

describe('the references of one project', () => {
  const text = `${HEAD}projects:
  trading: { variables: { a: { env: A } } }
  other: { variables: { b: { env: B } } }
`

  it('are the only ones that must resolve when only that project is needed', () => {
    const missing = (project: string) =>
      messagesOf(load(text, { env: { A: 'x' }, references: { project } })).map(({ path }) => path)
    expect([missing('trading'), missing('other')]).toEqual([[], ['projects.other.variables.b']])
  })
})
