/** Finds secrets that are written into code, scripts and configuration files. Adopt reports them, but cannot move them. Pure. */
import { isSampleFile } from '../../../hub/index.ts'
import { isTest, withoutComments } from '../../../sources/clean-up/index.ts'
import type { CodeFile } from '../../../sources/dags/index.ts'

export interface Assignment {
  readonly name: string
  readonly value: string
  readonly file: string
  readonly line: number
}

const SEARCHED = /\.(?:py|sh|ya?ml|json|toml|ini|conf|properties)$/
const GENERATED = /lock\b|(?:^|\/)(?:(?:target|dbt_packages|docs?)\/|package\.json$)/
const MAX_LINE = 1000
const NAME = String.raw`\b(\w*(?:passw(?:or)?d|secret|token|_key|apikey|webhook)\w*)`
const QUOTED = new RegExp(
  String.raw`${NAME}["']?\]? *(?::|=|(?<=(?:getenv|\.get)\(["']\w+["']),) *["']([^"'\s{}$<>%]+)["']`,
  'gi',
)
const PLAIN = new RegExp(String.raw`^\s*(?:export )?${NAME}(?:: +| *= *)([^"'\s{}$<>%|&*\[(]+)\s*$`, 'gi')
const URL = /\b([a-z][\w+]*):\/\/[^\s/:@{$]*:(?!pass(?:word)?@)[^\s/@{}$<%]+@[\w.-]+/g
const FLAG = /(?:^|\s)--([a-z-]*password)[ =]["']?([^\s"'{}$<\\]+)/g
/** A name such as `db_password` usually refers to a secret that is stored elsewhere. */
const IDENTIFIER = /^[A-Za-z_./-]+$|^[A-Z\d]+(?:_[A-Z\d]+)+$/
/** Charts name a key of a Kubernetes Secret like this. */
const SECRET_KEY_NAME = /[a-z]Secret(?:Key|Name)=[a-z]+\d?(?:-[a-z]+\d?)+$/

/** The caller decides whether each value is a secret. Only flags are searched in `settings`, which are parsed elsewhere. */
export function assignmentsIn(code: readonly CodeFile[], settings: readonly CodeFile[]): Assignment[] {
  const searched = code.filter(
    (file) => SEARCHED.test(file.path) && !GENERATED.test(file.path) && !isTest(file) && !isSampleFile(file.path),
  )
  return [...searched, ...settings].flatMap((one) => {
    const { path: file, text } = one
    const isCode = !settings.includes(one)
    return text.split('\n').flatMap((whole, index) => {
      if (whole.length > MAX_LINE || !/pass|secret|token|key|webhook|@|"/i.test(whole)) return []
      const line = withoutComments(file, whole)
      const named = isCode ? [...line.matchAll(QUOTED), ...(file.endsWith('.py') ? [] : line.matchAll(PLAIN))] : []
      // In a file of passwords, the keys are user names.
      const listed = /passwords?\.json$/.test(file) ? line.matchAll(/"(\w+)": *"([^"]+)"/g) : []
      return [
        ...named.flatMap(([, name = '', value = '']) =>
          SECRET_KEY_NAME.test(`${name}=${value}`) ||
          (IDENTIFIER.test(value) && (!/passw(?:or)?d$/i.test(name) || /passw/i.test(value)))
            ? []
            : { name, value },
        ),
        ...[...listed].map(([, user, value = '']) => ({ name: `${user}_password`, value })),
        ...[...line.matchAll(FLAG)].map(([, flag, value = '']) => ({ name: `--${flag}`, value })),
        ...[...(isCode ? line.matchAll(URL) : [])].map(([value, scheme]) => ({ name: `${scheme} URL`, value })),
      ].map((found) => ({ ...found, file, line: index + 1 }))
    })
  })
}
