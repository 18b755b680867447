/**
 * Parses YAML that is inside a text of the values, where the chart executes templates (`tpl`): `extraEnv`,
 * `extraEnvFrom`, `data` and `stringData`. Here no template is executed. A scalar keeps its template as it is written,
 * and `container-variables.ts` refuses it.
 *
 * Invariant: if templates decide which lines the text has, nothing of it is read.
 */
import type { Finding } from '../found.ts'
import type { YamlItem, YamlNode, YamlScalar } from '../located-tree.ts'
import { readLocatedYaml } from '../located-yaml.ts'
import { type Placed } from './merge.ts'
import { placedAt } from '../yaml-file.ts'

export function holdsTemplate(text: string): boolean {
  return text.includes('{{')
}

export function templateFinding(where: string, id: string | undefined, text: string): Finding {
  return {
    severity: 'error',
    code: 'import-helm-template',
    where,
    id,
    text,
    hint: 'templates are not executed: `helm template … | plenum import helm -` imports the result',
  }
}

/** Undefined where it cannot be read, or is empty. Templates matter only if `isExecuted`. */
export function readNested(
  scalar: YamlScalar,
  placed: Placed,
  findings: Finding[],
  isExecuted: boolean = true,
): YamlNode | undefined {
  const { text } = scalar
  const masked = isExecuted ? maskTemplates(text) : { text, templates: [], alone: [] }
  const where = placedAt(placed)
  if (masked === undefined) {
    const said = 'templates decide which lines this text has; nothing of it is read'
    findings.push(templateFinding(where, undefined, said))
    return undefined
  }
  const firstLine = firstLineOf(text, placed)
  const inner: Finding[] = []
  const documents = readLocatedYaml({ shown: '', text: masked.text, findings: inner })
  if (documents.length === 0 && inner.length > 0 && masked.templates.length > 0) {
    const said = 'this text is YAML only after its templates were executed; nothing of it is read'
    findings.push(templateFinding(where, undefined, said))
    return undefined
  }
  for (const line of masked.alone) {
    const said = 'this is a template on its own; what it inserts is not read'
    findings.push(templateFinding(lineAt(placed, firstLine, line), undefined, said))
  }
  for (const finding of inner) {
    const line = Number(/^:(\d+):/.exec(finding.where)?.[1] ?? 1)
    findings.push({ ...finding, where: lineAt(placed, firstLine, line) })
  }
  const [node] = documents
  return node === undefined ? undefined : replant(node, placed, firstLine, masked.templates)
}

interface Masked {
  readonly text: string
  readonly templates: readonly string[]
  /** Lines (from 1) that are a template and nothing else. */
  readonly alone: readonly number[]
}

const CONTROL = /^\s*\{\{-?\s*(?:if|else|range|with|define|block|end|break|continue)\b/
const COMMENT = /^\s*\{\{-?\s*\/\*/
const OPEN = '\uE000'
const CLOSE = '\uE001'

/** Replaces each template by a placeholder, so that the text is YAML. Undefined where that is not possible. */
function maskTemplates(text: string): Masked | undefined {
  if (!holdsTemplate(text)) return { text, templates: [], alone: [] }
  const templates: string[] = []
  const alone: number[] = []
  const lines: string[] = []
  for (const [index, line] of text.split('\n').entries()) {
    const [bare, masked] = maskLine(line, templates)
    if (holdsTemplate(bare)) return undefined
    const isAlone = bare.trim() === '' && bare !== line
    if (isAlone && CONTROL.test(line)) return undefined
    if (isAlone && !COMMENT.test(line)) alone.push(index + 1)
    // To YAML the line becomes a comment; within a text of several lines it stays a part of that text.
    lines.push(isAlone ? masked.replace(OPEN, `#${OPEN}`) : masked)
  }
  return { text: lines.join('\n'), templates, alone }
}

/** The line without its templates, and the line with a placeholder for each. */
function maskLine(line: string, templates: string[]): readonly [bare: string, masked: string] {
  let bare = ''
  let masked = ''
  let done = 0
  for (let start = line.indexOf('{{'); start !== -1; start = line.indexOf('{{', done)) {
    const end = line.indexOf('}}', start + 2)
    if (end === -1) break
    const before = line.slice(done, start)
    bare += before
    masked += `${before}${OPEN}${templates.length}${CLOSE}`
    templates.push(line.slice(start, end + 2))
    done = end + 2
  }
  const rest = line.slice(done)
  return [bare + rest, masked + rest]
}

function unmask(text: string, templates: readonly string[]): string {
  if (templates.length === 0) return text
  return text.replaceAll(/\uE000(\d+)\uE001/g, (mask, index: string) => templates[Number(index)] ?? mask)
}

/**
 * The line on which the text begins; 0 where it is not written line by line, so that all of it has the place of its
 * key.
 */
function firstLineOf(text: string, { span }: Placed): number {
  let end = text.length
  while (text.charAt(end - 1) === '\n') end -= 1
  const lines = text.slice(0, end).split('\n').length
  return span.lastLine - span.line >= lines ? span.line + 1 : 0
}

function lineAt(placed: Placed, firstLine: number, line: number): string {
  return firstLine === 0 ? placedAt(placed) : `${placed.file.shown}:${firstLine + line - 1}:1`
}

/** The tree with the lines of the file and the templates as they are written. */
function replant(node: YamlNode, placed: Placed, firstLine: number, templates: readonly string[]): YamlNode {
  const item = ({ node: inner, span }: YamlItem): YamlItem => ({
    node: replant(inner, placed, firstLine, templates),
    span:
      firstLine === 0
        ? placed.span
        : { line: firstLine + span.line - 1, column: 1, lastLine: firstLine + span.lastLine - 1 },
  })
  switch (node.kind) {
    case 'scalar':
      return { ...node, text: unmask(node.text, templates) }
    case 'list':
      return { ...node, items: node.items.map(item) }
    case 'map':
      return { ...node, entries: new Map([...node.entries].map(([key, one]) => [unmask(key, templates), item(one)])) }
  }
}
