/**
 * Reads shell commands in scripts, Makefiles, CI jobs and compose files. Recognizes commands that configure Airflow,
 * write to Vault or create a Kubernetes Secret. Commands are never run, and variables are not expanded.
 */
import { posix } from 'node:path'
import { isSecretName } from '../../../../airflow/detect/index.ts'
import type { FilePosition } from '../../../../base/findings/index.ts'
import type { FileFacts, RowCommand } from '../facts.ts'
import { loginOf } from '../values.ts'
import { isSnowflakePassword } from './snowflake-logins.ts'
import { holderOf, readChartValue, readLiteral } from './keys.ts'
import { treesOf } from './tree.ts'

const WORD = /(?:\$\{\{[^{}]*\}\}|[^\s"'\\;|&]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+|[;|&]/g
/** Longer commands are truncated. Hand-written commands are shorter than this limit. */
const MAX_LENGTH = 10_000

export function unquoted(word: string): string {
  return word.replaceAll(
    /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)/g,
    (_, single?: string, double?: string, escaped?: string) =>
      single ?? double?.replaceAll(/\\(["\\$])/g, '$1') ?? escaped ?? '',
  )
}

export function readCommands(file: string, text: string, into: FileFacts): void {
  const lines = text.split('\n')
  for (let index = 0; index < lines.length; index += 1) {
    const at = { file, line: index + 1, column: 1 }
    let command = lines[index] ?? ''
    if (/^\s*(?:#|@?echo [^;&|]*$)/.test(command)) continue
    // A command continues on the next line in three cases: after a backslash, inside quoted JSON, or if the next line
    // starts with an option. The last case occurs in folded YAML.
    while (
      command.length < MAX_LENGTH &&
      index + 1 < lines.length &&
      (/\\$|[= ]'\{[^']*$/.test(command) || /^\s+--\w/.test(lines[index + 1] ?? ''))
    ) {
      index += 1
      command = `${command.replace(/\\$/, '')} ${lines[index]}`
    }
    readCommand(command, at, into)
  }
}

export function readCommand(whole: string, at: FilePosition, into: FileFacts): void {
  const command = whole.slice(0, MAX_LENGTH)
  const after = (start: RegExp): string[][] =>
    [...command.matchAll(new RegExp(start, 'g'))].map((found) =>
      argumentsOf(command.slice(found.index + found[0].length)),
    )
  if (/\b(?:pip3?|uv|poetry) +(?:install|add)\b/.test(command)) into.packages.push({ text: command, at })
  if (/\b(?:vault|bao)["', ]+server\b.*[ "']--?dev\b/.test(command)) into.devServers.push(at)
  const assignments = after(/^\s*(?=\w+=)|\bexport +| -e +| --env[ =]/).flatMap((words) => {
    const end = words.findIndex((word) => !/^\w+=/.test(word))
    return end === -1 ? words : words.slice(0, end)
  })
  for (const word of assignments.filter((one) => /^(?:AIRFLOW|VAULT)_\w+=/.test(one))) {
    const [name = ''] = word.split('=', 1)
    into.settings.push({ name, value: word.slice(name.length + 1), at, source: 'script' })
  }
  for (const words of after(/\bairflow +connections +add /)) {
    const { options } = splitArguments(words)
    const id = firstArgument(words) ?? 'a connection'
    const text =
      options.get('conn-password') ?? loginOf(options.get('conn-uri') ?? options.get('conn-json') ?? '').password
    into.passwords.push({ id, text, at })
    if (isId(id))
      into.definitions.push({
        kind: 'connection',
        id,
        store: 'database',
        at,
        isSnowflakePassword: isSnowflakePassword(Object.fromEntries(options)),
      })
  }
  for (const words of after(/\bairflow +variables +set /)) {
    const [id = '', text = ''] = splitArguments(words).plain
    if (isSecretName(id)) into.passwords.push({ id, text, at })
    if (isId(id)) into.definitions.push({ kind: 'variable', id, store: 'database', at })
  }
  into.rowCommands.push(...rowCommandsIn(command, at))
  for (const [kind, ...words] of after(/\bcreate +(?=secret +generic |configmap |cm )/)) {
    const holder = kind === 'secret' ? holderOf('Secret', words[1] ?? '') : holderOf('ConfigMap', words[0] ?? '')
    for (const literal of valuesOf(words, /^--from-literal(?:=|$)/)) readLiteral(literal, at, holder, into)
  }
  for (const words of after(/\bhelm3? /))
    for (const pair of valuesOf(words, /^--set(?:-string|-literal)?(?:=|$)/).flatMap((one) =>
      one.split(/,(?=[\w.[\]-]+=)/),
    )) {
      const [, path, value = ''] = /^([\w.[\]-]+)=(.*)/.exec(pair) ?? []
      if (path !== undefined) readChartValue(path, value, at, into)
    }
  for (const words of after(/\b(?:vault|bao) +kv +put /)) {
    const {
      options,
      plain: [path = '', ...pairs],
    } = splitArguments(words)
    const fields = pairs.flatMap((pair) => /^([\w.-]+)=/.exec(pair)?.[1] ?? [])
    const mount = options.get('mount')
    into.vaultSecrets.push({
      path: (mount === undefined ? path : `${mount}/${path}`).split('/').filter(Boolean).join('/'),
      fields: fields.length === 0 ? undefined : fields,
      at,
    })
  }
}

/** A word after the options may be part of an unquoted password, so it counts only if it is the only one. */
function firstArgument(words: readonly string[]): string | undefined {
  const { plain } = splitArguments(words)
  return plain.length === 1 || plain[0] === words[0] ? plain[0] : undefined
}

/** The official image's entry point and wrappers such as `airflow.sh` take the subcommand without `airflow`. */
const WRITES_ROWS =
  /(?:airflow|\bastro\b|\b(?:command|args):|^\s*\[)[^;&|]*?\b(connection|variable)s +(add|set|import)(?= )/g

function rowCommandsIn(command: string, at: FilePosition): RowCommand[] {
  if (!/(?:connection|variable)s/.test(command)) return []
  // A list of arguments, in JSON or YAML.
  const line = command.replaceAll(/["']?, +["']?|["'],["']/g, ' ')
  return [...line.matchAll(WRITES_ROWS)].map(({ 0: start, 1: noun, 2: verb, index }) => {
    const kind = noun === 'connection' ? noun : 'variable'
    const words = argumentsOf(line.slice(index + start.length).replace(/["']?\]\s*$/, ''))
    if (verb === 'import') return { kind, id: '*', imports: words.find((one) => /\.\w+$/.test(one)), at }
    const id = (kind === 'connection' ? firstArgument(words) : splitArguments(words).plain[0]) ?? ''
    return { kind, id: isId(id) ? id : '*', at }
  })
}

/** Lists the IDs in each of the project's files that has the name of the imported one. */
export function withImportedIds(
  command: RowCommand,
  paths: readonly string[],
  read: (path: string) => string | undefined,
): RowCommand[] {
  const name = posix.basename(command.imports ?? '')
  const files = /\.(?:json|ya?ml)$/.test(name) ? paths.filter((path) => posix.basename(path) === name) : []
  const trees = files.flatMap((path) => treesOf(path, read(path) ?? '', []))
  if (trees.length === 0) return [command]
  return trees.flatMap(({ entries, at }) => entries.map(([id]) => ({ ...command, id, imports: at.file })))
}

const isId = (word: string): boolean => /^[\w./-]+$/.test(word)

/** Returns all the values of a repeatable option. */
function valuesOf(words: readonly string[], option: RegExp): string[] {
  return words.flatMap((word, index) => (option.test(word) ? word.replace(option, '') || (words[index + 1] ?? '') : []))
}

function argumentsOf(text: string): string[] {
  const words = text.match(WORD) ?? []
  const end = words.findIndex((word) => /^[;|&#]/.test(word))
  return words.slice(0, end === -1 ? undefined : end).map(unquoted)
}

function splitArguments(words: readonly string[]): { options: Map<string, string>; plain: string[] } {
  const options = new Map<string, string>()
  const plain: string[] = []
  const rest = [...words]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, name, value] = /^--?(\w[\w-]*)(?:=(.*))?$/.exec(word) ?? []
    if (name === undefined) plain.push(word)
    else if (!/^(?:j|json|v|verbose|tls-skip-verify)$/.test(name)) options.set(name, value ?? rest.shift() ?? '')
  }
  return { options, plain }
}
