import { expect, it } from 'vitest'
import { assembleData } from '../hub/index.ts'
import { externalPlaceholders } from './external-placeholders.ts'
import { readHub } from './hub-source.ts'

it('follows the recorded shapes', () => {
  const { entries } = readHub(new URL('../../test/older-hubs/shapes-1', import.meta.url))
  expect(entries.map((entry) => assembleData(entry.kind, externalPlaceholders(entry)).reveal())).toEqual([
    {
      conn_type: 'postgres',
      host: 'placeholder-warehouse-host',
      port: 65_535,
      extra: { 'a #.b': 'placeholder-warehouse-extra.a #.b', timeout: 1 },
    },
    { conn_type: 'sftp', login: 'placeholder-drop-login' },
    { 'api.key': 'placeholder-shop/stripe-api.key' },
  ])
})
