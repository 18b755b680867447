/**
 * Finds Vault dev servers, and the root tokens that tutorials use for them. The Vault images start a dev server by
 * default.
 */
import { hasRootToken, isDevServer } from '../dev-server.ts'
import { noteInDevelopment } from '../places.ts'
import type { Rule } from '../rule.ts'

export const vaultDevServer: Rule = {
  code: 'vault-dev-server',
  level: 'error',
  *check({ services, devServers, backends }) {
    const files = new Set<string>()
    for (const service of services) {
      const { name: id, at, command, environment, profiles, openPorts } = service
      const names = environment.map(({ name }) => name)
      if (!isDevServer({ image: service.image?.text, command, names })) continue
      files.add(at.file)
      const level = profiles.includes('dev') ? 'note' : noteInDevelopment(at)
      if (level === undefined || hasRootToken({ names }) || openPorts.length > 0)
        yield { at, id, level, text: `the service ${id} runs a Vault dev server` }
    }
    for (const at of devServers)
      if (!files.has(at.file)) yield { at, text: 'this line starts a Vault dev server', level: noteInDevelopment(at) }
    for (const {
      kwargs: { token },
      setting: { at },
    } of backends)
      if (typeof token === 'string' && /^(?:root$|myroot$|dev-)/.test(token))
        yield {
          at,
          id: 'token',
          text: "Airflow logs in to Vault with a dev server's token",
          level: noteInDevelopment(at),
        }
  },
}
