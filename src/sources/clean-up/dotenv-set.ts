/**
 * Sets one variable in a `.env` file. Preserves `export`, whitespace, the trailing comment and all other lines. Also
 * preserves the quote style, if that style can represent the new value. Pure.
 *
 * Invariant: the result is parsed again and must contain the new value, with all other variables unchanged.
 */
import { parseDotenv, statementsOf } from '../../hub/index.ts'

/**
 * Returns the content of a `.env` file with `name` set to `value`. A missing variable is appended. Returns undefined if
 * no quoting style can represent the value exactly.
 */
export function setVariable(text: string, name: string, value: string): string | undefined {
  const { head, old, tail } = cut(text, name)
  const others = (one: string): string =>
    JSON.stringify(statementsOf(one).flatMap((found) => (found.name === name ? [] : one.slice(found.start, found.end))))
  return spellings(value, old.charAt(0))
    .map((written) => head + written + tail)
    .find(
      (one) => parseDotenv(one, new Map()).values.get(name)?.value.reveal() === value && others(one) === others(text),
    )
}

function cut(text: string, name: string): { head: string; old: string; tail: string } {
  const statements = statementsOf(text)
  const last = statements.findLast((one) => one.name === name)
  if (last?.isSet !== true) {
    const newline = /\r\n|[\r\n]/.exec(text)?.[0] ?? '\n'
    const gap = text === '' || /[\r\n]$/.test(text) ? '' : newline
    return {
      head: `${text}${gap}${statements.at(-1)?.isExported === true ? 'export ' : ''}${name}=`,
      old: '',
      tail: newline,
    }
  }
  const [head, rest] = [text.slice(0, last.valueStart), text.slice(last.valueStart)]
  // Keep the space before a comment: `KEY= # comment` becomes `KEY=value # comment`.
  if (rest.startsWith('#') && !head.endsWith('='))
    return { head: head.trimEnd(), old: '', tail: text.slice(head.trimEnd().length) }
  return { head, old: text.slice(last.valueStart, last.valueEnd), tail: text.slice(last.valueEnd) }
}

/**
 * Returns the possible ways to quote `value` in a `.env` file, best first. Single quotes come first if the value
 * contains `$`, because Compose and shells would otherwise expand it.
 */
function spellings(value: string, quote: string): string[] {
  const single = `'${value.replaceAll(/'|\\(?=[\\']|$)/g, '\\$&')}'`
  const double = `"${value.replaceAll(/[\\"]/g, '\\$&').replaceAll('\n', '\\n').replaceAll('\r', '\\r')}"`
  if (/[$`]/.test(value)) return [single, double]
  if (quote === '"' || /['\r\n]/.test(value)) return [double, single]
  return quote !== "'" && /^[\w@%+=:,./-]*$/.test(value) ? [value] : [single, double]
}
