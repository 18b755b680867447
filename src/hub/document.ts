/**
 * Parses YAML into plain JSON data and tracks the position of every key and value.
 *
 * Invariant: anything that JSON cannot represent is reported as an error at its position. This covers dates,
 * infinities, non-string keys and numbers that would lose digits. The YAML library's own messages are never shown,
 * because they may quote secrets from the file.
 *
 * The format is YAML 1.2 core. Aliases are expanded. Merge keys (`<<`) are not supported.
 */
import {
  type Document,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  type Pair,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from 'yaml'
import type { Json } from '../base/sensitive/index.ts'
import { MAX_NESTING_DEPTH, noBreakSpace } from '../base/text/index.ts'
import type { Override, Position } from './hub.ts'
import { type Complaint, type DocPath, Findings, type Spot } from './messages.ts'
import { hasAnchor, keyText, NodeIndex } from './edit/node-index.ts'
import { describeSyntaxError, MERGE_CONFLICT } from './syntax-errors.ts'
import { isStringKey } from './text-places.ts'
import { type CommentKind, findEntryComment } from './edit/entry-comment.ts'

export interface HubDocument {
  /** The parsed data. Undefined if the text is invalid YAML or cannot be represented as JSON. */
  readonly plain: Json | undefined
  /** The file's errors and warnings. Later checks add to them. */
  readonly findings: Findings
  /** Returns the position of a key or value, falling back to the nearest enclosing node. */
  locate(spot: Spot): Position
  /** Whether the file has a value at this path, even if it is of the wrong type. */
  has(path: DocPath): boolean
  /** The absolute path of each project file, by project name. */
  readonly projectFiles: ReadonlyMap<string, string>
  /** The projects whose files were skipped. Undefined if all files were read. */
  readonly unread?: ReadonlySet<string> | undefined
  /** The entries that the environment's overrides exclude, as `kind:id`. */
  readonly leftOut?: ReadonlySet<string>
  /**
   * The top-level `env_files` list, as written in plenum.yaml. `plain` may contain an environment's own list instead.
   */
  readonly hubEnvFiles?: readonly string[]
  /** Returns the override that was applied to the entry at this path. */
  readonly overrideAt?: (path: DocPath) => Override | undefined
  /** Whether an override, even of an unread project, has a rotation rule whose admin is a secret of this project. */
  readonly namesAdminIn?: (project: string) => boolean
  /** Returns a comment of the entry at this path. */
  readonly commentAt?: (path: DocPath, kind: CommentKind) => string | undefined
}

const NO_FILES: ReadonlyMap<string, string> = new Map()

/**
 * Limits the number of nodes, so that YAML aliases cannot expand into gigabytes. The limit is far above the size of any
 * real hub.
 */
const MAX_NODES = 1_000_000

/** A text and its parsed YAML document. It is shared between callers and must not be modified. */
export interface ParsedText {
  readonly text: string
  readonly document: Document.Parsed
  readonly lines: LineCounter
}

/** Parses YAML. This is the slow step of loading, so callers that read a text twice should reuse the result. */
export function parseText(text: string): ParsedText {
  const lines = new LineCounter()
  // Turn off the library's check for duplicate keys, because it compares every pair of keys in a mapping. `#map`
  // detects duplicate keys instead.
  const document = parseDocument(text, { lineCounter: lines, uniqueKeys: false, prettyErrors: false })
  return { text, document, lines }
}

/** Converts parsed YAML to a `HubDocument`. For a project file, `above` is the project's key path in plenum.yaml. */
export function readDocument(file: string, { text, document, lines }: ParsedText, above: DocPath = []): HubDocument {
  const root: Node | undefined = document.contents ?? undefined
  const positionOf = (offset: number): Position => {
    const { line, col } = lines.linePos(offset)
    return { file, line: Math.max(line, 1), column: Math.max(col, 1) }
  }
  const index = new NodeIndex(root)
  const locate = ({ path, on }: Spot): Position => positionOf(index.offsetOf({ path: path.slice(above.length), on }))
  const findings = new Findings(locate)
  const broken = [...document.errors, ...document.warnings]
  const odd = broken.length === 0 ? undefined : noBreakSpace(text)
  // The parser treats a tab-indented line as a continuation of the previous value, and reports the error on the wrong
  // line.
  const tab = broken.some(({ code }) => code === 'MULTILINE_IMPLICIT_KEY') ? text.search(/^\t+[^\s#]/m) : -1
  const conflict = broken.length === 0 ? -1 : text.search(/^<{7} /m)
  if (conflict !== -1) findings.errorAt(positionOf(conflict), [], MERGE_CONFLICT)
  else if (odd !== undefined) findings.errorAt(positionOf(odd), [], NO_BREAK_SPACE)
  else if (tab !== -1) findings.errorAt(positionOf(tab), [], describeSyntaxError('TAB_AS_INDENT'))
  else for (const { code, pos } of broken) findings.errorAt(positionOf(pos[0]), [], describeSyntaxError(code))
  if (broken.length > 0) return { plain: undefined, findings, locate, has: () => false, projectFiles: NO_FILES }
  const reader = new NodeReader(index, findings, positionOf, above)
  const plain = reader.read(root)
  return {
    plain: reader.isRefused ? undefined : plain,
    findings,
    locate,
    has: (path) => index.find(path.slice(above.length)) !== undefined,
    commentAt(path, kind) {
      const own = path.slice(above.length)
      const slot = index.find(own)
      return slot && findEntryComment(kind, text, index.parentOf(own), slot)?.comment
    },
    projectFiles: NO_FILES,
  }
}

class NodeReader {
  readonly #index: NodeIndex
  readonly #findings: Findings
  readonly #positionOf: (offset: number) => Position
  readonly #done = new Map<Node, { readonly value: Json; readonly nodes: number }>()
  readonly #open = new Set<Node>()
  /** The path of the node that is being read. */
  readonly #path: (string | number)[]
  #nodes = 0
  #isRefused = false

  constructor(index: NodeIndex, findings: Findings, positionOf: (offset: number) => Position, above: DocPath) {
    this.#index = index
    this.#findings = findings
    this.#positionOf = positionOf
    this.#path = [...above]
  }

  /** True if part of the file cannot be represented as JSON and is therefore missing from the data. */
  get isRefused(): boolean {
    return this.#isRefused
  }

  read(node: Node | null | undefined): Json {
    if (node === null || node === undefined || this.#nodes > MAX_NODES) return null
    const target = this.#index.visit(node)
    if (target === undefined) return this.#refuse('this YAML alias refers to an anchor that is not defined above it')
    if (this.#open.has(target)) return this.#refuse('this YAML alias is inside the value that it refers to')
    if (this.#path.length > MAX_NESTING_DEPTH)
      return this.#refuse(`this value is nested more than ${MAX_NESTING_DEPTH} levels deep`)
    const before = this.#nodes
    const known = this.#done.get(target)
    this.#nodes += known === undefined ? 1 : known.nodes
    if (this.#nodes > MAX_NODES) return this.#refuse('the file is too large after expanding its YAML aliases')
    if (known !== undefined) return known.value
    if (isScalar(target)) return this.#scalar(target)
    this.#open.add(target)
    const value = isMap(target) ? this.#map(target) : isSeq(target) ? this.#list(target.items as Node[]) : null
    this.#open.delete(target)
    if (hasAnchor(target)) this.#done.set(target, { value, nodes: this.#nodes - before })
    return value
  }

  #below(part: string | number, node: Node | null | undefined): Json {
    this.#path.push(part)
    const value = this.read(node)
    this.#path.pop()
    return value
  }

  #list(items: readonly (Node | null)[]): Json {
    return items.map((item, position) => this.#below(position, item))
  }

  #map(map: YAMLMap): Json {
    const plain: Record<string, Json> = {}
    const slots = this.#index.slotsOf(map)
    for (const { key, value } of map.items as Pair<Node, Node | null>[]) {
      this.#index.visit(key)
      const name = keyText(key)
      if (name === undefined || name === '__proto__') {
        this.#isRefused = true
        this.#findings.errorAt(this.#start(key), [...this.#path], BAD_KEY)
      } else if (value === null) {
        // The message does not quote the key, which may be part of a secret: YAML splits an unquoted value at a comma
        // and reads the rest as a key.
        const isGlued = isScalar(key) && key.type === 'PLAIN' && name.includes(':')
        this.#findings.errorAt(this.#start(key), [...this.#path], isGlued ? MISSING_SPACE : NO_COLON)
      } else if (slots.get(name)?.key === key) {
        plain[name] = this.#below(name, value)
      } else {
        const { line } = this.#start(slots.get(name)?.key)
        const text = `duplicate key: first defined on line ${line}`
        const complaint = { code: 'hub-duplicate-key', text, hint: 'remove one of the duplicate keys' } as const
        this.#findings.errorAt(this.#start(key), [...this.#path, name], complaint)
      }
    }
    return plain
  }

  #start(node: Node | undefined): Position {
    return this.#positionOf(node?.range?.[0] ?? 0)
  }

  #scalar(scalar: Scalar): Json {
    const { value } = scalar
    if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value
    if (typeof value !== 'number')
      return this.#refuse('unsupported value: expected a string, number, boolean or null', 'put the value in quotes')
    if (scalar.source !== undefined && isStringKey(this.#path)) return scalar.source
    const complaint = numberComplaint(value, scalar.source ?? '')
    if (complaint === undefined) return value
    const { text, lossy } = complaint
    const hint = `put the value in quotes to store it exactly as written${lossy ? '' : ', or write the number in its shortest form'}`
    const spot = { path: [...this.#path], on: 'value' } as const
    this.#findings[lossy ? 'error' : 'warning'](spot, { code: 'hub-number', text, hint })
    return lossy ? 0 : value
  }

  #refuse(text: string, hint?: string): null {
    this.#isRefused = true
    this.#findings.error({ path: [...this.#path], on: 'value' }, { code: 'hub-yaml', text, hint })
    return null
  }
}

const NO_BREAK_SPACE: Complaint = {
  code: 'hub-yaml',
  text: 'found a no-break space, which YAML does not treat as whitespace',
  hint: 'replace it with a regular space',
}
const NO_COLON: Complaint = {
  code: 'hub-yaml',
  text: 'missing colon after this key',
  hint: 'inside { }, put quotes around any value that contains a comma',
}
const BAD_KEY: Complaint = { code: 'hub-yaml', text: 'invalid key', hint: 'use a plain name as the key' }
/** The error for `{env:NAME}`, which YAML parses as a single key with no value. */
const MISSING_SPACE: Complaint = {
  code: 'hub-yaml',
  text: 'missing space after the colon, so YAML reads the key and value as one key',
  hint: 'write { env: NAME }, not { env:NAME }',
}

interface NumberComplaint {
  readonly text: string
  /** True if parsing lost part of the written number. */
  readonly lossy: boolean
}

function numberComplaint(value: number, source: string): NumberComplaint | undefined {
  if (!Number.isFinite(value)) return { text: 'infinity and NaN cannot be stored', lossy: true }
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
    return { text: 'this number has too many digits to be stored exactly', lossy: true }
  }
  if (String(value) === source) return undefined
  // YAML reads `007`, `1.10` and `0x1F` as numbers, but the author may have meant strings.
  return { text: 'this value is parsed as a number and would not be stored exactly as written', lossy: false }
}
