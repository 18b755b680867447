/**
 * Finds code that still reads an imported value from its old source instead of from Vault. The old source is a key of a
 * Kubernetes Secret, or an environment variable in Helm values or a compose file. Pure.
 */
import type { CodeFile } from '../dags/index.ts'
import type { Part } from '../read/found.ts'
import { usesKey } from '../read/helm/key-users.ts'
import { decodeLossy, type TextFile } from '../read/text-files.ts'
import { withoutComments } from './reading-code.ts'

const NAME = String.raw`AIRFLOW_(?:CONN|VAR)_\w+`
const KEY = String.raw`(?:^|(?<!\$)\{|,|\\n|ata: ["'])[ \t]*["']?${NAME}["']?[ \t]*:(?![-=?+])`
/**
 * Text that mentions a variable but does not show that a script reads it: the variable's definition, or a key with its
 * name. The references `$(NAME)` and `${NAME}` are ignored too, because the code that edits the file checks for them.
 */
const NO_USE: Readonly<Record<'values' | 'compose', readonly string[]>> = {
  values: [KEY, String.raw`\b(?:name|envName|secretKey|key)["']?:\s*["']?${NAME}`, String.raw`\$\(${NAME}\)`],
  compose: [
    KEY,
    String.raw`(?:^[ \t]*-|[[,])\s*(?:&\S+ +)?["']?${NAME}(?:=|["']?[ \t]*(?=$|[,\]]))`,
    String.raw`(?<!\$)\$\{?${NAME}`,
  ],
}

/**
 * Helm values and compose files can contain scripts, commands or Python code. Finds the `AIRFLOW_CONN_*` and
 * `AIRFLOW_VAR_*` names in that code, and maps each name to its file.
 */
export function variablesUsedIn(files: readonly TextFile[], kind: keyof typeof NO_USE): Map<string, string> {
  const noUse = new RegExp(NO_USE[kind].join('|'), 'gm')
  return new Map(
    files.flatMap((file) => {
      if (!/\.(?:ya?ml|json)$/i.test(file.path)) return []
      const text = withoutComments(file.path, decodeLossy(file))
      if (/^services:/m.test(text) !== (kind === 'compose')) return []
      const names = text.replaceAll(noUse, '').match(new RegExp(String.raw`\b${NAME}`, 'g')) ?? []
      return names.map((name) => [name, file.shown] as const)
    }),
  )
}

/**
 * Checks whether a pod still needs any of the Secret or ConfigMap keys in `parts`. Returns a message that names the
 * first file with such a pod, or undefined if there is none.
 */
export function keyUser(
  parts: readonly Pick<Part, 'holder' | 'name'>[],
  files: readonly CodeFile[],
): string | undefined {
  for (const { holder, name: key } of parts) {
    const user = holder === undefined ? undefined : files.find((file) => needsKey(file, holder, key))
    if (user !== undefined) return `${user.path} needs the key ${key} of the Secret or ConfigMap ${holder}`
  }
  return undefined
}

function needsKey({ path, text }: CodeFile, holder: string, key: string): boolean {
  if (!/secret|config_?map/i.test(text)) return false
  // The Secret's name may contain a Helm template, as in `{{ .Release.Name }}-db`. Also match a rendered name such as
  // `airflow-db`, and a name with another placeholder such as `{release}-db`.
  const name = holder
    .split(/\{\{.*?\}\}/)
    .map((piece) => piece.replaceAll(/\W/g, String.raw`\$&`))
    .join(String.raw`(?:[\w.-]+|\{+[^{}]*\}+)`)
  if (/\.(?:ya?ml|json)$/i.test(path)) {
    const names = new Set(text.match(new RegExp(String.raw`(?<![\w.-])${name}(?![\w.-])`, 'g')))
    return [...names].some((one) => usesKey({ path, shown: path, bytes: Buffer.from(text) }, one, key, 'other'))
  }
  // Code usually specifies a key right after the Secret's name. If there is no key there, assume that all keys are
  // used.
  const uses = new RegExp(String.raw`["']${name}["'](\s*,\s*(?:key\s*=\s*)?["'])?`, 'g')
  const namesKey = text.includes(`"${key}"`) || text.includes(`'${key}'`)
  return [...text.matchAll(uses)].some(([, oneKey]) => namesKey || oneKey === undefined)
}
