import { expect, test } from 'vitest'
import { nearIds } from './near-ids.ts'

test('similar ids are sorted closest first, each with how it differs', () => {
  expect(nearIds('sales_db', ['slaes_dbs', 'sales-db', 'sales_db', 'orders_db', 'Sales_DB'])).toEqual([
    { id: 'Sales_DB', differs: 'case' },
    { id: 'sales-db', differs: 'dash' },
    { id: 'slaes_dbs', differs: 'letters' },
  ])
  expect(nearIds('db', ['s3'])).toEqual([])
})
