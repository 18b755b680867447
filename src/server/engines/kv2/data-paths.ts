/**
 * The `data/` and `subkeys/` endpoints, which read and write secret data.
 *
 * Reading the latest version is the most common request, so that response is cached. The cache is valid until the
 * secret changes or the version is automatically deleted.
 */
import { JsonLimitError, type JsonObject, parseJson, RawJson, stringifyJson } from '../../../base/json/index.ts'
import { intField, objectField } from '../../logical/fields.ts'
import { invalidRequest, LogicalError, type LogicalRequest, type LogicalResponse } from '../../logical/index.ts'
import { object, versionResponse } from './responses.ts'
import { attributed, authorOf } from './attribution.ts'
import type { Engine, Operations } from './operations.ts'
import type { KeyState } from './key-store.ts'
import { isObject, mergeObject, subkeysOf } from './merge-patch.ts'
import { casParameter, versionParameter } from './parameters.ts'
import { addVersion, type CasResult, checkCas, type KeyMetadata, softDelete, versionState } from './versions.ts'

/**
 * The maximum size of a patched secret. It equals the request size limit, so that repeated patches cannot build a
 * secret that is too large to write at once.
 */
const MAX_DOCUMENT_BYTES = 32 * 1024 * 1024

type DataResponse = Extract<LogicalResponse, { kind: 'data' }>

export function dataOperations(engine: Engine): Operations {
  // Caches the read response for each `KeyState`. Changing a secret creates a new `KeyState`, so a cached response
  // never goes stale.
  const answers = new WeakMap<KeyState, DataResponse>()
  return {
    read: (request, path) => read(engine, answers, request, path),
    update: (request, path) => write(engine, request, path),
    patch: (request, path) => patch(engine, request, path),
    delete: async (request, path) => {
      await engine.changeExisting(path, (meta, now) =>
        attributed(request, meta, softDelete(meta, [meta.currentVersion], now)),
      )
      return { kind: 'none' }
    },
  }
}

export function subkeysOperations(engine: Engine): Operations {
  return {
    read: ({ data }, path) => {
      const depth = Math.max(0, intField(data, 'depth') ?? 0)
      const found = find(engine, path, versionParameter(data))
      if (found === undefined) return { kind: 'none' }
      const { document, metadata } = found
      if (document === undefined) return { kind: 'gone', data: object({ metadata, subkeys: null }) }
      const subkeys = subkeysOf(fieldsOf(document), depth)
      return { kind: 'data', data: object({ metadata, subkeys }) }
    },
  }
}

function read(
  engine: Engine,
  answers: WeakMap<KeyState, DataResponse>,
  { data }: LogicalRequest,
  path: string,
): LogicalResponse {
  const version = versionParameter(data)
  if (version === 0) {
    const state = engine.keys.find(path)
    const known = state === undefined ? undefined : answers.get(state)
    if (state !== undefined && known !== undefined && isLive(state.meta, state.meta.currentVersion, engine))
      return known
  }
  const found = find(engine, path, version)
  if (found === undefined) return { kind: 'none' }
  const { state, document, metadata } = found
  if (document === undefined) return { kind: 'gone', data: object({ data: null, metadata }) }
  const answer = object({ data: document, metadata: new RawJson(stringifyJson(metadata), () => metadata) })
  const response: DataResponse = { kind: 'data', data: Object.freeze(answer) }
  if (found.version === state.meta.currentVersion) answers.set(state, Object.freeze(response))
  return response
}

interface StoredVersion {
  readonly state: KeyState
  readonly version: number
  /** `undefined` if the version is deleted or destroyed. */
  readonly document: RawJson | undefined
  readonly metadata: JsonObject
}

/**
 * Finds version `wanted` of a secret, or the latest version if `wanted` is 0. Returns `undefined` if the secret or
 * version does not exist.
 */
function find(engine: Engine, path: string, wanted: number): StoredVersion | undefined {
  const chosen = (meta: KeyMetadata) => (wanted === 0 ? meta.currentVersion : wanted)
  const opened = engine.keys.open(path, (meta) => (isLive(meta, chosen(meta), engine) ? chosen(meta) : undefined))
  if (opened === undefined) return undefined
  const { state, document } = opened
  const version = chosen(state.meta)
  const metadata = versionResponse(state.meta, version)
  return metadata === undefined ? undefined : { state, version, document, metadata }
}

function isLive(meta: KeyMetadata, version: number, { now }: Engine): boolean {
  return versionState(meta, version, now()) === 'live'
}

function write(engine: Engine, request: LogicalRequest, path: string): Promise<LogicalResponse> {
  const { data } = request
  const document = objectField(data, 'data')
  if (document === undefined) throw invalidRequest('no data provided')
  const cas = casParameter(data)
  const text = stringifyJson(document)
  return engine.exclusively(path, async () => {
    const meta = engine.keys.find(path)?.meta
    requireCas(checkCas(meta, engine.config.current, cas))
    return store(engine, request, path, meta, text)
  })
}

function patch(engine: Engine, request: LogicalRequest, path: string): Promise<LogicalResponse> {
  const { data } = request
  const changes = objectField(data, 'data')
  if (changes === undefined) throw invalidRequest('no data provided')
  const cas = casParameter(data)
  return engine.exclusively(path, async () => {
    const meta = engine.keys.find(path)?.meta
    if (meta === undefined) return { kind: 'gone', data: null }
    requireCas(checkCas(meta, engine.config.current, cas))
    const found = find(engine, path, 0)
    if (found?.document === undefined) return { kind: 'gone', data: found?.metadata ?? null }
    const text = checkedText(mergeObject(fieldsOf(found.document), changes))
    return store(engine, request, path, meta, text)
  })
}

async function store(
  engine: Engine,
  request: LogicalRequest,
  path: string,
  meta: KeyMetadata | undefined,
  text: string,
): Promise<LogicalResponse> {
  const transition = addVersion(meta, engine.config.current, engine.now(), authorOf(request))
  await engine.keys.change(path, transition, text)
  const { next } = transition
  const answer = versionResponse(next, next.currentVersion)
  if (answer === undefined) throw new Error('the version that was just added is missing')
  return { kind: 'data', data: answer }
}

const CAS_REFUSALS: Readonly<Record<Exclude<CasResult, 'ok'>, string>> = {
  'cas-required': 'check-and-set parameter required for this call',
  'cas-mismatch': 'check-and-set parameter did not match the current version',
}

function requireCas(result: CasResult): void {
  if (result !== 'ok') throw invalidRequest(CAS_REFUSALS[result])
}

/**
 * Serializes a patched document, and checks that the result is still within the size limit and the limits of the JSON
 * parser.
 */
function checkedText(document: JsonObject): string {
  const text = stringifyJson(document)
  if (Buffer.byteLength(text) > MAX_DOCUMENT_BYTES) {
    throw new LogicalError('too-large', 'the patched secret is too large', 'bare')
  }
  try {
    parseJson(text)
  } catch (error) {
    if (error instanceof JsonLimitError)
      throw invalidRequest(`the patched secret is too complex: it exceeds the ${error.limit} limit`)
    throw error
  }
  return text
}

/** Returns a stored document's fields. Stored documents are always objects. */
function fieldsOf(document: RawJson): JsonObject {
  const value = document.value()
  if (!isObject(value)) throw new Error('a stored secret is not an object')
  return value
}
