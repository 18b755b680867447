/** Describes an open hub for the functions that tell its Airflow from others on the same machine. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isInside } from '../../base/system/programs.ts'
import { accessOf, shortRoleName } from '../../hub/index.ts'
import { realPath } from '../runtime/consent-records.ts'
import { HUB_FILE, type OpenHub } from '../runtime/open-hub.ts'
import type { Owner } from './role-folders.ts'

export function ownerOf({ hub, target, environment }: OpenHub): Owner {
  const teams = accessOf(hub, target).roles.flatMap(({ purpose }) =>
    purpose.kind === 'team' ? [[shortRoleName({ purpose }), purpose.project] as const] : [],
  )
  return { folders: [hub.folder, realPath(hub.folder)], environment, teams: new Map(teams) }
}

/** Checks that `folder` is in the hub's folder, and not in another hub or git worktree below it. */
export function isInCheckout({ hub }: OpenHub, folder: string): boolean {
  const root = realPath(hub.folder)
  for (let path = realPath(folder); path !== root; path = dirname(path))
    if (!isInside(root, path) || [HUB_FILE, '.git'].some((name) => existsSync(join(path, name)))) return false
  return true
}
