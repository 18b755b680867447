/**
 * Finds containers that mount the container engine's socket. Read-only mounts are reported too, because a container can
 * still send commands through a read-only socket.
 */
import { noteOutsideAirflow } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerHasDockerSocket: Rule = {
  code: 'container-has-docker-socket',
  level: 'warning',
  *check({ services }) {
    for (const service of services)
      for (const { text, at } of service.mounts)
        if (/(?:docker|podman|containerd)\.sock$|^(?:\/var)?\/run\/?$/.test(text))
          yield {
            at,
            text: "the container engine's socket is mounted into the container",
            level: noteOutsideAirflow(service, at),
          }
  },
}
