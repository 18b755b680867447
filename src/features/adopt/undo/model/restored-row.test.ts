import { expect, it } from 'vitest'
import type { Columns, RawRow } from '../../../../airflow/db/index.ts'
import { sensitive } from '../../../../base/sensitive/index.ts'
import { createRowReader } from '../../../../sources/read/index.ts'
import { restoredRow, type RowCipher, type RowHistory } from './restored-row.ts'

const row = (columns: Columns = {}, rowId = 1): RawRow => ({
  table: 'connection',
  rowId,
  key: 'stock',
  columns: { conn_id: 'stock', conn_type: 'ftp', password: 'old', is_encrypted: false, team_name: 'a', ...columns },
})
const current = sensitive({ conn_type: 'ftp', password: 'new' })
const restore = (history: Partial<RowHistory>, encrypt?: RowCipher['encrypt']) =>
  restoredRow(
    { deleted: row(), existing: undefined, current, ...history },
    { reader: createRowReader(undefined), encrypt },
  )

it("inserts Vault's value under a new row id, and keeps the row's team", () => {
  expect(restore({ deleted: row({ host: 'unset.since' }) })).toMatchObject({
    takesNewId: true,
    after: { host: null, password: 'new', is_encrypted: false, team_name: 'a' },
  })
})

it('encrypts the password and the extra, and keeps exact numbers', () => {
  const extra = '{"n": 12345678901234567890}'
  const change = restore({ current: current.map((data) => ({ ...data, extra })) }, (text) => `<${text.reveal()}>`)
  expect(change).toMatchObject({
    after: { password: '<new>', is_encrypted: true, extra: `<${extra}>`, is_extra_encrypted: true },
  })
})

it.each(['old', 'new'])('updates an existing row that has the %s value', (password) => {
  const existing = row({ password }, 7)
  expect(restore({ existing })).toMatchObject({ rowId: 7, before: existing.columns, after: { password: 'new' } })
})

it.each([{ password: 'newer' }, { is_encrypted: true }])('never overwrites an unknown value: %o', (columns) => {
  expect(restore({ existing: row(columns) })).toBe('taken')
})

it('falls back to the old value of a removed entry, if it can be decrypted', () => {
  expect(restore({ current: undefined })).toMatchObject({ after: { password: 'old' } })
  expect(restore({ current: undefined, deleted: row({ is_encrypted: true }) })).toBe('lost')
})

it('updates a row that stayed with the value from the adoption', () => {
  const [existing, adopted] = [row({ password: 'kept' }, 7), sensitive({ conn_type: 'ftp', password: 'kept' })]
  expect(restore({ existing, adopted })).toMatchObject({ rowId: 7, after: { password: 'new' } })
})
