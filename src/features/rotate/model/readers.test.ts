import { expect, it } from 'vitest'
import { Readers } from './readers.ts'

it('lists the clients that have only the old value, once the audit log shows the write', () => {
  const readers = new Readers('kv', [{ path: 'a', version: 2, at: 100 }], ['reader'])
  let mark = {}
  const see = (address: string, time: number, version?: number, policy = 'reader', operation = 'read') => {
    const who = { kind: 'role', name: 'airflow', policies: [policy], accessor: '', metadata: {}, address } as const
    readers.see({
      time,
      who,
      operation,
      path: 'kv/data/a',
      namespace: '',
      outcome: 'ok',
      isLogin: false,
      version,
      ...mark,
    })
  }
  see('again', 110)
  see('again', 90)
  see('asleep', 90)
  see('logged late', 101, 1)
  see('person', 90, 1, 'other')
  expect(readers.behind()).toBeUndefined()
  see('operator', 100, 2, 'other', 'update')
  mark = { isProbe: true }
  see('asleep', 120, 2)
  expect(readers.behind()).toEqual(['airflow at asleep', 'airflow at logged late'])
})
