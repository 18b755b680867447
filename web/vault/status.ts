/**
 * Loads an environment's `plenum status` result. A local `plenum ui` can run the check live. Otherwise, the UI shows
 * the result that the last apply stored in Vault.
 */
import { type DatedSection, parseStatus, statusPath } from '../../src/hub/status-format.ts'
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
    const { data } = await requestVault<{ data: { json?: unknown } | null }>(
      env,
      'GET',
      kv('data', statusPath(hubIn(env).hub)),
    )
    return { source: 'published', sections: parseStatus(data?.json) }
  } catch (error) {
    if (!isRequestFailure(error, 'absent', 'denied')) throw error
    return { source: isRequestFailure(error, 'denied') ? 'denied' : 'published', sections: [] }
  }
}

export function hasProblems(status: Status | undefined): boolean {
  return status?.sections.some(({ state }) => state === 'problem') === true
}
