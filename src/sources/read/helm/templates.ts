/**
 * Parses the YAML that is embedded in the strings `extraEnv`, `extraEnvFrom`, `data` and `stringData`. The chart
 * renders these strings with `tpl`, but Plenum never renders templates. A scalar that contains a template is returned
 * as written, and is later rejected by `container-variables.ts`.
 *
 * Invariant: a string is skipped entirely if templates such as `{{ if }}` or `{{ range }}` can add or remove its lines.
 */
import type { Finding } from '../found.ts'
import type { YamlItem, YamlNode, YamlScalar } from '../located-tree.ts'
import { readLocatedYaml } from '../located-yaml.ts'
import { type LocatedNode } from './merge.ts'
import { formatYamlLocation } from '../yaml-file.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export function containsTemplate(text: string): boolean {
  return text.includes('{{')
}

export function templateFinding(where: string, id: string | undefined, text: string): Finding {
  return {
    severity: 'error',
    code: 'import-helm-template',
    where,
    id,
    text,
    hint: `Plenum does not render templates; import the rendered chart with \`helm template … | ${commandLine('import helm -')}\``,
  }
}

/**
 * Parses the YAML embedded in a string. Returns undefined if it is empty or cannot be parsed. `isExecuted` says whether
 * the chart renders templates in the string.
 */
export function readNested(
  scalar: YamlScalar,
  placed: LocatedNode,
  findings: Finding[],
  isExecuted: boolean = true,
): YamlNode | undefined {
  const { text } = scalar
  const masked = isExecuted ? maskTemplates(text) : { text, templates: [], alone: [] }
  const where = formatYamlLocation(placed)
  if (masked === undefined) {
    const message = 'skipped this block, because its Helm templates can add or remove lines'
    findings.push(templateFinding(where, undefined, message))
    return undefined
  }
  const firstLine = firstLineOf(text, placed)
  const inner: Finding[] = []
  const documents = readLocatedYaml({ shown: '', text: masked.text, findings: inner })
  if (documents.length === 0 && inner.length > 0 && masked.templates.length > 0) {
    const message = 'this block is skipped, because it is not valid YAML until its templates are rendered'
    findings.push(templateFinding(where, undefined, message))
    return undefined
  }
  for (const line of masked.alone) {
    const message = 'skipped this line, because it contains only a Helm template'
    findings.push(templateFinding(lineAt(placed, firstLine, line), undefined, message))
  }
  for (const finding of inner) {
    const line = Number(/^:(\d+):/.exec(finding.where)?.[1] ?? 1)
    findings.push({ ...finding, where: lineAt(placed, firstLine, line) })
  }
  const [node] = documents
  return node === undefined ? undefined : restoreTree(node, placed, firstLine, masked.templates)
}

interface Masked {
  readonly text: string
  readonly templates: readonly string[]
  /** The 1-based numbers of the lines that contain only a template. */
  readonly alone: readonly number[]
}

const CONTROL = /^\s*\{\{-?\s*(?:if|else|range|with|define|block|end|break|continue)\b/
const COMMENT = /^\s*\{\{-?\s*\/\*/
const OPEN = '\uE000'
const CLOSE = '\uE001'

/**
 * Replaces each template with a placeholder, so that the text can be parsed as YAML. Returns undefined if that is not
 * possible.
 */
function maskTemplates(text: string): Masked | undefined {
  if (!containsTemplate(text)) return { text, templates: [], alone: [] }
  const templates: string[] = []
  const alone: number[] = []
  const lines: string[] = []
  for (const [index, line] of text.split('\n').entries()) {
    const [bare, masked] = maskLine(line, templates)
    if (containsTemplate(bare)) return undefined
    const isAlone = bare.trim() === '' && bare !== line
    if (isAlone && CONTROL.test(line)) return undefined
    if (isAlone && !COMMENT.test(line)) alone.push(index + 1)
    // If a line contains only a template, put `#` in front to make it a YAML comment. A line inside a multiline string
    // stays part of that string, because `#` does not start a comment there.
    lines.push(isAlone ? masked.replace(OPEN, `#${OPEN}`) : masked)
  }
  return { text: lines.join('\n'), templates, alone }
}

/** Returns two versions of the line: one with the templates removed, and one with a placeholder for each template. */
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
 * Returns the file line on which a string of embedded YAML starts. Returns 0 if lines in the string cannot be mapped to
 * lines in the file. In that case, problems are reported at the YAML key that holds the string.
 */
function firstLineOf(text: string, { span }: LocatedNode): number {
  let end = text.length
  while (text.charAt(end - 1) === '\n') end -= 1
  const lines = text.slice(0, end).split('\n').length
  return span.lastLine - span.line >= lines ? span.line + 1 : 0
}

function lineAt(placed: LocatedNode, firstLine: number, line: number): string {
  return firstLine === 0 ? formatYamlLocation(placed) : `${placed.file.shown}:${firstLine + line - 1}:1`
}

/**
 * Copies the tree of embedded YAML, replacing the placeholders with the original Helm templates. Line numbers are
 * converted from lines of the string to lines of the file.
 */
function restoreTree(node: YamlNode, placed: LocatedNode, firstLine: number, templates: readonly string[]): YamlNode {
  const item = ({ node: inner, span }: YamlItem): YamlItem => ({
    node: restoreTree(inner, placed, firstLine, templates),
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
