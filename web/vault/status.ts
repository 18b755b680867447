/**
 * Loads an environment's `plenum status` result, either live from a local `plenum ui` or as published by the last
 * apply.
 */
import { type DatedSection, parseStatus, statusPath } from '../../src/hub/status-format.ts'
import { kv } from './kv.ts'
import { runLocally } from './local.ts'
import { isRequestFailure } from './request.ts'
import { requestVault } from './session.ts'
import { site } from './site.ts'

export interface Status {
  /**
   * The `live` check reads no values, whereas the `full` check does. `denied` means that the user lacks the hub-wide
   * role needed to read the published status.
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
      kv('data', statusPath(site.hub)),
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
