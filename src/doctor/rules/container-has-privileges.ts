/** Vault alone has a reason for a capability: `IPC_LOCK` keeps its memory out of swap. */
import { isVault } from '../backends.ts'
import { noteInDevelopment } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerHasPrivileges: Rule = {
  code: 'container-has-privileges',
  level: 'warning',
  *check({ services }) {
    for (const service of services)
      for (const { text: id, at } of service.privileges)
        if (!(id.endsWith('IPC_LOCK') && isVault(service)))
          yield {
            at,
            id,
            text: id === 'privileged' ? 'the container is privileged' : `the capability ${id} is added`,
            level: noteInDevelopment(at),
          }
  },
}
