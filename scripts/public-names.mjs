/** Lists the names that users' programs can depend on, one to a line, as `test/released` stores them. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { API } from 'typescript/sync'
import { root } from './setup.mjs'

export const RELEASED = join(root, 'test/released')

/** Maps each released commit to the names that it added. */
export function releasedNames() {
  const linesOf = (file) => readFileSync(join(RELEASED, file), 'utf8').match(/[^\r\n]+/g) ?? []
  const files = readdirSync(RELEASED).filter((file) => file.endsWith('.txt'))
  return Object.fromEntries(files.map((file) => [file.replace('.txt', ''), linesOf(file)]))
}

/** Returns the commands, flags and exports of the built package in `folder`. */
export async function publicNames(folder) {
  const load = (file) => import(pathToFileURL(join(folder, file)).href)
  const { buildProgram } = await load('dist/cli/program.js')
  const names = commandNames(await buildProgram([], process, () => undefined), 'plenum')
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  for (const [path, target] of Object.entries(exports)) {
    const entry = `import plenum${path.slice(1)}`
    names.push(entry)
    if (target.types === undefined) continue
    const values = await load(target.default)
    const types = declaredExports(join(folder, target.types)).filter((name) => !(name in values))
    const own = [...Object.entries(values).flatMap(withMembers), ...types.map((name) => `type ${name}`)]
    names.push(...own.map((name) => `${entry} ${name}`))
  }
  return [...new Set(names)].sort((a, b) => (a < b ? -1 : 1))
}

/** The global flags are listed only once, because they work on every command. */
function commandNames(command, words, globals) {
  const flags = command.options.flatMap(spellingsOf).filter((flag) => !globals?.includes(flag))
  const choices = command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices)
  const below = command.commands.flatMap((child) =>
    [child.name(), ...child.aliases()].flatMap((name) => commandNames(child, `${words} ${name}`, globals ?? flags)),
  )
  return [words, ...[...flags, ...choices].map((word) => `${words} ${word}`), ...below]
}

function spellingsOf({ short, long, required, optional, argChoices = [] }) {
  const values = required || optional ? ['VALUE', ...argChoices] : []
  return [short, long]
    .filter(Boolean)
    .flatMap((flag) => [...(required ? [] : [flag]), ...values.map((value) => `${flag} ${value}`)])
}

function withMembers([name, value]) {
  if (typeof value !== 'function') return name
  const members = (holder, separator) =>
    Object.getOwnPropertyNames(holder ?? {})
      .filter((key) => !['constructor', 'prototype', 'length', 'name'].includes(key))
      .map((key) => `${name}${separator}${key}`)
  return [name, ...members(value, '.'), ...members(value.prototype, '#')]
}

function declaredExports(file) {
  const api = new API()
  try {
    const { program, checker } = api.createSnapshot({ openFiles: [file] }).getDefaultProjectForFile(file)
    return checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file))).map(({ name }) => name)
  } finally {
    api.close()
  }
}
