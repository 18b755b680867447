/**
 * The `metadata/` endpoints: read and update a key's metadata and settings, list folders, and delete keys. Lists and
 * scans are paginated, as in OpenBao.
 */
import { parseJson, RawJson } from '../../../base/json/index.ts'
import { objectField } from '../../logical/fields.ts'
import { pageFields } from '../../logical/paging.ts'
import type { JsonObject, LogicalRequest, LogicalResponse } from '../../logical/index.ts'
import { scanPage, inSlices } from '../../storage/index.ts'
import { keyResponse, object } from './responses.ts'
import { parseCustomMetadata, patchCustomMetadata } from './custom-metadata.ts'
import type { Engine, Operations } from './operations.ts'
import { casWarnings, clearedSettings, settingsParameter } from './settings.ts'
import { changeSettings, type KeySettings } from './versions.ts'

const CUSTOM_METADATA = 'custom_metadata'

export function metadataOperations(engine: Engine): Operations {
  return {
    list: async ({ data }, path) => ({ kind: 'list', keys: await listed(engine, data, path) }),
    scan: async ({ data }, path) => ({ kind: 'list', keys: await scanned(engine, data, path) }),
    read: (_, path) => {
      const meta = engine.keys.find(path)?.meta
      if (meta === undefined) return { kind: 'none' }
      return { kind: 'data', data: keyResponse(meta) }
    },
    update: (request, path) => update(engine, request, path),
    patch: (request, path) => patch(engine, request, path),
    delete: (_, path) => remove(engine, path),
  }
}

/** The `detailed-metadata/` endpoint, an OpenBao extension: lists and scans that include each key's metadata. */
export function detailedMetadataOperations(engine: Engine): Operations {
  return {
    list: async ({ data }, path) => detailed(engine, path, await listed(engine, data, path)),
    scan: async ({ data }, path) => detailed(engine, path, await scanned(engine, data, path)),
  }
}

function listed(engine: Engine, data: JsonObject, folder: string): Promise<string[]> {
  return engine.keys.page(folder, pageFields(data))
}

function scanned(engine: Engine, data: JsonObject, folder: string): Promise<string[]> {
  return scanPage((below) => engine.keys.list(below), folder, pageFields(data))
}

/** Adds `key_info` to a listing. Folders have no metadata, so they get no entry. */
async function detailed(engine: Engine, folder: string, keys: readonly string[]): Promise<LogicalResponse> {
  if (keys.length === 0) return { kind: 'list', keys }
  const info = object({})
  for await (const key of inSlices(keys)) {
    const meta = engine.keys.peek(folder + key)
    // Serialize each key here, because text needs far less memory than objects and this loop lets other requests run.
    if (meta !== undefined) info[key] = new RawJson(JSON.stringify(keyResponse(meta)), parseJson)
  }
  return { kind: 'list', keys, more: object({ key_info: info }) }
}

/** Updates a secret's settings, and creates its metadata if needed. As in Vault, an empty request creates nothing. */
async function update(engine: Engine, { data }: LogicalRequest, path: string): Promise<LogicalResponse> {
  const custom = objectField(data, CUSTOM_METADATA)
  const changes: Partial<KeySettings> = {
    ...settingsParameter(data),
    ...(custom === undefined ? {} : { customMetadata: parseCustomMetadata(custom) }),
  }
  if (Object.keys(changes).length === 0) return { kind: 'none' }
  const warnings = casWarnings(engine.config.current, changes)
  await engine.exclusively(path, () =>
    engine.keys.change(path, changeSettings(engine.keys.find(path)?.meta, changes, engine.now())),
  )
  return { kind: 'none', warnings }
}

function patch(engine: Engine, { data }: LogicalRequest, path: string): Promise<LogicalResponse> {
  const settings = { ...clearedSettings(data), ...settingsParameter(data) }
  const custom = objectField(data, CUSTOM_METADATA)
  return engine.exclusively(path, async () => {
    const meta = engine.keys.find(path)?.meta
    if (meta === undefined) return { kind: 'gone', data: null }
    const changes = { ...settings, ...patchedCustomMetadata(meta, data, custom) }
    if (Object.keys(changes).length === 0) return { kind: 'none' }
    await engine.keys.change(path, changeSettings(meta, changes, engine.now()))
    return { kind: 'none', warnings: casWarnings(engine.config.current, changes) }
  })
}

function patchedCustomMetadata(
  meta: KeySettings,
  data: JsonObject,
  custom: JsonObject | undefined,
): Partial<KeySettings> {
  if (custom !== undefined) return { customMetadata: patchCustomMetadata(meta.customMetadata, custom) }
  return data[CUSTOM_METADATA] === null ? { customMetadata: null } : {}
}

async function remove(engine: Engine, path: string): Promise<LogicalResponse> {
  await engine.exclusively(path, async () => {
    const meta = engine.keys.find(path)?.meta
    if (meta !== undefined) await engine.keys.remove(path, meta)
  })
  return { kind: 'none' }
}
