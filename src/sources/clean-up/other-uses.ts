/** Finds what still uses a variable of chart values or compose files, or the key of a Secret, without asking Vault. Pure. */
import type { CodeFile } from '../dags/index.ts'
import type { Part } from '../read/found.ts'
import { usesKey } from '../read/helm/key-users.ts'
import { decodeText, type TextFile } from '../read/text-files.ts'
import { withoutComments } from './reading-code.ts'

const NAME = String.raw`AIRFLOW_(?:CONN|VAR)_\w+`
const KEY = String.raw`(?:^|(?<!\$)\{|,|\\n|ata: ["'])[ \t]*["']?${NAME}["']?[ \t]*:(?![-=?+])`
/** What sets a variable or names a key, and the references that the editors follow themselves: `$(NAME)` and `${NAME}`. */
const NO_USE: Readonly<Record<'values' | 'compose', readonly string[]>> = {
  values: [KEY, String.raw`\b(?:name|envName|secretKey|key)["']?:\s*["']?${NAME}`, String.raw`\$\(${NAME}\)`],
  compose: [
    KEY,
    String.raw`(?:^[ \t]*-|[[,])\s*(?:&\S+ +)?["']?${NAME}(?:=|["']?[ \t]*(?=$|[,\]]))`,
    String.raw`(?<!\$)\$\{?${NAME}`,
  ],
}

/** The variables that scripts, commands or Python code in the files of this kind mention, each with its file. */
export function variablesUsedIn(files: readonly TextFile[], kind: keyof typeof NO_USE): Map<string, string> {
  const noUse = new RegExp(NO_USE[kind].join('|'), 'gm')
  return new Map(
    files.flatMap((file) => {
      if (!/\.(?:ya?ml|json)$/i.test(file.path)) return []
      const text = withoutComments(file.path, decodeText(file).text)
      if (/^services:/m.test(text) !== (kind === 'compose')) return []
      const names = text.replaceAll(noUse, '').match(new RegExp(String.raw`\b${NAME}`, 'g')) ?? []
      return names.map((name) => [name, file.shown] as const)
    }),
  )
}

/** Says which of the files gives one of these keys to a pod of its own. */
export function keyUser(parts: readonly Part[], files: readonly CodeFile[]): string | undefined {
  for (const { holder, name: key } of parts) {
    const user = holder === undefined ? undefined : files.find((file) => needsKey(file, holder, key))
    if (user !== undefined) return `${user.path} needs the key ${key} of ${holder}`
  }
  return undefined
}

function needsKey({ path, text }: CodeFile, holder: string, key: string): boolean {
  if (!/secret|config_?map/i.test(text)) return false
  // Other files have the name as Helm renders it, or with a placeholder of their own.
  const name = holder
    .split(/\{\{.*?\}\}/)
    .map((piece) => piece.replaceAll(/\W/g, String.raw`\$&`))
    .join(String.raw`(?:[\w.-]+|\{+[^{}]*\}+)`)
  if (/\.(?:ya?ml|json)$/i.test(path)) {
    const names = new Set(text.match(new RegExp(String.raw`(?<![\w.-])${name}(?![\w.-])`, 'g')))
    return [...names].some((one) => usesKey({ path, shown: path, bytes: Buffer.from(text) }, one, key, 'other'))
  }
  // Code that names no key right after the Secret may take all of them.
  const uses = new RegExp(String.raw`["']${name}["'](\s*,\s*(?:key\s*=\s*)?["'])?`, 'g')
  const namesKey = text.includes(`"${key}"`) || text.includes(`'${key}'`)
  return [...text.matchAll(uses)].some(([, oneKey]) => namesKey || oneKey === undefined)
}
