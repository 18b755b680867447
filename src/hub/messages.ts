/**
 * Collects the errors and warnings about plenum.yaml, and formats them for people. Their codes are in `src/base/findings`.
 *
 * Invariant: a message names keys, paths and variables of the file, never a value that may be secret. What follows the
 * colon of a key is never repeated.
 */
import { relative } from 'node:path'
import type { HubMessageCode } from '../base/findings/index.ts'
import type { Hub, HubMessage, Position, Reference } from './hub.ts'

/** Keys and list indexes from the root of plenum.yaml to a value, also where that stands in a project's own file. */
export type DocPath = readonly (string | number)[]

export interface Spot {
  readonly path: DocPath
  /** Which of the two a message points at: the key, or the value after it. */
  readonly on: 'key' | 'value'
}

/** What is wrong, without its position: `Findings` adds line and column. */
export interface Complaint {
  readonly code: HubMessageCode
  readonly text: string
  readonly hint?: string | undefined
}

/** Collects the messages of a hub; each is kept once. */
export class Findings {
  readonly #messages = new Map<string, HubMessage>()
  readonly #locate: (spot: Spot) => Position
  readonly #projectFiles: readonly string[]

  /** Messages about `projectFiles` come after all others, in this order. */
  constructor(locate: (spot: Spot) => Position, projectFiles: readonly string[] = []) {
    this.#locate = locate
    this.#projectFiles = projectFiles
  }

  /** Adds a message that was made elsewhere. */
  add(message: HubMessage): void {
    const { at, code, path, text } = message
    const key = `${at.file}:${at.line}:${at.column}:${code}:${path}:${text}`
    if (!this.#messages.has(key)) this.#messages.set(key, message)
  }

  error(spot: Spot, complaint: Complaint): void {
    this.#say('error', this.#locate(spot), spot.path, complaint)
  }

  warning(spot: Spot, complaint: Complaint): void {
    this.#say('warning', this.#locate(spot), spot.path, complaint)
  }

  /**
   * Adds an error about a key that may be a piece of a value. It tells the key's position and the path to its mapping,
   * not its name.
   */
  errorAtKey(path: DocPath, complaint: Complaint): void {
    this.#say('error', this.#locate({ path, on: 'key' }), path.slice(0, -1), complaint)
  }

  /** Adds an error about a place that has no path of its own: text that is not YAML, a second key of one name. */
  errorAt(at: Position, path: DocPath, complaint: Complaint): void {
    this.#say('error', at, path, complaint)
  }

  /** Adds a warning about a line of another file. */
  warningAt(at: Position, complaint: Complaint): void {
    this.#say('warning', at, [], complaint)
  }

  /** The errors in the order of the file. */
  get errors(): HubMessage[] {
    return this.#of('error')
  }

  get warnings(): HubMessage[] {
    return this.#of('warning')
  }

  #say(severity: HubMessage['severity'], at: Position, path: DocPath, { code, text, hint }: Complaint): void {
    this.add({ severity, code, at, path: dottedPath(path), text, hint })
  }

  #of(severity: HubMessage['severity']): HubMessage[] {
    const found = [...this.#messages.values()].filter((message) => message.severity === severity)
    const rank = ({ at }: HubMessage): number => this.#projectFiles.indexOf(at.file)
    return found.sort((a, b) => rank(a) - rank(b) || a.at.line - b.at.line || a.at.column - b.at.column)
  }
}

/**
 * How a message names a variable that is not set. Only a name in capitals is shown: anything else may be a secret that
 * stands in the place of a name.
 */
export function unsetVariable(name: string): string {
  return isVariableName(name) ? `the environment variable ${name}` : 'the environment variable of this reference'
}

export function isVariableName(name: string): boolean {
  return /^[A-Z_][A-Z0-9_]*$/.test(name)
}

/** `projects.trading.connections.x.password`, `env_files[0]`. */
export function dottedPath(path: DocPath): string {
  return path.reduce<string>(
    (text, part) => (typeof part === 'number' ? `${text}[${part}]` : text === '' ? part : `${text}.${part}`),
    '',
  )
}

/**
 * `plenum.yaml:14:17: projects.x.connections.y.password: …`, and the hint below it. File names are shown relative to
 * `relativeTo` (a folder) when that is given.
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

/** Says where a reference takes its value from. */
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
