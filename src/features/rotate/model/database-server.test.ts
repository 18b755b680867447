import dns from 'node:dns'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readDsn } from '../../../airflow/db/dsn.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { run } from './database-server.ts'

it.each([
  ['warehouse', /unknown host.*only on the machine/],
  ['db.invalid', /unknown host$/],
])('says whether the unknown host %s may be a service in Compose', async (host, message) => {
  const unknown = Object.assign(new Error(host), { code: 'ENOTFOUND' })
  const lookup = vi
    .spyOn(dns, 'lookup')
    .mockImplementation((_host, _options, done) => setImmediate(() => done(unknown)))
  onTestFinished(() => lookup.mockRestore())
  const dsn = readDsn(sensitive(`postgresql://etl:made-up@${host}/sales`))
  await expect(run(dsn, async () => {})).rejects.toThrow(message)
})
