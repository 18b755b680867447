/**
 * Tests TLS connections to a database server with the TLS options in the database URL. The server's certificate is for
 * `localhost` and is not signed by a public CA.
 */
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  EXPECTED,
  folder,
  ordinaryRows,
  type Place,
  plain,
  read,
  serverPlace,
  useDatabasePlaces,
} from '../../support/airflow-places.helper.ts'
import { createTables } from '../../support/airflow-tables.helper.ts'
import { certify } from '../../support/certificate.helper.ts'
import { startMariadb } from '../../support/mariadb.helper.ts'
import { type RunningDatabase, startPostgres } from '../../support/postgres.helper.ts'

useDatabasePlaces()

const ca = join(folder, 'server.pem')
const servers: RunningDatabase[] = []
const urls: { postgres?: string; mysql?: string } = {}

beforeAll(async () => {
  const { certificate, key } = certify(folder, 'server', { altNames: 'DNS:localhost' })
  const tls = { cert: certificate.toString(), key: key.toString() }
  const [postgres, mariadb] = await Promise.all([startPostgres({ tls }), startMariadb({ tls })])
  urls.postgres = await fill(serverPlace('postgres', postgres))
  servers.push(postgres)
  if (mariadb === undefined) return
  urls.mysql = await fill(serverPlace('mysql', mariadb))
  servers.push(mariadb)
})

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()))
})

function fill(at: Place): Promise<string> {
  return at.make(createTables(at.engine, '3.3') + ordinaryRows(at.engine))
}

type Engine = 'postgres' | 'mysql'
const query: Readonly<Record<Engine, Readonly<Record<'require' | 'ca' | 'full' | 'fullNoCa', string>>>> = {
  postgres: {
    require: '?sslmode=require',
    ca: `?sslmode=verify-ca&sslrootcert=${ca}`,
    full: `?sslmode=verify-full&sslrootcert=${ca}`,
    fullNoCa: '?sslmode=verify-full',
  },
  mysql: {
    require: '?ssl_mode=REQUIRED',
    ca: `?ssl_ca=${ca}`,
    full: `?ssl_mode=VERIFY_IDENTITY&ssl_ca=${ca}`,
    fullNoCa: '?ssl_mode=VERIFY_IDENTITY',
  },
}

describe.each<Engine>(['postgres', 'mysql'])('%s', (engine) => {
  it.for([
    ['nothing', 'address', ''],
    ['encryption', 'address', query[engine].require],
    ['a trusted CA', 'address', query[engine].ca],
    ['a trusted CA and a matching host name', 'name', query[engine].full],
  ])('reads when the URL requires %s and specifies the server by %s', async ([, by, asked], { skip }) => {
    const url = urls[engine]
    if (url === undefined) return skip('no MariaDB on this machine')
    const reading = await read((by === 'name' ? url.replace('127.0.0.1', 'localhost') : url) + asked)
    expect(plain(reading)).toEqual(EXPECTED)
  })

  it.for([
    ['the host name does not match', 'address', query[engine].full],
    ['the CA is not trusted', 'name', query[engine].fullNoCa],
    ['the CA file does not exist', 'name', query[engine].full.replace('server.pem', 'none.pem')],
  ])('does not log in when %s (the URL specifies the server by %s)', async ([, by, asked], { skip }) => {
    const url = urls[engine]
    if (url === undefined) return skip('no MariaDB on this machine')
    const reading = read((by === 'name' ? url.replace('127.0.0.1', 'localhost') : url) + asked)
    await expect(reading).rejects.toMatchObject({ name: 'AirflowDatabaseError', code: 'import-database-tls' })
  })
})
