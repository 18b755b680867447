import { describe, expect, it } from 'vitest'
import { DEFAULT_CONNECTIONS, isUntouchedDefault } from './default-connections.ts'
import { connection, variable } from './found.helper.ts'

describe('isUntouchedDefault', () => {
  it.each(Object.entries(DEFAULT_CONNECTIONS))('recognizes %s', (id, data) => {
    const stored = id === 'sqlite_default' ? { ...data, host: '/var/tmp/sqlite_default.db' } : data
    expect(isUntouchedDefault(connection(id, stored))).toBe(true)
    expect(isUntouchedDefault(connection(id, { ...stored, password: 'mine' }))).toBe(false)
    expect(isUntouchedDefault(connection(`${id}2`, stored))).toBe(false)
  })

  const { postgres_default: postgres = {}, http_default: http = {} } = DEFAULT_CONNECTIONS

  it.each([
    ['another host', { ...postgres, host: 'db.example.com' }],
    ['a port', { ...postgres, port: 5432 }],
    ['missing fields', { conn_type: 'postgres', host: 'postgres' }],
    ['another type', { ...postgres, conn_type: 'redshift' }],
    ['a differently capitalized password', { ...postgres, password: 'Airflow' }],
  ])('treats a connection with %s as user-defined', (_, data) => {
    expect(isUntouchedDefault(connection('postgres_default', data))).toBe(false)
  })

  it('accepts a lower-case host, because URIs use lower case', () => {
    expect(isUntouchedDefault(connection('http_default', { ...http, host: 'HTTPS://www.httpbin.org/' }))).toBe(true)
  })

  it('treats a connection with a description or a team as user-defined', () => {
    expect(isUntouchedDefault(connection('postgres_default', postgres, { description: 'ours' }))).toBe(false)
    expect(isUntouchedDefault(connection('postgres_default', postgres, { team: 'a' }))).toBe(false)
  })

  it('treats a connection from a hand-written file as user-defined', () => {
    expect(isUntouchedDefault(connection('aws_default', { conn_type: 'aws' }, { source: 'env-file' }))).toBe(false)
    expect(isUntouchedDefault(connection('aws_default', { conn_type: 'aws' }, { source: 'airflow-export' }))).toBe(true)
  })

  it('applies only to connections', () => {
    expect(isUntouchedDefault(variable('aws_default'))).toBe(false)
    expect(isUntouchedDefault(connection('constructor', {}))).toBe(false)
  })
})
