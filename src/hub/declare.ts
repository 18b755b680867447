/**
 * Adds entries whose values only Vault has to the text of plenum.yaml, each as `external: true`. `plenum import` uses
 * it. Entries of a project with a file of its own go into that file.
 *
 * Invariant: the new texts declare what the old ones did, the additions, and nothing else. This is checked by parsing
 * them before they are returned. Entries that cannot stand beside existing ones are left out and listed in `left`.
 */
import { isSameJson, type Json } from '../base/sensitive/index.ts'
import { type ParsedText, parseText, readDocument } from './document.ts'
import type { DeclaredEntry } from './hub.ts'
import { isMapping, type Mapping } from './value.ts'
import { type Branch, insertKeys, NotEditable } from './yaml-insert.ts'
import { quotedText } from './yaml-quote.ts'

/** `id` of a secret: `<project>/<name>`. Ids and projects are ones that a hub takes. */
export type DeclaredAddition = Pick<DeclaredEntry, 'kind' | 'id' | 'project'> & {
  readonly sharedWith?: DeclaredEntry['sharedWith'] | undefined
}

export interface DeclareOptions {
  /** The file's name, for messages. */
  readonly file: string
  /** What a new file says about its hub. */
  readonly hub: {
    readonly name: string
    readonly airflow: string
    readonly provider: string
    /** Whether the versions are a guess: no source names them, or the sources disagree. */
    readonly isGuess?: boolean
  }
  readonly entries: readonly DeclaredAddition[]
  /** The owner of each project, for projects that are not in the file yet. */
  readonly owners?: ReadonlyMap<string, string> | undefined
  /** The projects that have a file of their own. */
  readonly projectFiles?: ReadonlyMap<string, ProjectText> | undefined
}

export interface ProjectText {
  /** Absolute path. */
  readonly file: string
  readonly text: string
}

export interface Declaration {
  readonly text: string
  /** `text`, as it was parsed for the check. */
  readonly parsed: ParsedText
  /** The new texts of projects' own files, by path. Files without an addition are left out. */
  readonly projectTexts: ReadonlyMap<string, ParsedText>
  /** `kind:id`. */
  readonly added: readonly string[]
  /**
   * Entries that the file could not hold: they differ only in case from one that has a value in the file, or lie below
   * another entry. `kind:id`.
   */
  readonly left: readonly string[]
}

export class HubEditError extends Error {
  override readonly name = 'HubEditError'
  readonly code = 'hub-not-editable'
  readonly hint = 'write the declarations to another file with --out, and copy them over by hand'

  constructor(file: string, why: string) {
    super(`${file} cannot be extended in place: ${why}`)
  }
}

/**
 * `text` is that of plenum.yaml; undefined makes a new file. When at least one entry is given and the text was valid,
 * the result is valid.
 * @throws {HubEditError} where the text has no place for additions. Nothing is lost: it is as it was.
 */
export function declareEntries(text: string | undefined, options: DeclareOptions): Declaration {
  const base = text === undefined || isBlank(text) ? newHubText(text ?? '', options.hub) : text
  const parsedBase = parseText(base)
  const before = readPlain(parsedBase, options.file)
  const own = new Map([...(options.projectFiles ?? [])].map(([project, one]) => [project, ownOf(project, one)]))
  const { tree, added, left } = additions(before, own, options)
  const projectTexts = new Map<string, ParsedText>()
  for (const [project, { file, text: ownText, plain }] of own) {
    const branch = tree.get(project)
    if (branch !== undefined) projectTexts.set(file, edit(ownText, plain, branch, file, project))
    tree.delete(project)
  }
  if (tree.size === 0) {
    const same = text ?? base
    return { text: same, parsed: same === base ? parsedBase : parseText(same), projectTexts, added, left }
  }
  const parsed = edit(base, before, new Map([['projects', tree]]), options.file)
  return { text: parsed.text, parsed, projectTexts, added, left }
}

interface OwnFile extends ProjectText {
  readonly plain: Mapping
}

function ownOf(project: string, { file, text }: ProjectText): OwnFile {
  return { file, text, plain: isBlank(text) ? {} : readPlain(parseText(text), file, project) }
}

/** `plain` is the data of the text. `project` is given for the project's own file. */
function edit(text: string, plain: Mapping, branch: Branch, file: string, project?: string): ParsedText {
  const parsed = parseText(inserted(text, branch, file))
  if (isSameJson(readPlain(parsed, file, project), grafted(plain, branch))) return parsed
  throw new HubEditError(file, 'its layout is one that additions do not fit into')
}

function inserted(text: string, branch: Branch, file: string): string {
  try {
    return insertKeys(text, branch)
  } catch (error) {
    if (error instanceof NotEditable) throw new HubEditError(file, error.message)
    throw error
  }
}

function readPlain(text: ParsedText, file: string, project?: string): Mapping {
  const { plain, findings } = readDocument(file, text, project === undefined ? [] : ['projects', project])
  if (findings.errors.length > 0 || !isMapping(plain)) throw new HubEditError(file, 'it cannot be read as it is')
  return plain
}

export const SECTIONS: Readonly<Record<DeclaredEntry['kind'], string>> = {
  connection: 'connections',
  variable: 'variables',
  secret: 'secrets',
}

function external(sharedWith: DeclaredAddition['sharedWith']): string {
  if (sharedWith === undefined) return '{ external: true }'
  const sharing = sharedWith === 'all' ? 'shared: true' : `share_with: [${sharedWith.map(quotedText).join(', ')}]`
  return `{ external: true, ${sharing} }`
}

interface Additions {
  /** By project. */
  readonly tree: Map<string, Branch>
  readonly added: readonly string[]
  readonly left: readonly string[]
}

function additions(before: Mapping, own: ReadonlyMap<string, OwnFile>, { entries, owners }: DeclareOptions): Additions {
  const inline = isMapping(before['projects']) ? before['projects'] : {}
  const projects = { ...inline, ...Object.fromEntries([...own].map(([project, { plain }]) => [project, plain])) }
  const known = new Declarations(projects)
  const tree = new Map<string, Map<string, Map<string, string> | string>>()
  const added: string[] = []
  const left: string[] = []
  for (const { kind, id, project, sharedWith } of entries) {
    const address = `${kind}:${id}`
    if (known.has(address)) continue
    if (known.isInTheWay(address)) {
      left.push(address)
      continue
    }
    known.add(address, true)
    added.push(address)
    const sections = tree.get(project) ?? new Map<string, Map<string, string> | string>()
    const owner = owners?.get(project)
    if (!tree.has(project) && !Object.hasOwn(projects, project) && owner !== undefined)
      sections.set('owner', quotedText(owner))
    tree.set(project, sections)
    const section = sections.get(SECTIONS[kind])
    const names = section instanceof Map ? section : new Map<string, string>()
    sections.set(SECTIONS[kind], names.set(kind === 'secret' ? id.slice(project.length + 1) : id, external(sharedWith)))
  }
  return { tree: new Map([...tree].map(([project, sections]) => [project, inOrder(sections)])), added, left }
}

/** Owner first, then connections, variables and secrets, as everywhere. */
function inOrder<Value>(sections: ReadonlyMap<string, Value>): Map<string, Value> {
  const order = ['owner', ...Object.values(SECTIONS)]
  return new Map([...sections].sort(([a], [b]) => order.indexOf(a) - order.indexOf(b)))
}

/**
 * The entries that a hub declares, by `kind:id`. Tells which new ones could not stand beside them
 * (`rules/collisions.ts`).
 */
class Declarations {
  readonly #addresses = new Set<string>()
  /** Entries to which plenum.yaml gives a value, in lower case. Only external ones may differ in case alone. */
  readonly #valued = new Set<string>()
  /** Folders that some entry lies in. */
  readonly #above = new Set<string>()

  constructor(projects: Mapping) {
    for (const [project, sections] of Object.entries(projects)) {
      for (const [kind, section] of Object.entries(SECTIONS)) {
        const names = isMapping(sections) ? sections[section] : undefined
        if (!isMapping(names)) continue
        for (const [name, entry] of Object.entries(names)) {
          const isExternal = isMapping(entry) && entry['external'] === true
          this.add(`${kind}:${kind === 'secret' ? `${project}/` : ''}${name}`, isExternal)
        }
      }
    }
  }

  add(address: string, isExternal: boolean): void {
    this.#addresses.add(address)
    if (!isExternal) this.#valued.add(caseless(address))
    for (const folder of foldersOf(address)) this.#above.add(folder)
  }

  has(address: string): boolean {
    return this.#addresses.has(address)
  }

  isInTheWay(address: string): boolean {
    if (address.split(/[:/]/).includes('__proto__')) return true
    return (
      this.#valued.has(caseless(address)) ||
      this.#above.has(address) ||
      foldersOf(address).some((folder) => this.#addresses.has(folder))
    )
  }
}

/** Names of secrets may differ in case alone: they are no environment variables. */
function caseless(address: string): string {
  return address.startsWith('secret:') ? address : address.toLowerCase()
}

function foldersOf(address: string): string[] {
  const folders: string[] = []
  for (let end = address.indexOf('/'); end !== -1; end = address.indexOf('/', end + 1)) {
    folders.push(address.slice(0, end))
  }
  return folders
}

/** The data that the text has to have after the additions. */
function grafted(plain: Json | undefined, branch: Branch): Json {
  const mapping: Record<string, Json> = { ...(isMapping(plain) ? plain : {}) }
  for (const [key, value] of branch) {
    if (typeof value !== 'string') mapping[key] = grafted(mapping[key], value)
    else mapping[key] = plainOf(value)
  }
  return mapping
}

function plainOf(written: string): Json {
  if (written === external(undefined)) return { external: true }
  return /^["{]/.test(written) ? (parseText(written).document.toJS() as Json) : written
}

/** Nothing in it but comments. */
function isBlank(text: string): boolean {
  return text
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/)
    .every((line) => /^\s*(?:#|$)/.test(line))
}

const GUESS = '# This is a guess: `airflow version` and `airflow providers list` tell what is right.\n'

function newHubText(above: string, { name, airflow, provider, isGuess = false }: DeclareOptions['hub']): string {
  const head = above === '' || above.endsWith('\n') ? above : `${above}\n`
  return `${head}# The secrets of this hub: where they come from, and who reads them. \`plenum plan\` shows what would change,
# \`plenum apply\` does it, \`plenum verify\` reads everything as Airflow does.
version: 1
hub: ${quotedText(name)}

# The Airflow that reads the secrets, and its apache-airflow-providers-hashicorp.
${isGuess ? GUESS : ''}airflow:
  version: ${JSON.stringify(airflow)}
  provider: ${JSON.stringify(provider)}

# Where the hub lives; chosen with -e. \`embedded\` is the server that \`plenum up\` starts. For another Vault:
#   prod: { vault: { address: https://vault.example.com:8200 } }
environments:
  dev: { vault: embedded }

# \`external: true\`: Vault has the value and nothing else does. To let this file say where a value comes from, write
# fields instead, for example  { conn_type: http, host: api.example.com, password: { env: API_PASSWORD } }
projects: {}
`
}
