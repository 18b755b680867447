/** The `config` endpoint: mount-wide settings. */
import type { LogicalRequest, LogicalResponse } from '../../logical/index.ts'
import { configResponse } from './responses.ts'
import type { Engine, Operations } from './operations.ts'
import { settingsParameter } from './settings.ts'

export function configOperations(engine: Engine): Operations {
  return {
    read: () => ({ kind: 'data', data: configResponse(engine.config.current) }),
    update: (request) => update(engine, request),
  }
}

async function update({ config }: Engine, { data }: LogicalRequest): Promise<LogicalResponse> {
  const changes = settingsParameter(data)
  // Any negative duration disables automatic deletion, and is stored and returned as -1s.
  const after = changes.deleteVersionAfter
  if (Object.keys(changes).length > 0) {
    await config.change(after === undefined || after >= 0 ? changes : { ...changes, deleteVersionAfter: -1 })
  }
  return { kind: 'none' }
}
