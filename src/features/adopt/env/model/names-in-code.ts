/** Decides whether code may read an environment variable. Pure. */
import { readingCode } from '../../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../../sources/dags/index.ts'

const STRINGS = /"""[^]*?"""|'''[^]*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g
/** Code in which an identifier can name a variable. */
const READS_BY_IDENTIFIER = /\bBaseSettings\b|\b(?:globals|locals|vars)\(\)|\b(?:dir|getattr)\(|\bEnum\b|\bdict\(\w+=/

/** In Python, only a string names a variable: `TOKEN = Variable.get("token")` does not read TOKEN. */
export function namesInCode(code: readonly CodeFile[]): (name: string) => boolean {
  const texts = readingCode(code).flatMap(({ path, text }) => {
    if (!path.endsWith('.py')) return text
    if (/\bBaseSettings\b/.test(text)) return [text, text.toUpperCase()]
    if (READS_BY_IDENTIFIER.test(text) && /\benviron\b|\bgetenv\b/.test(text)) return text
    // The fields of an f-string are Python again, but `${NAME}` is for a shell.
    return (text.match(STRINGS) ?? []).map((one) => one.replaceAll(/(?<![${])\{\w+\}/g, ''))
  })
  const words = new Set(texts.flatMap((text) => text.match(/\w+/g) ?? []))
  return (name) => words.has(name)
}
