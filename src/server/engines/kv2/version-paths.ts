/**
 * The `delete/`, `undelete/` and `destroy/` endpoints, which act on specific versions. Missing keys and versions are
 * ignored.
 */
import { type Description, invalidRequest } from '../../logical/index.ts'
import { attributed } from './attribution.ts'
import { type ChangeVersions, type Engine, KEY_PATH, type Operations } from './operations.ts'
import { versionsParameter } from './parameters.ts'
import { destroy, softDelete, undelete } from './versions.ts'

const FIELDS: Description['fields'] = {
  path: KEY_PATH,
  versions: { type: 'int-list', about: 'The version numbers to operate on.' },
}

export const DELETE: Description = {
  about: 'Soft-deletes versions. They can be restored with undelete.',
  fields: FIELDS,
}
export const UNDELETE: Description = { about: 'Restores deleted versions.', fields: FIELDS }
export const DESTROY: Description = { about: 'Permanently destroys versions.', fields: FIELDS }

export function deleteOperations(engine: Engine): Operations {
  return onVersions(engine, 'No version number provided', (versions) => (meta, now) => softDelete(meta, versions, now))
}

export function undeleteOperations(engine: Engine): Operations {
  return onVersions(
    engine,
    'No version number provided',
    (versions) => (meta, now) => undelete(meta, versions, engine.config.current, now),
  )
}

export function destroyOperations(engine: Engine): Operations {
  return onVersions(engine, 'no version number provided', (versions) => (meta, now) => destroy(meta, versions, now))
}

function onVersions(
  engine: Engine,
  whenNone: string,
  plan: (versions: readonly number[]) => ChangeVersions,
): Operations {
  return {
    update: async (request, path) => {
      const versions = versionsParameter(request.data)
      if (versions.length === 0) throw invalidRequest(whenNone)
      await engine.changeExisting(path, (meta, now) => attributed(request, meta, plan(versions)(meta, now)))
      return { kind: 'none' }
    },
  }
}
