/**
 * The `delete/`, `undelete/` and `destroy/` endpoints, which act on specific versions. Missing keys and versions are
 * ignored.
 */
import { invalidRequest } from '../../logical/index.ts'
import { attributed } from './attribution.ts'
import type { ChangeVersions, Engine, Operations } from './operations.ts'
import { versionsParameter } from './parameters.ts'
import { destroy, softDelete, undelete } from './versions.ts'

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
