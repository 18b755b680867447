/**
 * Collects and formats errors and warnings about plenum.yaml. Their codes are defined in `src/base/findings`.
 *
 * Invariant: messages may include keys, paths and variable names from the file, but never a value, because it may be
 * secret.
 */
import { relative } from 'node:path'
import type { HubMessageCode } from '../base/findings/index.ts'
import type { Hub, HubMessage, Position, Reference } from './hub.ts'

/**
 * The keys and list indexes from the root of plenum.yaml to a value. For a value in a project file, the path starts
 * with `projects` and the project's name.
 */
export type DocPath = readonly (string | number)[]

export interface Spot {
  readonly path: DocPath
  /** Whether the message points at the key or at its value. */
  readonly on: 'key' | 'value'
}

/** An error or warning without a position. `Findings` adds the line and column. */
export interface Complaint {
  readonly code: HubMessageCode
  readonly text: string
  readonly hint?: string | undefined
}

/** Collects and deduplicates a hub's errors and warnings. */
export class Findings {
  readonly #messages = new Map<string, HubMessage>()
  readonly #locate: (spot: Spot) => Position
  readonly #projectFiles: readonly string[]

  /** Messages about `projectFiles` are sorted after all other messages, in the order in which the files are listed. */
  constructor(locate: (spot: Spot) => Position, projectFiles: readonly string[] = []) {
    this.#locate = locate
    this.#projectFiles = projectFiles
  }

  /** Adds a message that already has a position. */
  add(message: HubMessage): void {
    const { at, code, path, text } = message
    const key = `${at.file}:${at.line}:${at.column}:${code}:${path}:${text}`
    if (!this.#messages.has(key)) this.#messages.set(key, message)
  }

  error(spot: Spot, complaint: Complaint): void {
    this.#report('error', this.#locate(spot), spot.path, complaint)
  }

  warning(spot: Spot, complaint: Complaint): void {
    this.#report('warning', this.#locate(spot), spot.path, complaint)
  }

  /**
   * Adds an error about a key that may be part of a secret value. The error includes the key's position and its
   * parent's path, but not the key's name.
   */
  errorAtKey(path: DocPath, complaint: Complaint): void {
    this.#report('error', this.#locate({ path, on: 'key' }), path.slice(0, -1), complaint)
  }

  /**
   * Adds an error at an explicit position, for problems that a path cannot locate, such as invalid YAML or a duplicate
   * key.
   */
  errorAt(at: Position, path: DocPath, complaint: Complaint): void {
    this.#report('error', at, path, complaint)
  }

  /** Adds a warning about a line of another file. */
  warningAt(at: Position, complaint: Complaint): void {
    this.#report('warning', at, [], complaint)
  }

  /** The errors, sorted by position. */
  get errors(): HubMessage[] {
    return this.#of('error')
  }

  get warnings(): HubMessage[] {
    return this.#of('warning')
  }

  #report(severity: HubMessage['severity'], at: Position, path: DocPath, { code, text, hint }: Complaint): void {
    this.add({ severity, code, at, path: dottedPath(path), text, hint })
  }

  #of(severity: HubMessage['severity']): HubMessage[] {
    const found = [...this.#messages.values()].filter((message) => message.severity === severity)
    const rank = ({ at }: HubMessage): number => this.#projectFiles.indexOf(at.file)
    return found.sort((a, b) => rank(a) - rank(b) || a.at.line - b.at.line || a.at.column - b.at.column)
  }
}

/**
 * Describes an unset environment variable for a message. Only an upper-case name is shown. Anything else may be a
 * secret that the user wrote in place of the name.
 */
export function unsetVariable(name: string): string {
  return isVariableName(name) ? `the environment variable ${name}` : 'the referenced environment variable'
}

export function isVariableName(name: string): boolean {
  return /^[A-Z_][A-Z0-9_]*$/.test(name)
}

/** Formats a path, such as `projects.trading.connections.x.password` or `env_files[0]`. */
export function dottedPath(path: DocPath): string {
  return path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  )
}

/**
 * Formats a message as `plenum.yaml:14:17: projects.x.connections.y.password: …`, with the hint on the next line. File
 * names are relative to the folder `relativeTo`, if specified.
 */
export function formatHubMessage(message: HubMessage, relativeTo?: string): string {
  const { at, path, text, hint } = message
  const place = path === '' ? formatPosition(at, relativeTo) : `${formatPosition(at, relativeTo)}: ${path}`
  const severity = message.severity === 'warning' ? 'warning: ' : ''
  const first = `${place}: ${severity}${text}`
  return hint === undefined ? first : `${first}\n${hint.replace(/^/gm, '    ')}`
}

export function formatPosition(at: Position, relativeTo?: string): string {
  const file = relativeTo === undefined ? at.file : relative(relativeTo, at.file)
  return `${file === '' ? at.file : file}:${at.line}:${at.column}`
}

/** Describes the source of a reference's value. */
export function describeReference(
  reference: Exclude<Reference, { kind: 'literal' }>,
  hub: Pick<Hub, 'folder'>,
): string {
  switch (reference.kind) {
    case 'env':
      return `$${reference.name}`
    case 'file':
      return `file ${relative(hub.folder, reference.path)}`
    case 'generate':
      return 'generated'
    case 'prompt':
      return 'entered'
    case 'vault':
      return `${reference.field} of ${reference.path}`
  }
}
