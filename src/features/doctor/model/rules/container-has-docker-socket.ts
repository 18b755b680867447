/** Mounting the socket read-only does not help: requests still go through it. */
import { noteOutsideAirflow } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerHasDockerSocket: Rule = {
  code: 'container-has-docker-socket',
  level: 'warning',
  *check({ services }) {
    for (const service of services)
      for (const { text, at } of service.mounts)
        if (/(?:docker|podman|containerd)\.sock$|^(?:\/var)?\/run\/?$/.test(text))
          yield { at, text: 'the socket of the container engine is mounted', level: noteOutsideAirflow(service, at) }
  },
}
