import { expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { parseConnectionJson, parseConnectionUri, parseUnambiguousUri, readStoredConnection } from './index.ts'

it.each([
  'postgres://etl:12?canary@db:5432/sales',
  'postgres://etl:?canary@db',
  'postgres://etl:12?canary=x@db',
  'postgres://etl:12?canary&b=x@db/sales?sslmode=require',
  'postgres://etl:12?canary_key=x@db:5432',
  'postgres://etl:p@canary?x@db/sales',
  'postgres://etl:p@canary?x=y@db/sales',
  'postgres://etl:p@canary/x@db/sales',
  'postgres://etl:p@canary#x@db/sales',
  'postgres://etl:12/canary@db',
  'postgres://etl:12#canary@db',
  'redis://:/canary@cache',
  'mssql://corp/etl:canary@db',
  'mssql://co?rp=etl:canary@db',
  'http://tok?canary@api',
  'http://https://etl:12?canary@api',
])('rejects %s, which Airflow accepts, without quoting any of it', (uri) => {
  expect(() => parseConnectionUri('a', sensitive(uri))).not.toThrow()
  const refusal = expect.objectContaining({
    code: 'airflow-uri',
    message: expect.not.stringContaining('canary'),
    hint: expect.stringContaining('%3F'),
  })
  expect(() => parseUnambiguousUri('a', sensitive(uri))).toThrow(refusal)
  expect(() => parseConnectionJson('a', sensitive(JSON.stringify({ uri })))).toThrow(refusal)
  expect(readStoredConnection('a', sensitive({ conn_uri: uri }), 'json')).toMatchObject({ kind: 'lost' })
})

it.each([
  'postgres://etl:p@ss@db:5432/sales',
  'postgres://etl@corp:12%3Fx@db/sales?application_name=etl@prod',
  'smtp://etl:x@mail:587?from_email=etl@example.com',
  'smtp://mail:25/?to=etl@example.com',
  'google-cloud-platform://?impersonation_chain=etl@example.iam.gserviceaccount.com',
  'http://api:443?proxy=etl:x@proxy:3128',
  'http://api:443?__extra__={"a":"b@c/d"}',
  'http://registry/@scope/name',
  'http://[::1]/@me',
  'sqlite:////data/a:b@c.db',
])('reads %s as Airflow does', (uri) => {
  expect(() => parseUnambiguousUri('a', sensitive(uri))).not.toThrow()
})
