/** Describes an open hub for the functions that tell its Airflow from others on the same machine. */
import { realPath } from '../../base/system/programs.ts'
import { accessOf, shortRoleName } from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { Owner } from './role-folders.ts'

export function ownerOf({ hub, target, environment, served }: OpenHub): Owner {
  const teams = accessOf(hub, target).roles.flatMap(({ purpose }) =>
    purpose.kind === 'team' ? [[shortRoleName({ purpose }), purpose.project] as const] : [],
  )
  return {
    folders: [hub.folder, realPath(hub.folder)],
    environment,
    served: served?.environment,
    teams: new Map(teams),
  }
}
