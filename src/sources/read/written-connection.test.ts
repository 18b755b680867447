import { describe, expect, it } from 'vitest'
import { readUri } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readAirflowExport } from './airflow-export/index.ts'
import { readEnvFiles } from './env-file/index.ts'
import { composeReading, composeWith, textFile } from './files.helper.ts'
import type { Reading } from './found.ts'

const exported = (name: string, text: string): Reading => readAirflowExport([textFile(name, text)], {})
const envFile = (value: string): Reading =>
  readEnvFiles([textFile('.env', `AIRFLOW_CONN_A='${value}'\n`)], { env: new Map() })

describe('a number in a string field of a connection', () => {
  const JSON_FORM = '{"conn_type": "redis", "host": 10.50, "login": 12345678901234567891, "schema": 0}'

  it.each<[string, Reading]>([
    ['.env', envFile(JSON_FORM)],
    ['compose', composeReading({ 'compose.yml': composeWith(`AIRFLOW_CONN_A: '${JSON_FORM}'`) })],
    ['a JSON export', exported('connections.json', `{"a": ${JSON_FORM}}`)],
    ['a YAML export', exported('connections.yaml', `a: ${JSON_FORM.replaceAll('"', '')}`)],
    ['an env-format export', exported('connections.env', `a=${JSON_FORM}\n`)],
  ])('is stored as a string, with a note: %s', (_, { found: [one], findings }) => {
    expect(findings).toEqual([])
    expect(one?.data.reveal()).toEqual({ conn_type: 'redis', host: '10.5', login: '12345678901234567891', schema: '0' })
    expect(one?.notes.filter(({ text }) => text.includes('is a number'))).toHaveLength(3)
  })

  it('is read as Airflow reads YAML', () => {
    const [one] = exported('connections.yaml', 'a: { conn_type: redis, login: 0123 }').found
    expect(one?.data.reveal()['login']).toBe('83')
  })

  it('is rejected as the password, with an error that does not mention JSON for a YAML file', () => {
    expect(exported('connections.yaml', 'a: { conn_type: redis, password: 4711 }').findings).toMatchObject([
      { text: 'the connection has a password that is not a string', hint: 'write the password as a string, in quotes' },
    ])
  })
})

describe('an unencoded URL in the query of a URI', () => {
  it.each([
    ['aws://key:planted@/?region_name=eu-west-1&endpoint_url=http://planted:9000', 'parameter endpoint_url'],
    ['http://host/?first=https://planted&second=https://planted', 'parameter first'],
    ['ftp://host:21?proxy=http://user:planted@squid', 'parameter proxy'],
    ['ftp://user:pass?planted=a://b@host', 'the part after "?"'],
  ])('is reported as the cause, without its value: %s', (uri, cause) => {
    const { findings } = envFile(uri)
    expect(findings).toMatchObject([{ code: 'import-bad-connection' }])
    expect(findings[0]?.text).toContain(cause)
    expect(findings[0]?.hint).toContain('%3A%2F%2F')
    expect(JSON.stringify(findings)).not.toContain('planted')
  })
})

it('also reports the query parameter for a URI in plenum.yaml or on the command line', () => {
  expect(readUri('a', sensitive('aws://key:secret@/?endpoint_url=http://minio:9000'))).toEqual({
    kind: 'unreadable',
    hint: 'percent-encode the value of endpoint_url: "://" becomes %3A%2F%2F',
  })
})
