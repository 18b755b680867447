/** Finds databases whose port is published on all interfaces and whose password is written in the compose file. */
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { loginOf, withDefaults } from '../values.ts'

const DATABASE = /postgres|mysql|mariadb|\b(?:5432|3306)\b/

export const databaseOpenWithDefaultPassword: Rule = {
  code: 'database-open-with-default-password',
  level: 'error',
  *check({ services, settings }) {
    const hosts = settings
      .filter(({ name }) => name.endsWith('SQL_ALCHEMY_CONN'))
      .map(({ value }) => loginOf(value).host)
    for (const { name: id, image, environment, openPorts, isAirflow } of services) {
      const isKnown = environment.some(
        ({ name, value }) =>
          /^(?:POSTGRES|MYSQL|MARIADB)_(?:ROOT_)?PASSWORD$/.test(name) && !withDefaults(value).startsWith('$'),
      )
      if (isAirflow || !isKnown) continue
      // A client has the password too, and names another service as its database. A second database can get the same
      // variables from a shared env file, so its image and ports are also checked.
      const isClient = environment.some(
        ({ name, value }) =>
          /^(?:POSTGRES|MYSQL|MARIADB)_HOST$/.test(name) && value !== id && services.some((one) => one.name === value),
      )
      const isDatabase = hosts.includes(id) || [image, ...openPorts].some((one) => DATABASE.test(one?.text ?? ''))
      if (isClient && !isDatabase) continue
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
