/** Finds databases whose port is published on all interfaces and whose password is written in the compose file. */
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { loginOf, withDefaults } from '../values.ts'

export const databaseOpenWithDefaultPassword: Rule = {
  code: 'database-open-with-default-password',
  level: 'error',
  *check({ services, settings }) {
    const hosts = settings
      .filter(({ name }) => name.endsWith('SQL_ALCHEMY_CONN'))
      .map(({ value }) => loginOf(value).host)
    for (const { name: id, environment, openPorts, isAirflow } of services) {
      const isKnown = environment.some(
        ({ name, value }) =>
          /^(?:POSTGRES|MYSQL|MARIADB)_(?:ROOT_)?PASSWORD$/.test(name) && !withDefaults(value).startsWith('$'),
      )
      if (isAirflow || !isKnown) continue
      for (const { at } of openPorts)
        yield {
          at,
          id,
          text: `the service ${id} listens on all interfaces, and its password is in this file`,
          level: hosts.includes(id) ? noteInSample(at) : 'note',
        }
    }
  },
}
