/**
 * Reads plenum.yaml for a test, and puts a placeholder in for every value that the test does not give.
 *
 * Invariant: only plenum.yaml itself is read, with the files of projects that have their own; not the process
 * environment, env_files or other files. So a test does the same on every machine, and no developer's password is ever
 * in a test server. A placeholder names the variable or file that the value would come from.
 */
import { statSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type DeclaredEntry,
  formatHubMessage,
  type Hub,
  type HubFiles,
  HubReferenceError,
  MAX_HUB_SIZE,
  loadHub,
  readHubText,
  type Reference,
  type ResolvedEntry,
  type ResolvedField,
  resolveEntries,
} from '../hub/index.ts'
import { type Json, Sensitive, sensitive } from '../base/sensitive/index.ts'
import { readBytes } from '../base/text/index.ts'
import { TestServerError } from './errors.ts'

/** A path or URL of plenum.yaml or its folder; its text (more than one line); or its content as an object. */
export type HubSource = string | URL | Readonly<Record<string, Json>>

export type Clear = string | Sensitive<string>

/** The values for references in plenum.yaml. */
export interface HubValues {
  /** Values for `env` references, by the variable's name. */
  readonly env?: Readonly<Record<string, Clear | undefined>> | undefined
  /** Contents for `file` references and `env_files`, as text or bytes, by path: as the hub names it, or absolute. */
  readonly files?: Readonly<Record<string, Clear | Uint8Array>> | undefined
  /** What a reference gets when its value is not given. Default `placeholder`. */
  readonly missing?: 'placeholder' | 'error' | undefined
}

/** A hub that declares nothing, with Airflow's role and the default paths. */
export function emptyHub(mount: string): Hub {
  const folder = process.cwd()
  return {
    name: 'test',
    file: join(folder, HUB_FILE),
    folder,
    airflow: { version: '3.3', provider: '4.8', options: new Map() },
    vault: { mount, connections: 'airflow/connections', variables: 'airflow/variables', projects: 'projects' },
    envFiles: [],
    environments: new Map([['dev', { kind: 'embedded' }]]),
    projects: [],
    entries: [],
  }
}

const HUB_FILE = 'plenum.yaml'
const NOTHING = { get: () => undefined }
/** With `unchecked` references, `loadHub` reads nothing but the files of projects. */
const PROJECT_FILES: HubFiles = {
  read(path) {
    try {
      return readBytes(path, MAX_HUB_SIZE)
    } catch (error) {
      if (error instanceof Error && 'syscall' in error) return undefined
      throw error
    }
  },
}

/** @throws {TestServerError} 'testing-hub' with everything that is wrong with it */
export function readHub(source: HubSource): Hub {
  const { file, text } = textOf(source)
  const result = loadHub({ file, text, env: NOTHING, files: PROJECT_FILES, references: 'unchecked' })
  if (result.kind === 'hub') return result.hub
  throw new TestServerError('testing-hub', result.errors.map((error) => formatHubMessage(error)).join('\n'))
}

function textOf(source: HubSource): { readonly file: string; readonly text: string } {
  if (typeof source === 'string' && source.includes('\n')) return { file: resolve(HUB_FILE), text: source }
  // JSON is YAML.
  if (typeof source === 'object' && !(source instanceof URL))
    return { file: resolve(HUB_FILE), text: JSON.stringify(source, undefined, 2) }
  const path = source instanceof URL ? fileURLToPath(source) : resolve(source)
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory() === true
  const file = isFolder ? join(path, HUB_FILE) : path
  let bytes: Uint8Array
  try {
    bytes = readBytes(file, MAX_HUB_SIZE)
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new TestServerError(
      'testing-hub',
      `the hub ${file} cannot be read: ${why}. A path is relative to ${process.cwd()}, where this process runs; a URL made with import.meta.url is relative to the test's file`,
      { cause },
    )
  }
  const read = readHubText(file, bytes)
  if (read.kind === 'error') throw new TestServerError('testing-hub', formatHubMessage(read.error))
  return { file, text: read.text }
}

/**
 * Finds the values of all references, except those to another entry in Vault.
 * @throws {HubReferenceError} when a value is not given and `missing` is `error`, when a given port is not a port, and
 * when given bytes are not text
 */
export function resolveHub(hub: Hub, { env = {}, files = {}, missing = 'placeholder' }: HubValues): ResolvedEntry[] {
  const given = Object.entries(env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, textIn(value)] as const],
  )
  const variables = new Map(given)
  const contents = new Map(
    Object.entries(files).map(([path, value]) => [
      resolve(hub.folder, path),
      value instanceof Uint8Array ? value : textIn(value),
    ]),
  )
  const sources = { hub, env: variables, files: { read: (path: string) => contents.get(path) } }
  try {
    return filled(resolveEntries(sources), missing)
  } catch (error) {
    if (!(error instanceof HubReferenceError) || missing === 'error') throw error
    const [ports, uris] = [sourcesOfField(hub, 'port'), sourcesOfField(hub, 'uri')]
    for (const { kind, name, reason } of error.missing) {
      if ((kind !== 'env' && kind !== 'file') || reason !== undefined) throw error
      const text = placeholderText(kind === 'file' ? relative(hub.folder, name) : name)
      const value = ports.has(name)
        ? String(PLACEHOLDER_PORT)
        : uris.has(name)
          ? `generic://${encodeURIComponent(text)}`
          : text
      ;(kind === 'env' ? variables : contents).set(name, value)
    }
    return filled(resolveEntries(sources), missing)
  }
}

function textIn(value: Clear): string {
  return value instanceof Sensitive ? value.reveal() : value
}

/** In a test nobody is asked: `prompt` is answered with a placeholder. */
function filled(resolved: readonly ResolvedEntry[], missing: 'placeholder' | 'error'): ResolvedEntry[] {
  if (missing === 'error') return [...resolved]
  return resolved.map((one) => ({
    ...one,
    fields: new Map([...one.fields].map((field) => answered(one.entry, field))),
  }))
}

function answered({ kind, id }: DeclaredEntry, [name, field]: [string, ResolvedField]): [string, ResolvedField] {
  if (field.kind !== 'keep' || field.make.kind !== 'prompt') return [name, field]
  return [name, { kind: 'value', value: placeholder(kind, id, name) }]
}

/** Names of the variables and files that this field of connections is taken from. */
function sourcesOfField(hub: Hub, field: 'port' | 'uri'): Set<string> {
  const names = hub.entries
    .filter(({ kind }) => kind === 'connection')
    .flatMap(({ fields }) => sourceName(fields.get(field)))
  return new Set(names)
}

function sourceName(reference: Reference | undefined): string[] {
  if (reference?.kind === 'env') return [reference.name]
  return reference?.kind === 'file' ? [reference.path] : []
}

const PLACEHOLDER_PORT = 65_535

/**
 * The placeholder for a field of an entry: `placeholder-<id>-<field>`, for a variable `placeholder-<key>`, for a port
 * 65535.
 */
export function placeholder(kind: DeclaredEntry['kind'], id: string, field: string): Sensitive<Json> {
  if (kind === 'connection' && field === 'port') return sensitive(PLACEHOLDER_PORT)
  return sensitive(placeholderText(kind === 'variable' ? id : `${id}-${field}`))
}

/** The placeholder for an environment variable or a file: `placeholder-BROKER_PASSWORD`. */
function placeholderText(name: string): string {
  return `placeholder-${name}`
}
