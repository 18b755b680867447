/**
 * Removes environment variables from chart values, together with the `extraSecrets` and `extraConfigMaps` keys that
 * supply their values. Pure.
 *
 * Invariants: a variable is removed from all of its locations or from none. A key is kept while any file refers to it.
 * An emptied list becomes `[]`, so that it still overrides the list in an earlier file. An emptied Secret stays
 * declared, so that `extraEnvFrom` can still find it.
 */
import { parseDocument, visit } from 'yaml'
import type { Part } from '../read/found.ts'
import { usesKey } from '../read/helm/key-users.ts'
import { blanked, splitDocuments } from '../read/helm/releases/inline-values.ts'
import { decodeText, type TextFile } from '../read/text-files.ts'
import { editCompose, lineCounter, type PlacedTarget } from './compose-edit.ts'
import { edited, type Kept, type Target, type TextRemovals } from './dotenv-edit.ts'
import type { TextEdit, TextMode } from './text-edit.ts'

export interface ValuesTarget extends Target {
  readonly file: string
  readonly parts: readonly Part[]
}

/**
 * Returns the edits for each file. `files` must include the files that define the variables to remove, and any other
 * files that may refer to the same Secret or ConfigMap keys.
 */
export function editValues(
  files: readonly TextFile[],
  targets: readonly ValuesTarget[],
  mode: TextMode,
): Map<TextFile, TextRemovals> {
  const own = files.filter(({ path }) => targets.some(({ parts }) => parts.some(({ file }) => file === path)))
  const kept = new Map<ValuesTarget, Kept>()
  for (;;) {
    const toRemove = targets.filter((target) => !kept.has(target))
    const results = new Map(own.map((file) => [file, editFile(file, toRemove, mode)]))
    const after = files.map((file) => {
      const edits = results.get(file)?.edits ?? []
      return { ...file, bytes: Buffer.from(edited(decodeText(file), edits)) }
    })
    for (const target of toRemove) {
      const text = obstacleOf(target, results, after)
      if (text !== undefined) kept.set(target, { name: target.name, text })
    }
    if (toRemove.some((target) => kept.has(target))) continue
    const keptIn = ({ path }: TextFile): Kept[] => [...kept].flatMap(([{ file }, one]) => (file === path ? one : []))
    return new Map([...results].map(([file, result]) => [file, { ...result, kept: keptIn(file) }]))
  }
}

function obstacleOf(
  { name, parts }: ValuesTarget,
  results: ReadonlyMap<TextFile, TextRemovals>,
  after: readonly TextFile[],
): string | undefined {
  const refused = [...results].flatMap(([{ path }, { kept }]) =>
    kept.filter((one) => parts.some((part) => part.file === path && part.name === one.name)),
  )
  if (refused[0] !== undefined) return refused[0].text
  const expanding = after.find(({ bytes }) => bytes.includes(`$(${name})`))
  if (expanding !== undefined) return `another variable in ${expanding.shown} refers to this variable with $(…)`
  for (const { holder, name: key } of parts) {
    const user = holder === undefined ? undefined : after.find((file) => usesKey(file, holder, key))
    if (user !== undefined)
      return `another setting in ${user.shown} needs the key ${key} of the Secret or ConfigMap ${holder}`
  }
  return undefined
}

function editFile(file: TextFile, toRemove: readonly ValuesTarget[], mode: TextMode): TextRemovals {
  const targets = toRemove.flatMap(({ parts, path }) =>
    parts.flatMap((part): PlacedTarget[] => (part.file === file.path ? [{ ...part, path }] : [])),
  )
  const { text, headers, inBlock } = unfolded(documentsWith(decodeText(file), targets), targets)
  const result = editCompose(text, targets, mode, !/\.json$/i.test(file.path))
  const lineOf = lineCounter(text)
  // Drop the edits that would write `{}` or `[]` into an emptied block string (`|`). Unlike a mapping or list, a string
  // can stay empty.
  const edits = result.edits.filter(({ start, end }) => start < end || !headers.has(lineOf(start)))
  const referenced = toRemove
    .filter(({ parts }) => parts.some(({ holder }) => holder === undefined))
    .flatMap(({ parts }) => parts.filter((part) => part.holder !== undefined && part.file === file.path))
  const isReferenced = ({ name, start }: TextEdit): boolean =>
    inBlock(start) && referenced.some((part) => part.name === name && part.line === lineOf(start))
  return { ...result, edits: edits.map((edit) => (isReferenced(edit) ? keepingKey(text, edit) : edit)) }
}

/**
 * Empties a key instead of deleting it. The chart's Secrets are hooks, which a rollback does not restore, and a pod of
 * the previous revision cannot start without the key.
 */
function keepingKey(text: string, edit: TextEdit): TextEdit {
  const start = text.lastIndexOf('\n', edit.start - 1) + 1
  const [, indent] = /^( *)["']?[\w.-]+["']? *:/.exec(text.slice(start, edit.end)) ?? []
  if (indent === undefined) return edit
  const line = `${indent}${edit.name}: '' ${edit.text || '# emptied, because pods of earlier revisions need the key'}`
  return { ...edit, start, text: line + (/\r?\n$/.exec(text.slice(start, edit.end))?.[0] ?? ''), plus: [line] }
}

/** Hides the YAML documents before and after those that have the targets. All offsets stay the same. */
function documentsWith(text: string, targets: readonly PlacedTarget[]): string {
  const lineOf = lineCounter(text)
  let [result, start] = ['', 0]
  for (const document of splitDocuments(text)) {
    const [first, last] = [lineOf(start), lineOf(start + document.length - 1)]
    if (targets.some(({ line }) => line >= first && line <= last))
      result += blanked(text.slice(result.length, start)) + document
    start += document.length
  }
  return result
}

/**
 * Helm values can embed YAML in a block string, as in `extraEnv: |`. If such a string contains a variable to remove,
 * this function turns the string into ordinary YAML.
 *
 * All offsets stay the same. The `|` becomes a space. A `{{ … }}` template on its own line becomes a comment, and any
 * other template is overwritten with `xxx…`. Returns the new text and the line number of each replaced `|`.
 */
function unfolded(
  text: string,
  targets: readonly PlacedTarget[],
): { text: string; headers: Set<number>; inBlock: (at: number) => boolean } {
  const lineOf = lineCounter(text)
  const headers = new Set<number>()
  const blocks: [from: number, to: number][] = []
  let result = text
  visit(parseDocument(text, { uniqueKeys: false, prettyErrors: false }), {
    Scalar(_, { type, range }) {
      const [from = 0, to = 0] = range ?? []
      const [first, last] = [lineOf(from), lineOf(to - 1)]
      if (type !== 'BLOCK_LITERAL' || !targets.some(({ line }) => line > first && line <= last)) return
      headers.add(first)
      blocks.push([from, to])
      const block = text
        .slice(from, to)
        .replace(/^\S+/, (header) => ' '.repeat(header.length))
        .replaceAll(/^([ \t]*)\{\{(.*\}\}[ \t]*)$/gm, (line, indent: string, rest: string) =>
          /\}\}[^{]*:/.test(rest) ? line : `${indent}# ${rest}`,
        )
        .replaceAll(/\{\{.*?\}\}/g, (template) => 'x'.repeat(template.length))
      result = result.slice(0, from) + block + result.slice(to)
    },
  })
  const inBlock = (at: number): boolean => blocks.some(([from, to]) => at > from && at < to)
  if (headers.size === 0) return { text, headers, inBlock }
  // Argo CD's `values: |` can contain an `extraEnv: |`.
  const inner = unfolded(result, targets)
  return { text: inner.text, headers: new Set([...headers, ...inner.headers]), inBlock }
}
