/** The main path of `plenum sync`. The other sync tests need Python, which writes to SQLite as Airflow does. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, it, onTestFinished } from 'vitest'
import { createTables, encrypt, insert, makeKey } from '../../support/airflow-tables.helper.ts'
import { SyncHub } from '../../support/sync-place.helper.ts'
import { openTarget } from '../../support/target.helper.ts'

it('copies a row to Vault when it is created or edited, and deletes the copy with the row', async () => {
  const target = await openTarget()
  onTestFinished(() => target.close())
  const hub = new SyncHub({ target })
  onTestFinished(() => hub.remove())
  await hub.apply()
  const [path, keyFile, key] = [join(hub.folder, 'airflow.db'), join(hub.folder, 'fernet'), makeKey()]
  writeFileSync(keyFile, key)
  async function syncedAfter(sql: string) {
    const database = new DatabaseSync(path)
    database.exec(sql)
    database.close()
    const { status, errors } = await hub.once({ options: ['--dsn', `sqlite:///${path}`, '--fernet-key-file', keyFile] })
    expect(status, errors).toBe(0)
    return hub.value('variable:x')
  }

  const rows = ['x', 'y', 'z'].map((id) => ({ key: id, val: encrypt(key, 'one'), is_encrypted: true }))
  expect(await syncedAfter(createTables('sqlite', '3.3') + insert('sqlite', 'variable', rows))).toEqual({
    value: 'one',
  })
  expect(await syncedAfter(`UPDATE variable SET val = '${encrypt(key, 'two')}'`)).toEqual({ value: 'two' })
  expect(await syncedAfter("DELETE FROM variable WHERE key = 'x'")).toBeUndefined()
})
