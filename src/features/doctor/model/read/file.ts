/** Calls the parser for a file's kind. Files whose names show no kind are never opened. */
import { posix } from 'node:path'
import { withoutComments } from '../../../../sources/read/compose/json-comments.ts'
import { type FileKind, fileKindOf } from '../../../../sources/read/file-kind.ts'
import type { FileFacts } from '../facts.ts'
import { NOT_IN_USE } from '../places.ts'
import { readCommands } from './commands.ts'
import { readCompose } from './compose.ts'
import { readDockerfile } from './dockerfile.ts'
import { readExport, readHub } from './entries.ts'
import { readCfg, readEnvFile } from './settings-files.ts'
import { readGenerators } from './keys.ts'
import { readKubernetes } from './kubernetes.ts'
import { documentsOf, Tree, treesOf } from './tree.ts'
import { readListeners, readTerraform } from './vault-files.ts'

type Read = (path: string) => string | undefined

/** Returns a file's kind. A backup or a sample has the kind of its original. */
export function kindOfFile(path: string, text = ''): FileKind | undefined {
  const plain = path.replace(NOT_IN_USE, '').replace(/\.(?:example|sample|template|dist)$/, '')
  const kind = fileKindOf(plain, () => text)
  // Other programs have .cfg files too.
  return kind === 'cfg' && !/(?:airflow|unit_?tests)[^/]*$/.test(plain) ? undefined : kind
}

export function readFile(file: string, named: FileKind, read: Read, into: FileFacts): void {
  const text = read(file)?.replaceAll('\r\n', '\n')
  if (text === undefined) return
  // A script may set variables like an env file, but its commands matter too.
  const kind = named === 'script' ? named : (kindOfFile(file, text) ?? named)
  if (kind === 'hub') {
    const open = (path: string) => treesOf(path, read(path) ?? '', into.unread)[0]
    for (const tree of treesOf(file, text, into.unread)) readHub(tree, open, read, into)
  } else if (kind === 'export' || kind === 'airflow-settings') {
    for (const tree of treesOf(file, text, into.unread)) readExport(tree, into)
  } else READERS[kind](file, text, into)
}

const READERS = {
  compose: readYaml,
  helm: readYaml,
  yaml: readYaml,
  devcontainer: readYaml,
  script: readCommands,
  env: readEnvFile,
  'env-export': readEnvFile,
  cfg: readCfg,
  packages: readPackages,
  terraform: readTerraform,
  listeners: readListeners,
  secrets: readSecretManifests,
  dockerfile: readDockerfile,
}

/** Matches the contents of a file that may configure Airflow or contain a Kubernetes Secret. */
const OF_INTEREST =
  /airflow|vault|bao|fernet|sql_alchemy_conn|backend_kwargs|^secretGenerator:|^services:|\b(?:webserverSecretKey|apiSecretKey|metadataConnection|resultBackendConnection|brokerUrl|defaultUser|extraSecrets|gitSync)\b/im
const SECRET_MANIFEST = /\bkind["']?: *["']?Secret\b/
const MANIFEST_WITH_KEYS = /\bkind["']?: *["']?(?:Secret|ConfigMap)\b/

function readYaml(file: string, text: string, into: FileFacts): void {
  if (!/compose|values/.test(file) && !OF_INTEREST.test(text)) {
    readSecretManifests(file, text, into)
    return
  }
  readCommands(file, text, into)
  readListeners(file, text, into)
  // A chart template is not valid YAML until Helm renders it.
  if (/(?:^|\/)templates\//.test(file) && text.includes('{{')) {
    readSecretManifests(file, text, into, MANIFEST_WITH_KEYS)
    return
  }
  const plain = file.endsWith('.json') ? withoutComments(text) : withoutControlLines(text)
  const rest = documentsOf(file, plain, into.unread).filter((node) => {
    const tree = new Tree(node, { file, line: 1, column: 1 })
    readGenerators(tree, into)
    if (tree.get('services').kind !== 'map') return true
    const envFile = posix.join(posix.dirname(file), '.env')
    const known = into.settings.filter(({ at }) => at.file === envFile)
    readCompose(tree, new Map(known.map(({ name, value }) => [name, value])), into)
    return false
  })
  readKubernetes(file, rest, into)
}

/** Reads only the Secrets and ConfigMaps in a file, which may be a Helm template. */
function readSecretManifests(file: string, text: string, into: FileFacts, kinds = SECRET_MANIFEST): void {
  if (!kinds.test(text)) return
  const plain = file.endsWith('.json') ? text : withoutTemplates(text)
  const unread = plain === text ? into.unread : []
  readKubernetes(file, documentsOf(file, plain, unread), into, 'secrets')
}

/** Replaces lines such as `{{- if … }}` with comments, so that both branches are read. */
export function withoutControlLines(text: string): string {
  return text.replaceAll(/^( *)\{\{-? *(?:if|else|end|range|with)\b[^{}]*\}\} *$/gm, '$1#')
}

/** Replaces the template expressions in a Helm template so that it parses as YAML. */
function withoutTemplates(text: string): string {
  return text
    .replaceAll(/^( *)(?:\{\{(?:(?!\}\}).)*\}\} *)+$/gm, '$1#')
    .replaceAll(/\{\{.*?\}\}|\{\{-? *\/\*[^]*?\}\}/g, (found) =>
      found.includes('\n') ? found.replaceAll(/.+/g, '') : '$(template)',
    )
}

/** Reads package requirements, converting Poetry, Pipenv and lock file syntax to pip's `name==version`. */
function readPackages(file: string, text: string, into: FileFacts): void {
  const isLock = file.endsWith('.lock')
  for (const [index, line] of text
    .replaceAll(/^name = "(.+)"\nversion = "(.+)"/gm, '$1==$2\n')
    .split('\n')
    .entries()) {
    if (isLock && !/^[\w-]+==/.test(line)) continue
    const requirement = line
      .replace(/(?:^|\s)#.*/, '')
      .replace(
        /^([\w-]+) *= *(?:\{.*version *= *)?"(?:[~^]?(\d)|([<>=]))/,
        (_, name: string, digit?: string, sign?: string) => `${name}${sign ?? `==${digit}`}`,
      )
    if (/airflow|cryptography|constraint/i.test(requirement))
      into.packages.push({ text: requirement, at: { file, line: index + 1, column: 1 } })
  }
}
