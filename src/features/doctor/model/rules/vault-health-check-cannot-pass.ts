/**
 * Finds health checks that run `vault status` against a server without TLS. Such a check always fails, because the
 * command connects with HTTPS by default (https://127.0.0.1:8200).
 */
import { isVault } from '../backends.ts'
import type { Rule } from '../rule.ts'

export const vaultHealthCheckCannotPass: Rule = {
  code: 'vault-health-check-cannot-pass',
  level: 'error',
  *check({ services, plainListeners }) {
    for (const { name, at, command, healthCheck, environment, envFiles } of services.filter(isVault)) {
      const isPlain = /^\s*$|\s-dev(?!\S)/.test(command) || plainListeners.length > 0
      const hasAddress =
        /-address|_ADDR|\|\|/.test(healthCheck) ||
        envFiles.length > 0 ||
        environment.some((one) => /^(?:VAULT|BAO)_ADDR$/.test(one.name))
      if (isPlain && !hasAddress && /\b(?:vault|bao) status/.test(healthCheck))
        yield { at, id: name, text: `the health check of the service ${name} can never pass` }
    }
  },
}
