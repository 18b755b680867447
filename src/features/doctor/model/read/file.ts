/** Tells by its name what a file is, and hands it to its reader. Files of other kinds are never opened. */
import { posix } from 'node:path'
import { kindOf } from '../../../../sources/read/compose/file-kind.ts'
import { withoutComments } from '../../../../sources/read/compose/json-comments.ts'
import type { FileFacts } from '../facts.ts'
import { NOT_IN_USE } from '../places.ts'
import { readValues } from './chart.ts'
import { readCommands } from './commands.ts'
import { readCompose } from './compose.ts'
import { readDockerfile } from './dockerfile.ts'
import { readExport, readHub } from './entries.ts'
import { readCfg, readEnvFile } from './settings-files.ts'
import { treesOf } from './tree.ts'
import { readListeners, readTerraform } from './vault-files.ts'

/** The first that fits counts. */
const KINDS: readonly (readonly [Kind, RegExp])[] = [
  ['hub', /(?:^|\/)plenum\.yaml$/],
  ['export', /(?:connections|variables|airflow_settings)[^/]*\.(?:json|ya?ml)$/i],
  ['yaml', /\.ya?ml$|devcontainer\.json$/],
  ['script', /\.(?:sh|bash|envrc|mk)$|(?:^|\/)(?:Makefile|[Jj]ustfile|Jenkinsfile|entrypoint)$/],
  ['env', /(?:^|\/)\.env(?:[._-][^/]*)?$|[./]env$|^env$/],
  ['cfg', /(?:airflow|unit_?tests)[^/]*\.cfg$/],
  [
    'packages',
    /(?:requirements|constraints)(?:[^/]*|\/[^/]*)\.(?:txt|in)$|(?:^|\/)(?:pyproject\.toml|Pipfile|setup\.cfg|(?:uv|poetry)\.lock)$/,
  ],
  ['terraform', /\.tf$/],
  ['listeners', /\.hcl$|(?:vault|bao)(?:[^/]*|\/(?:config\/)?[^/]*)\.json$/],
]

type Kind = 'hub' | 'export' | 'yaml' | 'script' | 'env' | 'cfg' | 'packages' | 'terraform' | 'listeners' | 'dockerfile'
type Read = (path: string) => string | undefined

export function kindOfFile(path: string): Kind | undefined {
  const plain = path.replace(NOT_IN_USE, '').replace(/\.(?:example|sample|template|dist)$/, '')
  if (/\.(?:py|md|dockerignore)$/.test(plain)) return undefined
  return KINDS.find(([, name]) => name.test(plain))?.[0] ?? (kindOf(plain) === 'dockerfile' ? 'dockerfile' : undefined)
}

export function readFile(file: string, kind: Kind, read: Read, into: FileFacts): void {
  const text = read(file)?.replaceAll('\r\n', '\n')
  if (text === undefined) return
  if (kind === 'hub') {
    const open = (path: string) => treesOf(path, read(path) ?? '', into.unread)[0]
    for (const tree of treesOf(file, text, into.unread)) readHub(tree, open, into)
  } else if (kind === 'export' && !/^(?:kind|services|jobs):/m.test(text)) {
    for (const tree of treesOf(file, text, into.unread)) readExport(tree, into)
  } else READERS[kind === 'export' ? 'yaml' : kind](file, text, into)
}

const READERS = {
  yaml: readYaml,
  script: readCommands,
  env: readEnvFile,
  cfg: readCfg,
  packages: readPackages,
  terraform: readTerraform,
  listeners: readListeners,
  dockerfile: readDockerfile,
}

function readYaml(file: string, text: string, into: FileFacts): void {
  if (!/compose|values/.test(file) && !/airflow|vault|bao|fernet|backend_kwargs|^services:/im.test(text)) return
  readCommands(file, text, into)
  readListeners(file, text, into)
  // A template of a chart is no YAML before Helm has filled it in.
  if (/(?:^|\/)templates\//.test(file) && text.includes('{{')) return
  for (const tree of treesOf(file, file.endsWith('.json') ? withoutComments(text) : text, into.unread)) {
    if (tree.get('services').kind === 'map') {
      const beside = posix.join(posix.dirname(file), '.env')
      const known = into.settings.filter(({ at }) => at.file === beside)
      readCompose(tree, new Map(known.map(({ name, value }) => [name, value])), into)
    } else readValues(tree, into)
  }
}

/** Gives the forms of Poetry, Pipenv and lock files as pip has them: `name==version`. */
function readPackages(file: string, text: string, into: FileFacts): void {
  const isLock = file.endsWith('.lock')
  for (const [index, line] of text
    .replaceAll(/^name = "(.+)"\nversion = "(.+)"/gm, '$1==$2\n')
    .split('\n')
    .entries()) {
    if (isLock && !/^[\w-]+==/.test(line)) continue
    const said = line
      .replace(/(?:^|\s)#.*/, '')
      .replace(
        /^([\w-]+) *= *(?:\{.*version *= *)?"(?:[~^]?(\d)|([<>=]))/,
        (_, name: string, digit?: string, sign?: string) => `${name}${sign ?? `==${digit}`}`,
      )
    if (/airflow|cryptography|constraint/i.test(said))
      into.packages.push({ text: said, at: { file, line: index + 1, column: 1 } })
  }
}
