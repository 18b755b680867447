import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { FoundEntry, Reading } from '../found.ts'
import type { TextFile } from '../text-files.ts'
import { readEnvFiles } from './index.ts'

const NO_ENV = { get: () => undefined }

function file(text: string | Buffer, shown = '.env'): TextFile {
  return { shown, path: `/hub/${shown}`, bytes: Buffer.from(text) }
}

function read(text: string | Buffer): Reading {
  return readEnvFiles([file(text)], { env: NO_ENV })
}

function only(reading: Reading): FoundEntry {
  expect(reading.found).toHaveLength(1)
  return reading.found[0] as FoundEntry
}

describe('.env files', () => {
  it.each(['a$b #c', 'a\\b', '"${HOME}"'])('in /etc refuse %s, which systemd reads differently', (value) => {
    const unit = { ...file(`A=${value}\nB='${value}'\nC=a#b\n`), path: '/etc/default/airflow' }
    const { found, findings } = readEnvFiles([unit], { env: NO_ENV })
    expect(found.map(({ id }) => id)).toEqual(['B', 'C'])
    expect(findings).toMatchObject([{ severity: 'error', id: 'A' }])
  })

  it('note a comment that other programs keep in the value', () => {
    expect(only(read('A=b #c')).notes.map(({ text }) => text)).toEqual([expect.stringContaining('systemd')])
  })

  it('provide connections from URIs and from JSON', () => {
    const { found } = read(
      `AIRFLOW_CONN_MY_DB='postgresql://u:p%40w@db.example.com:5432/app?sslmode=require'\nAIRFLOW_CONN_API={"conn_type": "http", "host": "api.example.com", "extra": {"n": 1}}\n`,
    )
    expect(found.map(({ kind, id, data }) => [kind, id, data.reveal()])).toEqual([
      [
        'connection',
        'my_db',
        {
          conn_type: 'postgres',
          host: 'db.example.com',
          login: 'u',
          password: 'p@w',
          schema: 'app',
          port: 5432,
          extra: { sslmode: 'require' },
        },
      ],
      ['connection', 'api', { conn_type: 'http', host: 'api.example.com', extra: { n: 1 } }],
    ])
    expect(found.map(({ environmentName }) => environmentName)).toEqual(['AIRFLOW_CONN_MY_DB', 'AIRFLOW_CONN_API'])
    expect(found[0]?.notes.map(({ text }) => text)).toEqual([
      'Airflow reads the connection type "postgresql" as "postgres"',
    ])
  })

  it('may define a connection as JSON with a uri', () => {
    const found = only(read('AIRFLOW_CONN_QUEUE={"uri": "redis://:q-pw@queue:6379/0", "description": "d"}\n'))
    expect(found.data.reveal()).toEqual({
      conn_type: 'redis',
      description: 'd',
      host: 'queue',
      login: '',
      password: 'q-pw',
      schema: '0',
      port: 6379,
    })
    expect(found.description).toBe('d')
  })

  it('with a too deeply nested extra produce a finding, and the rest is read', () => {
    const deep = (levels: number): string => `{"a":${'['.repeat(levels)}${']'.repeat(levels)}}`
    const { found, findings } = read(
      [
        `AIRFLOW_CONN_X={"conn_type":"http","extra":${deep(10_000)}}`,
        `AIRFLOW_CONN_Y=http://h?__extra__=${encodeURIComponent(deep(10_000))}`,
        `AIRFLOW_CONN_Z={"conn_type":"http","extra":${deep(60)}}`,
        `AIRFLOW_VAR_Z=${deep(10_000)}`,
      ].join('\n'),
    )
    expect(found.map(({ kind, id }) => `${kind} ${id}`)).toEqual(['connection z', 'variable z'])
    expect(findings.map(({ code, id }) => `${code} ${id}`)).toEqual([
      'import-bad-connection x',
      'import-bad-connection y',
    ])
  })

  it('produce a note for names that Airflow never reads', () => {
    const found = only(read('AIRFLOW_VAR_report_day=monday\n'))
    expect(found.id).toBe('report_day')
    expect(found.notes.map(({ text }) => text)).toEqual([
      'Airflow never reads AIRFLOW_VAR_report_day, because it looks for AIRFLOW_VAR_REPORT_DAY',
    ])
  })

  it.each([
    ['AIRFLOW_CONN__TRADE_DESK___DB', 'trade_desk', 'db'],
    ['AIRFLOW_CONN__EU-1___MY_DB', 'eu-1', 'my_db'],
    ['AIRFLOW_CONN__A_B___C___DB', 'a_b___c', 'db'],
    ['AIRFLOW_CONN__AB___DB', undefined, '_ab___db'],
    ['AIRFLOW_CONN_TRADE___DB', undefined, 'trade___db'],
  ])('provide the team and id that Airflow reads from %s', (name, team, id) => {
    const found = only(read(`${name}=http://example.com\n`))
    expect([found.team, found.id]).toEqual([team, id])
  })

  it('provide variables, including team variables', () => {
    const { found } = read('AIRFLOW_VAR_REPORT_DAY=monday\nAIRFLOW_VAR__TRADING___LIMIT=25\n')
    expect(found.map(({ kind, id, team }) => [kind, id, team])).toEqual([
      ['variable', 'report_day', undefined],
      ['variable', 'limit', 'trading'],
    ])
  })

  it('keep other names unchanged, with their line numbers', () => {
    const found = only(read('# a comment\n\nEXCHANGE_KEY="two\nlines"\n'))
    expect([found.kind, found.id, found.data.reveal()]).toEqual(['name', 'EXCHANGE_KEY', { value: 'two\nlines' }])
    expect(found.origin).toEqual({
      source: 'env-file',
      where: '.env:3',
      place: { kind: 'lines', file: '/hub/.env', line: 3, lastLine: 4, name: 'EXCHANGE_KEY' },
    })
  })

  it('use the last of several values, with a note', () => {
    const found = only(read('A=one\nA=two\n'))
    expect(found.data.reveal()).toEqual({ value: 'two' })
    expect(found.notes.map(({ text }) => text)).toEqual(['also set in .env on line 1; the last definition wins'])
  })

  it('skip Airflow settings, and report settings that contain a secret', () => {
    const { found, findings, facts } = read(
      'AIRFLOW__CORE__FERNET_KEY=abc\nAIRFLOW__CORE__LOAD_EXAMPLES=False\nAIRFLOW__DATABASE__SQL_ALCHEMY_CONN_SECRET=conn\n',
    )
    expect(found).toEqual([])
    expect(facts).toEqual(['3 Airflow settings skipped'])
    expect(findings.map(({ severity, code, id }) => [severity, code, id])).toEqual([
      ['warning', 'import-setting-secret', 'AIRFLOW__CORE__FERNET_KEY'],
      ['warning', 'import-setting-backend', 'AIRFLOW__DATABASE__SQL_ALCHEMY_CONN_SECRET'],
    ])
  })

  it('skip a Fernet key under any name, but not other values with a similar name', () => {
    const key = 'Zm9vYmFyYmF6cXV4Zm9vYmFyYmF6cXV4Zm9vYmFyYmE='
    const { found, findings } = read(`FERNET_KEY=${key},${key}\nFERNET_NOTE=ask ops\nAIRFLOW_VAR_FERNET=${key}\n`)
    expect(found.map(({ kind, id }) => `${kind} ${id}`)).toEqual(['name FERNET_NOTE', 'variable fernet'])
    expect(findings.map(({ code, id }) => `${code} ${id}`)).toEqual(['import-setting-secret FERNET_KEY'])
  })

  it('may be UTF-16, in which case they must be cleaned up by hand', () => {
    const { found, findings } = read(Buffer.from('\uFEFFA=1\r\nB=ü\r\n', 'utf16le'))
    expect(found.map(({ id, data }) => [id, data.reveal()])).toEqual([
      ['A', { value: '1' }],
      ['B', { value: 'ü' }],
    ])
    expect([found[0]?.origin.where, found[0]?.origin.place.kind, findings]).toEqual(['.env:1', 'file', []])
  })

  it('are read to the end, even with malformed lines', () => {
    const bytes = Buffer.concat([
      Buffer.from('A=1\nno assignment\nB="opened only\nC=3\nAIRFLOW_CONN_BAD=http://u:pa#ss@h/x\nD='),
      Buffer.from("4\nE=5\nF='x' y\nG=a\0b\nlonely\n"),
    ])
    const { found, findings } = read(bytes)
    expect(found.map(({ id }) => id)).toEqual(['A', 'C', 'D', 'E'])
    expect(findings.map(({ severity, code, where, id }) => [severity, code, where, id])).toEqual([
      ['error', 'import-bad-line', '.env:2', undefined],
      ['error', 'import-bad-line', '.env:3', undefined],
      ['error', 'import-bad-line', '.env:8', undefined],
      ['warning', 'import-bad-line', '.env:10', undefined],
      ['error', 'import-bad-connection', '.env:5', 'bad'],
      ['error', 'import-bad-line', '.env:9', 'G'],
    ])
    expect(JSON.stringify(findings)).not.toMatch(/pa#ss|opened only|lonely/)
  })

  it('name the lines that a missing quote swallows', () => {
    const { findings } = read('A="a\nB=planted\nC="c"\nD="d\nE=planted\nF=6"\n')
    expect(findings.map(({ severity, where }) => `${severity} ${where}`)).toEqual([
      'error .env:1',
      'error .env:2',
      'error .env:3',
      'warning .env:5',
      'warning .env:6',
    ])
    expect(JSON.stringify(findings)).not.toContain('planted')
  })

  it('are refused if they are not valid UTF-8', () => {
    const bytes = Buffer.from('A=1\nB=p\xe4ss\n', 'latin1')
    expect(() => read(bytes)).toThrow('.env:2 is not valid UTF-8 text')
  })

  it('do not reveal any part of an unquoted multi-line key', () => {
    const { found, findings } = read('A_KEY=-----BEGIN KEY-----\nplanted1\nplanted2==\nplanted3\nplanted4=\nB=\n')
    expect(found.map(({ id }) => id)).toEqual(['A_KEY', 'B'])
    expect(findings.map(({ severity, where }) => [severity, where])).toEqual([
      ['warning', '.env:2'],
      ['warning', '.env:4'],
      ['error', '.env:3'],
      ['error', '.env:5'],
    ])
    expect(JSON.stringify([found, findings])).not.toContain('planted')
  })

  it('produce a note if a value refers to other variables', () => {
    const env = { get: (name: string) => (name === 'HOME_HOST' ? 'h' : undefined) }
    const { found } = readEnvFiles([file('A=${HOME_HOST}/${NOWHERE}\n')], { env })
    const notes = found[0]?.notes.map(({ text }) => text)
    expect(notes).toContain('the value uses HOME_HOST from the current environment')
    expect(notes).toContain(
      'a ${…} in the value refers to an unset variable and was replaced with an empty string; use single quotes to keep it as written',
    )
    expect(JSON.stringify(found)).not.toContain('NOWHERE')
  })

  it('that are read together keep their entries separate', () => {
    const { found, label } = readEnvFiles([file('A=1', '.env'), file('A=2', '.env.prod')], { env: NO_ENV })
    expect(label).toBe('.env, .env.prod')
    expect(found.map(({ origin }) => origin.where)).toEqual(['.env:1', '.env.prod:1'])
  })

  it('may have CRLF, with a notice that a shell would read them differently', () => {
    const { found, facts } = read("A='1'\r\nB=2\r\n")
    expect(found.map(({ data }) => data.reveal()['value'])).toEqual(['1', '2'])
    expect(facts).toEqual(['.env has CRLF line endings, so a shell would add a carriage return to each value'])
  })

  it('may contain a 5 MB value', () => {
    const value = 'x'.repeat(5_000_000)
    expect(only(read(`A="${value}"`)).data.reveal()).toEqual({ value })
    expect(only(read(`A=${value}`)).data.reveal()).toEqual({ value })
    expect(only(read(`A='${'\\\\'.repeat(1_000_000)}'`)).data.reveal()).toEqual({ value: '\\'.repeat(1_000_000) })
  })

  it('do not execute commands', () => {
    expect(only(read('A=$(echo hi)`echo ho`\n')).data.reveal()).toEqual({ value: '$(echo hi)`echo ho`' })
  })

  it('round-trip any quoted value', async () => {
    const value = fc
      .string({ unit: 'grapheme', maxLength: 60 })
      .filter((text) => !text.includes('\r') && !text.includes('\0'))
    await fc.assert(
      fc.property(value, (text) => {
        const quoted = text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")
        expect(only(read(`K='${quoted}'\n`)).data.reveal()).toEqual({ value: text })
      }),
    )
  })
})

describe('dialects', () => {
  const notes = (written: string): string => {
    const [found] = read(`${written}\n`).found
    return (found?.notes ?? []).map(({ text }) => text).join('\n')
  }

  it.each([
    ['A=x#y', 'Node treats the # and the rest of the value as a comment'],
    ['A=`x`', 'Node treats backticks as quotes'],
    ['A="${X}"', 'Node does not expand ${NAME}'],
    [String.raw`A="a\tb"`, 'Node handles escapes inside quotes differently'],
    [String.raw`A='it\'s'`, 'Node handles escapes inside quotes differently'],
    ["'A B'=x", 'Node treats the quotes as part of the name'],
    ['A = x', 'a shell does not allow spaces'],
    ['A= x', 'a shell does not allow spaces'],
    ['A=two words', 'only the first word'],
    ['A=a&b', 'a shell would end the value at the first "&"'],
    ['A=~/x', 'a shell would expand ~'],
    ['A=a"b"', 'a shell would interpret the quotes and backslashes in the value'],
    [String.raw`A="a\nb"`, 'a shell would handle escapes inside quotes differently'],
    ['a.b=x', 'a shell does not allow this variable name'],
    ['A="$(date)"', 'a shell would run the command'],
    ['A=`date`', 'a shell would run the command'],
    ['A="cost $USD"', 'Docker Compose also expands $NAME without braces'],
    ['A="cost $USD"', 'a shell also expands $NAME without braces'],
    ['A=a$$b', 'Docker Compose turns $$ into a single $'],
    [String.raw`A='a\\b'`, 'Docker Compose does not unescape'],
    ['A=x\t# comment', 'Docker Compose reads a different value'],
    ['A/B=x', 'Docker Compose rejects the whole file'],
    ["A='${X}'", 'python-dotenv expands ${NAME} even inside single quotes'],
  ])('%s', (written, said) => {
    expect(notes(written)).toContain(said)
  })

  it.each(["A='plain text'", 'A=plain', 'A="plain text" # c', 'A="two\nlines"', 'export A=x', 'A='])(
    '%j has the same value for all programs',
    (written) => {
      expect(notes(written)).toBe('')
    },
  )
})
