/** A real Airflow reads a connection that was added from a URI, and then its new password. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { EntriesHub } from '../support/entries.helper.ts'
import { useTeamsTarget } from '../support/teams.helper.ts'
import { startBackend } from './backend.helper.ts'

useTeamsTarget()

it('Airflow gets what `add` and `set` have written', { timeout: 300_000 }, async () => {
  const hub = await new EntriesHub().declare({ teams: 'together' }).up()
  const backend = await startBackend('3.3', { home: hub.folder, sourced: join(hub.folder, '.plenum/airflow.env') })
  try {
    expect(await backend.ask('connection', 'orders')).toBeNull()
    await hub.add('orders', 'postgresql://app:p%40ss@db.example.com:5432/orders?sslmode=require')
    expect(await backend.ask('connection', 'orders')).toMatchObject({
      conn_type: { str: 'postgres' },
      host: { str: 'db.example.com' },
      password: { str: 'p@ss' },
    })
    await hub.as('replace-trading', () => hub.set('orders', 'password', 'second'))
    expect(await backend.ask('connection', 'orders')).toMatchObject({
      login: { str: 'app' },
      password: { str: 'second' },
    })
  } finally {
    await backend.stop()
  }
})
