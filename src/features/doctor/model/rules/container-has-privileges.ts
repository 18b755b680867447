/**
 * Finds privileged containers and added capabilities. `IPC_LOCK` is allowed: Vault needs it to keep memory out of swap,
 * and it gives no access to the host.
 */
import { noteOutsideAirflow } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerHasPrivileges: Rule = {
  code: 'container-has-privileges',
  level: 'warning',
  *check({ services }) {
    for (const service of services)
      for (const { text: id, at } of service.privileges)
        if (!id.endsWith('IPC_LOCK'))
          yield {
            at,
            id,
            text:
              id === 'privileged'
                ? 'the container runs in privileged mode'
                : `the container is granted the ${id} capability`,
            level: noteOutsideAirflow(service, at),
          }
  },
}
