import { describe, expect, it } from 'vitest'
import { addressesOf } from './endpoint.ts'

describe("an environment's addresses", () => {
  const declared = {
    kind: 'remote',
    address: 'https://v1',
    otherAddresses: ['https://v2'],
    airflowAddress: 'https://vault',
    namespace: undefined,
    caCert: undefined,
    clientCert: undefined,
    clientKey: undefined,
    auth: { kind: 'ambient' },
  } as const

  it.each([
    ['uses the order in plenum.yaml', undefined, { address: 'https://v1', otherAddresses: ['https://v2'] }],
    [
      'VAULT_ADDR selects the first address to try',
      'https://v2/',
      { address: 'https://v2', otherAddresses: ['https://v1'] },
    ],
    [
      'VAULT_ADDR may also be the address for Airflow',
      'https://vault',
      { address: 'https://vault', otherAddresses: ['https://v1', 'https://v2'] },
    ],
  ])('%s', (_, given, expected) => {
    expect(addressesOf(given, declared)).toMatchObject({ ...expected, airflowAddress: 'https://vault' })
  })

  it('treats an undeclared VAULT_ADDR as another Vault and never sends its credentials to other nodes', () => {
    expect(addressesOf('https://elsewhere', declared)).toEqual({ address: 'https://elsewhere' })
    expect(addressesOf('https://elsewhere', undefined)).toEqual({ address: 'https://elsewhere' })
  })
})
