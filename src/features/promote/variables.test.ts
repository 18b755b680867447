/** Tests which environment receives VAULT_TOKEN. */
import { expect, it } from 'vitest'
import { HEAD, loaded } from '../../hub/hub-text.helper.ts'
import { describeFailure } from '../../base/findings/failure.ts'
import { variablesFor } from './variables.ts'

const { environments } = loaded(`${HEAD}projects: { shop: {} }
environments:
  dev: { vault: embedded }
  prod: { vault: { address: "https://p", other_addresses: ["https://p2"] } }
  inner: { vault: { address: "https://p", namespace: inner } }
  apart: { vault: { address: "https://p", namespace: apart, auth: { token: { env: OWN } } } }
  plain: { vault: { address: "https://s" } }
  own: { vault: { address: "https://s", auth: { token: { env: OWN } } } }
  named: { vault: { address: "https://s", auth: { token: { env: VAULT_TOKEN } } } }`)

const REFUSED = 'environment-token-unclear'

it.each([
  ['dev prod', '', ['', 'token namespace']],
  ['dev prod', 'https://p2/', ['', 'token namespace']],
  ['dev prod', 'https://s', ['', REFUSED]],
  ['prod plain', '', [REFUSED, REFUSED]],
  ['prod plain', 'https://p', ['token namespace', REFUSED]],
  ['prod own', '', [REFUSED, '']],
  ['prod own', 'https://p', ['token namespace', '']],
  ['prod own', 'https://s', [REFUSED, 'token namespace']],
  ['prod named', 'https://p', ['token namespace', REFUSED]],
  ['prod apart', '', ['token', '']],
  ['prod inner', '', ['token', 'token']],
])('%s with VAULT_ADDR=%s get %j', (names, VAULT_ADDR, expected) => {
  const all = [...environments].flatMap(([environment, target]) =>
    names.includes(environment) ? { environment, target } : [],
  )
  const given = all.map((one) => {
    try {
      const { VAULT_TOKEN, VAULT_NAMESPACE } = variablesFor(one, all, {
        VAULT_ADDR,
        VAULT_TOKEN: 'token',
        VAULT_NAMESPACE: 'namespace',
      })
      return [VAULT_TOKEN, VAULT_NAMESPACE].join(' ').trim()
    } catch (error) {
      return describeFailure(error).problems[0]?.code
    }
  })
  expect(given).toEqual(expected)
})
