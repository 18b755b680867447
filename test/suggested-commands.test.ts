/** A command that is typed into a message lacks `-e` and `--hub`, so a user would run it against another Vault. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseAst } from 'rolldown/parseAst'
import { expect, it } from 'vitest'

const src = join(import.meta.dirname, '../src')

/** A command in backticks, except those that need no environment or take it as an argument. */
const TYPED =
  /`(?:[^`|\n]+ \| )?plenum (?!server|(?:monitor|credentials) join|doctor|promote|compare|completion|help)[a-z$](?![^`]*--help)/

/** Help, the server and the texts of generated files know no selected environment. */
const EXEMPT =
  /^cli\/|^server\/|\/cli\/(?:spec|options)\.ts$|\.(?:test|helper|case)\.ts$|\/(?:wait-program|team-policy|terraform|init\/template|model\/vault-service|command-line)\.ts$/
const DOCUMENTATION = new Set(['happened', 'fix', 'description', 'help', 'summary'])

function typedIn(node, isInFunction = false, key = ''): string[] {
  if (node === null || typeof node !== 'object') return []
  const text =
    node.type === 'TemplateLiteral'
      ? node.quasis.map(({ value }) => value.cooked).join('$')
      : node.type === 'Literal' && node.value
  const isComment = /^\$?# /.test(text)
  const isDocumentation = !isInFunction && DOCUMENTATION.has(key)
  const own = typeof text === 'string' && TYPED.test(text) && !isComment && !isDocumentation ? [text] : []
  const inner = [isInFunction || /Function/.test(node.type), node.type === 'Property' ? node.key.name : key]
  return [...own, ...Object.values(node).flatMap((child) => typedIn(child, ...inner))]
}

const commandsIn = (code) => typedIn(parseAst(code, { lang: 'ts' }))

it('every suggested command comes from base/findings/command-line.ts', () => {
  const typed = globSync('**/*.ts', { cwd: src })
    .filter((file) => !EXEMPT.test(file))
    .flatMap((file) => {
      const code = readFileSync(join(src, file), 'utf8')
      return code.includes('plenum ') ? commandsIn(code).map((text) => `${file}: ${text}`) : []
    })
  expect(typed).toEqual([])
}, 60_000)

it.each([
  ["const hint = 'run `plenum apply`'", 1],
  ['const hint = (id) => `run \\`echo x | plenum set ${id}\\``', 1],
  ["const hint = () => `run ${plenum('apply')} or \\`plenum doctor\\``", 0],
])('finds the typed commands in %s', (code, count) => {
  expect(commandsIn(code)).toHaveLength(count)
})
