/**
 * Loads an environment's `plenum status` result. A local `plenum ui` can run the check live. Otherwise, the UI shows
 * the result that the last apply stored in Vault.
 */
import { fieldsIn } from '../../src/base/json/record.ts'
import { heartbeatPath, maintenanceSection, parseHeartbeat } from '../../src/hub/formats/heartbeat-format.ts'
import {
  type DatedSection,
  parseMaintenanceDigest,
  parseStatus,
  statusPath,
} from '../../src/hub/formats/status-format.ts'
import { kv } from './kv.ts'
import { runLocally } from './local.ts'
import { isRequestFailure } from './request.ts'
import { requestVault } from './session.ts'
import { hubIn } from './site.ts'

export interface Status {
  /**
   * Where the status comes from.
   * - `live`: a fresh check that reads no secret values.
   * - `full`: a fresh check that also reads secret values.
   * - `published`: the result that the last apply stored in Vault.
   * - `denied`: no status is available, because reading the stored result requires a role in all projects.
   */
  readonly source: 'live' | 'full' | 'published' | 'denied'
  readonly sections: readonly DatedSection[]
}

export async function checkStatus(env: string, source: 'live' | 'full', signal?: AbortSignal): Promise<Status> {
  const at = Date.now()
  const sections = await runLocally(env, 'status', { readsValues: source === 'full' }, signal)
  return { source, sections: sections.map((one) => ({ ...one, at })) }
}

export async function readPublishedStatus(env: string): Promise<Status> {
  try {
    const { json } = await readStored(env, statusPath)
    const applied = parseMaintenanceDigest(json)
    if (applied === undefined) return { source: 'published', sections: parseStatus(json) }
    const at = Date.now()
    const beat = parseHeartbeat(await readStored(env, heartbeatPath))
    const service = { ...maintenanceSection(beat, { applied, environment: env }, at), at }
    const all = [...parseStatus(json), ...parseStatus(beat?.status)].sort((a, b) => a.at - b.at).concat(service)
    return { source: 'published', sections: [...new Map(all.map((one) => [one.name, one])).values()] }
  } catch (error) {
    if (!isRequestFailure(error, 'denied')) throw error
    return { source: 'denied', sections: [] }
  }
}

async function readStored(env: string, pathOf: (hub: string) => string): Promise<Readonly<Record<string, unknown>>> {
  try {
    return fieldsIn((await requestVault<{ data: unknown }>(env, 'GET', kv('data', pathOf(hubIn(env).hub)))).data)
  } catch (error) {
    if (!isRequestFailure(error, 'absent')) throw error
    return {}
  }
}

export function hasProblems(status: Status | undefined): boolean {
  return status?.sections.some(({ state }) => state === 'problem') === true
}
