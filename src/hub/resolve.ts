/**
 * Resolves references to values. `env` and `file` references are read here, and the other kinds are passed on to
 * `apply/`. For a `vault` reference, `apply/` copies the value. For `generate` and `prompt`, it generates or prompts
 * for a value if Vault does not have one yet.
 *
 * Invariant: values are wrapped in `Sensitive` as soon as they are read. All unresolved references are reported in a
 * single error, each with its location and variable name.
 */
import { relative } from 'node:path'
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { isSourceReference, sourceName } from './allow-list.ts'
import { ReferenceGuard } from './allowed-references.ts'
import { INVALID_URI, readUri, URI_FIELD } from './connection-uri.ts'
import { EXPANSION_TOO_LARGE } from '../base/text/expansion-budget.ts'
import { type EnvFile, type EnvLayers, type HubFiles, readEnvLayers } from './env-layers.ts'
import type { EnvSource } from './dotenv.ts'
import { splitFieldPath } from './field-path.ts'
import { describeDecodeFailure, readFileValue } from './file-text.ts'
import type { DeclaredEntry, Hub, Position, Reference, ResolvedField } from './hub.ts'
import type { CustomMetadata } from './formats/marks.ts'
import { dottedPath, formatPosition, unsetVariable } from './messages.ts'
import { parsePort, PORT_TEXT } from './port.ts'
import { keysInProject } from './edit/declaration-path.ts'
import { plenum } from '../base/findings/command-line.ts'

export interface ResolveOptions {
  readonly hub: Hub
  readonly env: EnvSource
  readonly files: HubFiles
}

export interface ResolvedEntry {
  readonly entry: DeclaredEntry
  readonly fields: ReadonlyMap<string, ResolvedField>
  /** Metadata from an import, to store in custom_metadata alongside Plenum's keys. */
  readonly metadata?: CustomMetadata | undefined
  /** Where an import found the values. Default: the sources that `entry` declares. */
  readonly source?: ValueSource | undefined
  /**
   * The number of older versions that an import copies from the source before it writes this value. Plenum normally
   * treats a value that matches an older version as an accidental rollback. Copied versions are exempt, because the
   * source may have had the same value twice.
   */
  readonly followsHistory?: number | undefined
}

export interface ValueSource {
  /** A description of the source, such as `BROKER_PASSWORD in .env`, `file keys/gcp.json` or `plenum.yaml:12:7`. */
  readonly text: string
  readonly isSample: boolean
}

/** A reference that does not resolve, or resolves to an unusable value. */
export interface MissingReference {
  /** The kind of problem. `port` and `uri` mean that a value exists but is not a valid port or connection URI. */
  readonly kind: 'env' | 'file' | 'port' | 'uri' | 'refused'
  /** The name of the variable, or the path of the file. */
  readonly name: string
  /** Where the entry is declared. Undefined if the reference belongs to an environment's Vault credentials. */
  readonly at: Position | undefined
  /** The dotted path of the field, such as `projects.trading.connections.ibkr.password`. */
  readonly path: string
  /** A message that explains why the value is unusable, or why the project may not use the reference. */
  readonly reason?: string | undefined
}

export class HubReferenceError extends Error {
  override readonly name = 'HubReferenceError'
  readonly code = 'hub-unresolved'
  readonly missing: readonly MissingReference[]
  readonly hint: string

  constructor(missing: readonly MissingReference[], hub: Hub) {
    super(missing.map((one) => describe(one, hub)).join('\n'))
    this.missing = missing
    const files = hub.envFiles.map((path) => relative(hub.folder, path)).join(', ')
    this.hint = missing.every(({ kind }) => kind === 'refused')
      ? `run ${plenum('plan')} to see how to fix each reference`
      : files === ''
        ? 'set the environment variables, or specify an env file that defines them:  env_files: [.env]'
        : `set the environment variables, or add them to ${files}`
  }
}

/** @throws {HubReferenceError} */
export function resolveEntry(entry: DeclaredEntry, options: ResolveOptions): ResolvedEntry {
  const missing: MissingReference[] = []
  const resolved = resolveFields(entry, options, missing)
  if (missing.length > 0) throw new HubReferenceError(missing, options.hub)
  return resolved
}

/**
 * Resolves the given entries (default: all of the hub's).
 * @throws {HubReferenceError} that lists every unresolved reference
 */
export function resolveEntries(
  options: ResolveOptions,
  entries: readonly DeclaredEntry[] = options.hub.entries,
): ResolvedEntry[] {
  const missing: MissingReference[] = []
  const resolved = entries.map((entry) => resolveFields(entry, options, missing))
  if (missing.length > 0) throw new HubReferenceError(missing, options.hub)
  return resolved
}

/**
 * Resolves an environment's credential, which must be a literal, `env` or `file` reference.
 * @throws {HubReferenceError}
 */
export function resolveText(reference: Reference, options: ResolveOptions): Sensitive<string> {
  if (reference.kind === 'literal') {
    return sensitive(typeof reference.value === 'string' ? reference.value : JSON.stringify(reference.value))
  }
  if (reference.kind !== 'env' && reference.kind !== 'file') {
    throw new TypeError(`a ${reference.kind} reference cannot be resolved to a string`)
  }
  const { value, reason } = read(reference, options)
  if (value !== undefined) return value
  throw new HubReferenceError([{ ...missingOf(reference), at: undefined, path: 'environments', reason }], options.hub)
}

function resolveFields(entry: DeclaredEntry, options: ResolveOptions, missing: MissingReference[]): ResolvedEntry {
  const fields = new Map<string, ResolvedField>()
  for (const [name, reference] of entry.fields) {
    const field = resolveField(entry, name, reference, options, missing)
    if (field === undefined) continue
    if (!isUri(entry, name) || field.kind !== 'value') {
      fields.set(name, field)
      continue
    }
    const reading = readUri(entry.id, field.value.map(String))
    if (reading.kind === 'fields')
      for (const [part, value] of reading.fields) fields.set(part, { kind: 'value', value })
    else missing.push({ kind: 'uri', name: sourceOf(reference), ...placeOf(entry, name) })
  }
  return { entry, fields }
}

function isUri({ kind }: DeclaredEntry, field: string): boolean {
  return kind === 'connection' && field === URI_FIELD
}

function sourceOf(reference: Reference): string {
  return reference.kind === 'env' || reference.kind === 'file' ? missingOf(reference).name : URI_FIELD
}

/**
 * Resolves one field. Returns undefined if its reference cannot be resolved. Also returns undefined for an empty field
 * that should not be stored.
 */
function resolveField(
  entry: DeclaredEntry,
  name: string,
  reference: Reference,
  options: ResolveOptions,
  missing: MissingReference[],
): ResolvedField | undefined {
  if (reference.kind === 'literal') return storedField(entry, name, sensitive(reference.value))
  if (isSourceReference(reference)) {
    const reason = guardOf(options).refusal(entry.project, reference)?.text
    if (reason !== undefined) {
      missing.push({ kind: 'refused', name: sourceName(reference), ...placeOf(entry, name), reason })
      return undefined
    }
  }
  if (reference.kind === 'vault') return { kind: 'vault', path: reference.path, field: reference.field }
  if (reference.kind === 'generate' || reference.kind === 'prompt') return { kind: 'keep', make: reference }
  const { value, reason } = read(reference, options)
  const isPort = entry.kind === 'connection' && name === 'port'
  const stored = isPort && value !== undefined ? portOf(value) : value
  if (stored !== undefined) return storedField(entry, name, stored)
  const { kind, name: source } = missingOf(reference)
  missing.push({ kind: value === undefined ? kind : 'port', name: source, ...placeOf(entry, name), reason })
  return undefined
}

export function placeOf(entry: DeclaredEntry, field: string): { readonly at: Position; readonly path: string } {
  const below = entry.kind === 'variable' ? [] : splitFieldPath(field)
  return { at: entry.at, path: dottedPath(['projects', entry.project, ...keysInProject(entry), ...below]) }
}

/**
 * Converts a port to a number, or returns undefined if it is invalid. An empty string stays empty, so that the field is
 * not stored.
 */
function portOf(value: Sensitive<string>): Sensitive<Json> | undefined {
  const text = value.reveal().trim()
  const port = text === '' ? '' : parsePort(text)
  return port === undefined ? undefined : sensitive<Json>(port)
}

/**
 * Returns the field to store. Returns undefined if a top-level connection field, such as `host`, is empty. Empty values
 * in `extra` are kept. An empty `uri` is also kept, so that it can be reported as invalid.
 */
function storedField(entry: DeclaredEntry, name: string, value: Sensitive<Json>): ResolvedField | undefined {
  const isTop = entry.kind === 'connection' && splitFieldPath(name).length === 1 && name !== URI_FIELD
  return isTop && value.reveal() === '' ? undefined : { kind: 'value', value }
}

type ReadReference = Extract<Reference, { kind: 'env' | 'file' }>

/**
 * The result of reading a reference: a `value`, the `reason` why it is unusable, or neither if the source was not
 * found.
 */
interface ReadValue {
  readonly value?: Sensitive<string>
  readonly reason?: string
}

function read(reference: ReadReference, options: ResolveOptions): ReadValue {
  if (reference.kind === 'env') {
    const reason = strayVariable(reference.name, options)
    if (reason !== undefined) return { reason }
    const found = layersOf(options).get(reference.name)
    if (found?.kind === 'too-large') return { reason: `${found.file.path}:${found.line}: ${EXPANSION_TOO_LARGE}` }
    if (found?.kind !== 'not-text') return found ?? {}
    const what =
      found.file === undefined ? `the environment variable ${reference.name}` : `${found.file.path}:${found.line}`
    return { reason: `${what} is not valid UTF-8 text` }
  }
  const content = options.files.read(reference.path)
  if (content === undefined) return {}
  const reading = readFileValue(content, reference)
  return reading.kind === 'value' ? reading : { reason: describeDecodeFailure(reading, reference.path) }
}

/** Detects a shell that has loaded another environment's env file, whose value would override this environment's. */
function strayVariable(name: string, options: ResolveOptions): string | undefined {
  const { hub, env, files } = options
  const inShell = env.get(name)
  if (inShell === undefined || hub.otherEnvFiles === undefined) return undefined
  const valueIn = ({ content }: EnvFile): string | undefined => content?.values.get(name)?.value.reveal()
  const own = layersOf(options).files.find((file) => valueIn(file) !== undefined)
  if (own === undefined || valueIn(own) === inShell) return undefined
  const other = readEnvLayers(hub.otherEnvFiles, NO_VARIABLES, files).files.find((file) => valueIn(file) === inShell)
  if (other === undefined) return undefined
  const [from, to] = [other, own].map(({ path }) => relative(hub.folder, path))
  return `your shell has ${name} from ${from}, which would override the value in ${to}; unset it`
}

const NO_VARIABLES: EnvSource = { get: () => undefined }

/** Caches each hub's env_files, so that they are read only once for all of its entries. */
const layersByHub = new WeakMap<Hub, { readonly options: ResolveOptions; readonly layers: EnvLayers }>()

export function layersOf(options: ResolveOptions): EnvLayers {
  const { hub, env, files } = options
  const known = layersByHub.get(hub)
  if (known !== undefined && known.options.env === env && known.options.files === files) return known.layers
  const layers = readEnvLayers(hub.envFiles, env, files)
  layersByHub.set(hub, { options, layers })
  return layers
}

const guards = new WeakMap<Hub, { readonly options: ResolveOptions; readonly guard: ReferenceGuard }>()

export function guardOf(options: ResolveOptions): ReferenceGuard {
  const known = guards.get(options.hub)
  if (known?.options.env === options.env && known.options.files === options.files) return known.guard
  const guard = new ReferenceGuard(options, () => layersOf(options))
  guards.set(options.hub, { options, guard })
  return guard
}

function missingOf(reference: ReadReference): { readonly kind: 'env' | 'file'; readonly name: string } {
  return reference.kind === 'env' ? { kind: 'env', name: reference.name } : { kind: 'file', name: reference.path }
}

function describe({ kind, name, at, path, reason }: MissingReference, hub: Hub): string {
  const place = at === undefined ? path : `${formatPosition(at, hub.folder)}: ${path}`
  return `${place}: ${reason ?? MISSING_MESSAGES[kind](name)}`
}

const MISSING_MESSAGES: Readonly<Record<MissingReference['kind'], (name: string) => string>> = {
  env: (name) => `${unsetVariable(name)} is not set`,
  file: () => 'cannot read the referenced file',
  refused: (name) => `${name} is not allowed`,
  uri: (name) => `${name} ${INVALID_URI}`,
  port: (name) => `${name} does not contain a valid port: expected ${PORT_TEXT}`,
}

/** Resolves one field of an entry. Returns undefined if its reference cannot be resolved, which is reported elsewhere. */
export function resolveOneField(
  options: ResolveOptions,
  entry: DeclaredEntry,
  field: string,
): ResolvedEntry['fields'] | undefined {
  try {
    return resolveEntry({ ...entry, fields: new Map([...entry.fields].filter(([name]) => name === field)) }, options)
      .fields
  } catch (error) {
    if (error instanceof HubReferenceError) return undefined
    throw error
  }
}
