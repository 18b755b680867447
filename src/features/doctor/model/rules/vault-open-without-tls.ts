/**
 * Finds Vault traffic over plain HTTP. Traffic is not reported if it stays within the machine, the compose network or
 * the cluster.
 */
import { isVault } from '../backends.ts'
import { noteInSample, placeName } from '../places.ts'
import type { Rule } from '../rule.ts'
import { isLocalOrClusterHost, loginOf, withDefaults } from '../values.ts'

export const vaultOpenWithoutTls: Rule = {
  code: 'vault-open-without-tls',
  level: 'warning',
  *check({ services, plainListeners: [listener], backends, settings }) {
    for (const {
      name: id,
      openPorts: [port],
      healthCheck,
    } of services.filter(isVault)) {
      if (listener === undefined || port === undefined) continue
      const check = /\|\| *(?:true|exit 0)/.test(healthCheck) ? ', and its health check ignores failures' : ''
      yield {
        at: port.at,
        id,
        text: `the service ${id} listens on all interfaces without TLS (${placeName(listener)})${check}`,
        level: noteInSample(port.at),
      }
    }
    const addresses = [
      ...backends.map(({ kwargs, setting }) => ({ ...setting, value: kwargs['url'] })),
      ...settings.filter(({ name }) => name === 'VAULT_ADDR'),
    ]
    for (const { name: id, value, at } of addresses) {
      if (typeof value !== 'string' || !withDefaults(value).startsWith('http://')) continue
      const { host } = loginOf(value)
      if (
        !isLocalOrClusterHost(host) &&
        !/[${]|^0\.0\.0\.0$|^172\.17\.0\.1$/.test(host) &&
        !services.some(({ name }) => name === host)
      )
        yield { at, id, text: `${id} uses unencrypted http:// to reach a remote host`, level: noteInSample(at) }
    }
  },
}
