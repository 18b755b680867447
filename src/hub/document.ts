/**
 * Parses YAML text into plain JSON data, and knows the position of everything in it.
 *
 * Invariant: the result is JSON (no dates, no infinities, no numbers that lost digits, no aliases, all keys are texts),
 * or there is an error at the position that is not. Messages of the YAML library are not passed on: they may quote the
 * file.
 *
 * The format is YAML 1.2 core. Anchors and aliases work; merge keys (`<<`) do not.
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
import { DEEPEST, noBreakSpace } from '../base/text/index.ts'
import type { Override, Position } from './hub.ts'
import { type Complaint, type DocPath, Findings, type Spot } from './messages.ts'
import { hasAnchor, keyText, NodeIndex } from './node-index.ts'
import { describeSyntaxError } from './syntax-errors.ts'
import { isTextPlace } from './text-places.ts'

export interface HubDocument {
  /** Undefined when the text is not YAML, or has something that JSON has not. */
  readonly plain: Json | undefined
  /** The errors and warnings about the file. Later checks add theirs. */
  readonly findings: Findings
  /** The position of the key or value, or of the nearest thing around it. */
  locate(spot: Spot): Position
  /** Whether the file has a value at this path, even if it is of the wrong type. */
  has(path: DocPath): boolean
  /** The projects that have a file of their own, with its absolute path. */
  readonly projectFiles: ReadonlyMap<string, string>
  /** The projects whose files were left out. Undefined when all were read. */
  readonly unread?: ReadonlySet<string> | undefined
  /** As in `Hub`. */
  readonly leftOut?: ReadonlySet<string>
  /** The hub's own `env_files`, where those of an environment may have replaced them in `plain`. */
  readonly hubEnvFiles?: readonly string[]
  /** The override that was laid over the entry at this path. */
  readonly overrideAt?: (path: DocPath) => Override | undefined
}

const NO_FILES: ReadonlyMap<string, string> = new Map()

/** Far beyond any hub; keeps aliases from multiplying into gigabytes. */
const MAX_NODES = 1_000_000

/** A text as the YAML library has parsed it. Several readers share it, so none may change it. */
export interface ParsedText {
  readonly text: string
  readonly document: Document.Parsed
  readonly lines: LineCounter
}

/** Parses a text. This is the slow part of reading, so a text that is read twice is parsed once. */
export function parseText(text: string): ParsedText {
  const lines = new LineCounter()
  // Duplicate keys are found in `#map`: the library would compare each key with all others of its mapping.
  const document = parseDocument(text, { lineCounter: lines, uniqueKeys: false, prettyErrors: false })
  return { text, document, lines }
}

/** `above` is the path in plenum.yaml that the text stands for: that of a project, for the project's own file. */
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
  // After a value, the parser takes a line that begins with a tab for more of that value, and blames the line above.
  const tab = broken.some(({ code }) => code === 'MULTILINE_IMPLICIT_KEY') ? text.search(/^\t+[^\s#]/m) : -1
  if (odd !== undefined) findings.errorAt(positionOf(odd), [], NO_BREAK_SPACE)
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

  /** Whether something in the file has no counterpart in JSON, so that it is missing in the data. */
  get isRefused(): boolean {
    return this.#isRefused
  }

  read(node: Node | null | undefined): Json {
    if (node === null || node === undefined || this.#nodes > MAX_NODES) return null
    const target = this.#index.meet(node)
    if (target === undefined) return this.#refuse('this alias has no anchor above it')
    if (this.#open.has(target)) return this.#refuse('this alias is inside the value that it refers to')
    if (this.#path.length > DEEPEST) return this.#refuse(`this is nested deeper than ${DEEPEST} levels`)
    const before = this.#nodes
    const known = this.#done.get(target)
    this.#nodes += known === undefined ? 1 : known.nodes
    if (this.#nodes > MAX_NODES) return this.#refuse('aliases make this file too large')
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
      this.#index.meet(key)
      const name = keyText(key)
      if (name === undefined || name === '__proto__') {
        this.#isRefused = true
        this.#findings.errorAt(this.#start(key), [...this.#path], BAD_KEY)
      } else if (value === null) {
        // The message does not name the key, which is mostly the rest of a value with a comma in it.
        const isGlued = isScalar(key) && key.type === 'PLAIN' && name.includes(':')
        this.#findings.errorAt(this.#start(key), [...this.#path], isGlued ? NO_BLANK : NO_COLON)
      } else if (slots.get(name)?.key === key) {
        plain[name] = this.#below(name, value)
      } else {
        const { line } = this.#start(slots.get(name)?.key)
        const text = `this key is written twice in its mapping; the first is in line ${line}`
        const complaint = { code: 'hub-duplicate-key', text, hint: 'remove one of the two' } as const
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
      return this.#refuse('this is no text, number, true, false or null', 'put it in quotes')
    if (scalar.source !== undefined && isTextPlace(this.#path)) return scalar.source
    const complaint = numberComplaint(value, scalar.source ?? '')
    if (complaint === undefined) return value
    const { text, lossy } = complaint
    const hint = 'put it in quotes to keep it as it is written'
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
  text: 'this is a no-break space, which YAML reads as a letter',
  hint: 'write a normal space instead',
}
const NO_COLON: Complaint = {
  code: 'hub-yaml',
  text: 'no colon follows this key',
  hint: 'inside of { } a text with a comma in it needs quotes',
}
const BAD_KEY: Complaint = { code: 'hub-yaml', text: 'this cannot be a key', hint: 'write a plain name' }
/** `{env:NAME}` is one key to YAML, and has no value. */
const NO_BLANK: Complaint = {
  code: 'hub-yaml',
  text: 'a space is missing after the colon, so all of this is read as a key',
  hint: 'write { env: NAME }, not { env:NAME }',
}

interface NumberComplaint {
  readonly text: string
  /** Whether reading has lost what was written. */
  readonly lossy: boolean
}

function numberComplaint(value: number, source: string): NumberComplaint | undefined {
  if (!Number.isFinite(value)) return { text: 'infinity and "not a number" cannot be stored', lossy: true }
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
    return { text: 'this number has more digits than can be kept', lossy: true }
  }
  if (String(value) === source) return undefined
  // `007`, `1.10`, `0x1F`: YAML reads a number, and what was meant may be a text.
  return { text: 'this is read as a number and not stored the way it is written', lossy: false }
}
