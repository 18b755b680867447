/** `IPC_LOCK` gives no access to the host: it keeps memory out of swap, which Vault needs. */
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
            text: id === 'privileged' ? 'the container is privileged' : `the capability ${id} is added`,
            level: noteOutsideAirflow(service, at),
          }
  },
}
