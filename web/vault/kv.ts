/** Reads of the KV engine. Only `readValues` gets a secret, so the audit log tells who has seen one. */
import type { JsonObject } from '../../src/airflow/connection.ts'
import type { CustomMetadata } from '../../src/hub/marks.ts'
import type { History, Version } from '../model/entry.ts'
import { fieldsOf } from '../model/fields.ts'
import { expecting } from './request.ts'
import { ask } from './session.ts'
import { site } from './site.ts'

/** A browser opens no more connections to one server. */
export const AT_ONCE = 6

export interface Metadata {
  readonly custom_metadata?: CustomMetadata | null
  readonly versions?: Record<
    string,
    { created_time: string; deletion_time: string; destroyed: boolean; created_by?: { actor?: string } | null }
  >
}

export function kv(
  api: 'data' | 'metadata' | 'detailed-metadata' | 'subkeys' | 'delete' | 'undelete',
  path: string,
): string {
  return `${site.mount}/${api}/${path}`
}

/** Undefined for a path that never had a version. */
export function historyOf(metadata: Metadata | undefined): History | undefined {
  const versions = Object.entries(metadata?.versions ?? {})
    .map(
      ([number, one]): Version => ({
        number: Number(number),
        at: Date.parse(one.created_time),
        by: one.created_by?.actor?.replace(`${site.userpass}-`, ''),
        // With `delete_version_after` the time lies ahead. The margin is for a browser whose clock is behind.
        state: one.destroyed ? 'destroyed' : Date.parse(one.deletion_time) < Date.now() + 300_000 ? 'deleted' : 'there',
      }),
    )
    .reverse()
  return versions[0] && { ...versions[0], versions, marks: metadata?.custom_metadata ?? {} }
}

export async function readHistory(env: string, path: string): Promise<History | undefined> {
  return historyOf(await ask<Metadata>(env, 'GET', kv('metadata', path)).catch(expecting('absent')))
}

export async function readNames(env: string, path: string, version: Version | undefined): Promise<string[]> {
  if (version?.state !== 'there') return []
  const { subkeys } = await ask<{ subkeys: JsonObject }>(env, 'GET', kv('subkeys', path), {
    query: { version: String(version.number) },
  })
  return [...fieldsOf(subkeys).keys()]
}

/** Version 0 is the current one. */
export async function readValues(env: string, path: string, version = 0): Promise<JsonObject> {
  return (
    await ask<{ data: JsonObject }>(env, 'GET', kv('data', path), { query: { version: String(version) }, exact: true })
  ).data
}
