/**
 * Finds containers that mount a folder of credentials or the whole home folder. Mounting a single file or a project
 * folder is considered intentional.
 */
import { noteOutsideAirflow } from '../places.ts'
import type { Rule } from '../rule.ts'

const FOLDER =
  /(?:^|\/)(\.(?:aws|ssh|kube|azure|gnupg|docker|config\/gcloud)|(?<!\.aws\/)\.?credentials|\.?secrets)\/?$(?<=\/.+)/
const HOME = /^(?:~|\$HOME|\$\{HOME\}|\/root|\/(?:home|Users)\/[^/]+)\/?$/

export const containerMountsCredentials: Rule = {
  code: 'container-mounts-credentials',
  level: 'warning',
  *check({ services }) {
    for (const service of services)
      for (const { text, at } of service.mounts) {
        const id = HOME.test(text) ? 'the home folder' : FOLDER.exec(text)?.[1]
        if (id !== undefined)
          yield {
            at,
            id,
            text: `${id} is mounted into the container with all of its contents`,
            level: text.startsWith('./') ? 'note' : noteOutsideAirflow(service, at),
          }
      }
  },
}
