/** `vault status` asks https://127.0.0.1:8200 unless it is told otherwise. */
import { isVault } from '../backends.ts'
import type { Rule } from '../rule.ts'

export const vaultHealthCheckCannotPass: Rule = {
  code: 'vault-health-check-cannot-pass',
  level: 'error',
  *check({ services, plainListeners }) {
    for (const { name, at, command, healthCheck, environment, envFiles } of services.filter(isVault)) {
      const isPlain = /^\s*$|\s-dev(?!\S)/.test(command) || plainListeners.length > 0
      const isTold =
        /-address|_ADDR|\|\|/.test(healthCheck) ||
        envFiles.length > 0 ||
        environment.some((one) => /^(?:VAULT|BAO)_ADDR$/.test(one.name))
      if (isPlain && !isTold && /\b(?:vault|bao) status/.test(healthCheck))
        yield { at, id: name, text: `the service ${name} never becomes healthy` }
    }
  },
}
