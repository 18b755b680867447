/**
 * Finds hard-coded secrets with well-known names such as `password`, in DAG code and in the YAML files next to that
 * code.
 */
import type { FilePosition } from '../../../../base/findings/index.ts'
import type { FileFacts } from '../facts.ts'
import { type Tree, treesOf } from './tree.ts'

const NAME = /(?:^|[_-])(?:password|passwd|secret_key|secret_access_key|client_secret|api_key|access_token)$/i
const MENTION = /passw|secret|api_key|access_token/i
/**
 * Matches values that are not secrets: prose, format strings, and names of secrets such as `DB_PASSWORD`, `dbPassword`
 * or `prod/db-login`.
 */
const NOT_A_SECRET =
  /\s|\{.*\}|%s|^[A-Z][A-Z\d]*(?:_[A-Z\d]+)+$|^[A-Za-z]+\d?(?:[-_./]+[A-Za-z]+\d?)+$|^[a-z]+(?:[A-Z][a-z]+)+$|^.{0,3}$/

/**
 * Matches a string literal assigned to a name or key. Also consumes comments and other strings, so that nothing inside
 * them is matched.
 */
const PYTHON = new RegExp(
  [
    `#.*|"""[^]*?"""|'''[^]*?'''`,
    String.raw`(?:["'](?<key>[\w-]+)["'] *(?::|\] *=)|\b(?<name>\w+) *=) *(?<quote>["'])(?<value>(?:(?!\k<quote>).)+)\k<quote>(?=[ \t\r]*(?:[,)}#]|$))`,
    String.raw`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`,
  ].join('|'),
  'gm',
)

/**
 * Adds hard-coded secrets to `into.passwords`, skipping those already found. `code` lists the DAG files and the files
 * that they import.
 */
export function readDagLiterals(
  code: readonly string[],
  paths: readonly string[],
  read: (path: string) => string | undefined,
  into: FileFacts,
): void {
  const known = new Set(into.passwords.map(({ at, text }) => `${at.file} ${text}`))
  const add = (id: string, text: string, at: FilePosition): void => {
    if (!NOT_A_SECRET.test(text) && !known.has(`${at.file} ${text}`))
      into.passwords.push({ id, text, at, belongsIn: 'code' })
  }
  for (const file of code.filter((path) => path.endsWith('.py'))) {
    const text = read(file) ?? ''
    if (!MENTION.test(text)) continue
    for (const { groups: { key, name = key ?? '', value = '' } = {}, index } of text.matchAll(PYTHON))
      if (NAME.test(name)) add(name, value, { file, line: text.slice(0, index).split('\n').length, column: 1 })
  }
  const walk = (tree: Tree): void => {
    for (const [key, child] of tree.entries) {
      if (NAME.test(key)) add(key, child.text, child.at)
      walk(child)
    }
    if (tree.kind === 'list') for (const item of tree.items) walk(item)
  }
  for (const file of paths.filter((path) => /(?:^|\/)dags\/.*\.ya?ml$/.test(path))) {
    const text = read(file) ?? ''
    // These YAML files may be templates, so parse errors are not reported.
    if (MENTION.test(text)) for (const tree of treesOf(file, text, [])) walk(tree)
  }
}
