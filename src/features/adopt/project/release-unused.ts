/** After edits were reverted, stops the Vault service and deletes the env files, unless a compose file still needs them. */
import { unlinkCompose } from '../../../core/runtime/compose-links.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { COMPOSE_SERVICE_FILE } from '../../../core/runtime/service/names.ts'
import { stopService } from '../../../core/runtime/service/start.ts'
import { contentOf } from './journal.ts'
import type { Project } from './project.ts'

export async function releaseUnused(hub: OpenHub, project: Project): Promise<void> {
  const { files, included = [] } = project.deployment
  const isNamed = (name: string): boolean =>
    [...files, ...included].some((file) => contentOf(project.at(file)).includes(name))
  if (project.hasContainers && !isNamed('.plenum/compose/')) unlinkCompose(hub)
  if (hub.target.kind === 'service' && !isNamed(COMPOSE_SERVICE_FILE)) await stopService(hub)
}
