import { describe, expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import type { Connection } from './connection.ts'
import { parseConnectionJson } from './connection-json.ts'

const parse = (json: string): Connection => parseConnectionJson('x', sensitive(json))

describe('parseConnectionJson', () => {
  it('reads all fields', () => {
    const { password, extra, ...rest } = parse(
      ' {"conn_type":"postgresql","description":"d","login":"u","password":"p","host":"H","port":5432,"schema":"s","extra":{"a":[1,null]}}',
    )
    expect(rest).toEqual({
      connId: 'x',
      connType: 'postgres',
      description: 'd',
      login: 'u',
      host: 'H',
      port: 5432,
      schema: 's',
    })
    expect([password?.reveal(), extra?.reveal()]).toEqual(['p', { a: [1, null] }])
  })

  it.each([
    ['{"port": "5432"}', 5432],
    ['{"port": 80.9}', 80],
    ['{"port": ""}', undefined],
    ['{"port": 0}', undefined],
    ['{"port": null}', undefined],
  ])('reads the port of %s as Airflow does', (json, port) => {
    expect(parse(json).port).toBe(port)
  })

  it('accepts an extra as JSON text', () => {
    expect(parse(String.raw`{"extra": "{\"a\": 1}"}`).extra?.reveal()).toEqual({ a: 1 })
    expect(parse('{"extra": ""}').extra).toBeUndefined()
  })

  it('accepts a uri instead of the fields', () => {
    const { password, ...rest } = parse('{"uri": "redis://:q-pw@queue:6379/0", "description": "d", "host": ""}')
    expect(rest).toMatchObject({ connType: 'redis', host: 'queue', port: 6379, schema: '0', description: 'd' })
    expect(password?.reveal()).toBe('q-pw')
    expect(parse('{"uri": "", "host": "h"}').host).toBe('h')
  })

  it('suggests the keys that were probably meant', () => {
    expect(() => parse('{"Conn Type": "http", "LOGIN": "planted", "planted": 1}')).toThrow(
      'the connection JSON has unknown keys: did you mean conn_type, login?',
    )
  })

  it.each([
    ['x://h', 'airflow-json'],
    ['{"uri": "x://planted", "host": "planted"}', 'airflow-json'],
    ['{"uri": ["planted"]}', 'airflow-json'],
    ['{"uri": "x://u:planted#@h"}', 'airflow-uri'],
    ['[1]', 'airflow-json'],
    ['{"conn_id": "x"}', 'airflow-json'],
    ['{"port": "planted"}', 'airflow-json'],
    ['{"password": ["planted"]}', 'airflow-json'],
    ['{"extra": "planted"}', 'airflow-extra'],
    ['{"extra": ["planted"]}', 'airflow-extra'],
  ])('rejects %s with %s, without showing any value', (json, code) => {
    expect(() => parse(json)).toThrow(
      expect.objectContaining({ code, message: expect.not.stringContaining('planted') as string }),
    )
  })
})
