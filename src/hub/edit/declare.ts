/**
 * Adds `external: true` declarations to plenum.yaml for entries whose values exist only in Vault. Used by `plenum
 * import`. If a project has its own file, its entries are added there.
 *
 * Invariant: the edited files declare exactly what they did before, plus the additions. This is verified by parsing
 * them before they are returned. Entries that conflict with existing ones are skipped and listed in `left`.
 */
import { isSameJson, type Json } from '../../base/sensitive/index.ts'
import { type ParsedText, parseText, readDocument } from '../document.ts'
import type { DeclaredEntry } from '../hub.ts'
import { isMapping, type Mapping, valueAt } from '../value.ts'
import { type Branch, insertKeys, NotEditable } from './yaml-insert.ts'
import { CASE_COMMENT } from './entry-comment.ts'
import { setEntryComment, inlineYaml } from './yaml-edit.ts'
import { quotedText } from './yaml-quote.ts'
import { parentPaths } from '../../base/text/parent-paths.ts'
import { storedEnvName, isEnvVarEntry, externalLine } from '../env-var-entry.ts'
import { declaredEnvId } from '../read-env-vars.ts'

/** An entry to declare. The id and project name must be valid. The id of a service secret is `<project>/<name>`. */
export type DeclaredAddition = Pick<DeclaredEntry, 'kind' | 'id' | 'project'> & {
  readonly sharedWith?: DeclaredEntry['sharedWith'] | undefined
  readonly isCaseInsensitive?: boolean | undefined
  /** For the entry of an environment variable: its key under `env_vars`. Default: its name in Vault. */
  readonly envVar?: string | undefined
}

export interface DeclareOptions {
  /** The file's name, for messages. */
  readonly file: string
  /** The hub settings to write if the file is new. */
  readonly hub: {
    readonly name: string
    readonly airflow: string
    readonly provider: string
    /**
     * True if the Airflow and provider versions are a guess, because they were not found or conflicting versions were
     * found.
     */
    readonly isGuess?: boolean
  }
  readonly entries: readonly DeclaredAddition[]
  /** The owner of each project, for projects that are not in the file yet. */
  readonly owners?: ReadonlyMap<string, string> | undefined
  /** The project files, by project name. Projects that are declared directly in plenum.yaml are not included. */
  readonly projectFiles?: ReadonlyMap<string, ProjectText> | undefined
}

export interface ProjectText {
  /** Absolute path. */
  readonly file: string
  readonly text: string
}

export interface Declaration {
  readonly text: string
  /** The parsed form of `text`. It was already parsed to verify the edit. */
  readonly parsed: ParsedText
  /** The new text of each changed project file, by path. */
  readonly projectTexts: ReadonlyMap<string, ParsedText>
  /** The added entries, as `kind:id`. */
  readonly added: readonly string[]
  /**
   * The entries that were skipped because they collide with another entry, as `kind:id`. Two paths collide if one is a
   * parent of the other. Two ids collide if they differ only in case, unless both entries have `external: true`.
   */
  readonly left: readonly string[]
}

export class HubEditError extends Error {
  override readonly name = 'HubEditError'
  readonly code = 'hub-not-editable'
  readonly hint = 'use --out to write the declarations to another file, then copy them over manually'

  constructor(file: string, why: string) {
    super(`cannot add entries to ${file}: ${why}`)
  }
}

/**
 * Adds entries to `text`, the content of plenum.yaml. If `text` is undefined, returns the content of a new file. The
 * result is valid if the input was valid and the result has at least one entry.
 * @throws {HubEditError} if the entries cannot be inserted. Nothing is changed in that case.
 */
export function declareEntries(text: string | undefined, options: DeclareOptions): Declaration {
  const base = text === undefined || isBlank(text) ? newHubText(text ?? '', options.hub) : text
  const parsedBase = parseText(base)
  const before = readPlain(parsedBase, options.file)
  const own = new Map([...(options.projectFiles ?? [])].map(([project, one]) => [project, ownOf(project, one)]))
  const { tree, added, left } = additions(before, own, options)
  const isNew = new Set(added)
  const marked = options.entries.filter(
    ({ kind, id, isCaseInsensitive }) => isCaseInsensitive && isNew.has(`${kind}:${id}`),
  )
  const projectTexts = new Map<string, ParsedText>()
  for (const [project, { file, text: ownText, plain }] of own) {
    const branch = tree.get(project)
    if (branch !== undefined)
      projectTexts.set(
        file,
        withCaseComments(
          edit(ownText, plain, branch, file, project),
          marked.flatMap((one) => (one.project === project ? [[SECTIONS[one.kind], one.id]] : [])),
        ),
      )
    tree.delete(project)
  }
  if (tree.size === 0) {
    const same = text ?? base
    return { text: same, parsed: same === base ? parsedBase : parseText(same), projectTexts, added, left }
  }
  const inline = marked.flatMap(({ kind, id, project }) =>
    own.has(project) ? [] : [['projects', project, SECTIONS[kind], id]],
  )
  const parsed = withCaseComments(edit(base, before, new Map([['projects', tree]]), options.file), inline)
  return { text: parsed.text, parsed, projectTexts, added, left }
}

interface OwnFile extends ProjectText {
  readonly plain: Mapping
}

function ownOf(project: string, { file, text }: ProjectText): OwnFile {
  return { file, text, plain: isBlank(text) ? {} : readPlain(parseText(text), file, project) }
}

/**
 * Inserts `branch` into `text` and verifies the result. `plain` is the parsed data of `text`. Pass `project` for a
 * project file.
 */
function edit(text: string, plain: Mapping, branch: Branch, file: string, project?: string): ParsedText {
  const parsed = parseText(inserted(text, branch, file))
  if (isSameJson(readPlain(parsed, file, project), withBranch(plain, branch))) return parsed
  throw new HubEditError(file, 'its YAML layout cannot be edited automatically')
}

/** A file that cannot take the comments, such as JSON, stays as it is. Its entries then answer only their exact IDs. */
function withCaseComments(parsed: ParsedText, entries: readonly (readonly string[])[]): ParsedText {
  try {
    return entries.length === 0 ? parsed : parseText(setEntryComment(parsed.text, entries, 'case', CASE_COMMENT))
  } catch (error) {
    if (error instanceof NotEditable) return parsed
    throw error
  }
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
  if (findings.errors.length > 0 || !isMapping(plain)) throw new HubEditError(file, 'it could not be parsed')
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

function lineOf(addition: DeclaredAddition): [section: string, name: string, text: string] {
  const { kind, id, project, sharedWith } = addition
  const stored = storedEnvName(addition)
  if (stored === undefined)
    return [SECTIONS[kind], kind === 'secret' ? id.slice(project.length + 1) : id, external(sharedWith)]
  const { envVar = stored } = addition
  return ['env_vars', envVar, inlineYaml(externalLine(id, envVar) as Json)]
}

interface Additions {
  /** The additions, by project. */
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
  for (const addition of entries) {
    const { kind, id, project } = addition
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
    const [key, name, text] = lineOf(addition)
    const section = sections.get(key)
    const names = section instanceof Map ? section : new Map<string, string>()
    sections.set(key, names.set(name, text))
  }
  return { tree: new Map([...tree].map(([project, sections]) => [project, inOrder(sections)])), added, left }
}

/** Sorts a project's sections into the standard order: owner, connections, variables, secrets, env_vars. */
function inOrder<Value>(sections: ReadonlyMap<string, Value>): Map<string, Value> {
  const order = ['owner', ...Object.values(SECTIONS), 'env_vars']
  return new Map([...sections].sort(([a], [b]) => order.indexOf(a) - order.indexOf(b)))
}

/**
 * Tracks a hub's declared entries by `kind:id` and detects new entries that would collide with them (see
 * `rules/collisions.ts`).
 */
class Declarations {
  readonly #addresses = new Set<string>()
  /**
   * The lower-cased `kind:id` of each entry that is not `external`. A new id collides with one of these even if the
   * case differs.
   */
  readonly #valued = new Set<string>()
  /** The folders that contain at least one entry. */
  readonly #above = new Set<string>()
  /** The IDs under `renamed`. */
  readonly #former = new Set<string>()

  constructor(projects: Mapping) {
    for (const [project, sections] of Object.entries(projects)) {
      const envVars = valueAt(sections, ['env_vars'])
      for (const [name, written] of Object.entries(isMapping(envVars) ? envVars : {})) {
        const id = isMapping(written) ? declaredEnvId(project, name, written) : undefined
        if (id !== undefined) this.#addresses.add(`secret:${id}`)
      }
      for (const [kind, section] of Object.entries(SECTIONS)) {
        const former = valueAt(sections, ['renamed', section])
        for (const name of Object.keys(isMapping(former) ? former : {}))
          this.#former.add(`${kind}:${kind === 'secret' ? `${project}/` : ''}${name}`)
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
    // A service secret may be called `env`, like the folder of the environment variables.
    for (const folder of address.startsWith('secret:') ? [] : parentPaths(address)) this.#above.add(folder)
  }

  has(address: string): boolean {
    return this.#addresses.has(address)
  }

  isInTheWay(address: string): boolean {
    if (address.split(/[:/]/).includes('__proto__')) return true
    if (address.startsWith('secret:') && isEnvVarEntry({ kind: 'secret', id: address })) return false
    return (
      this.#valued.has(caseless(address)) ||
      this.#above.has(address) ||
      this.#former.has(address) ||
      parentPaths(address).some((folder) => this.#addresses.has(folder))
    )
  }
}

/**
 * Lower-cases a `kind:id` for comparison. Service secrets stay case-sensitive, because their ids are never used as
 * environment variable names.
 */
function caseless(address: string): string {
  return address.startsWith('secret:') ? address : address.toLowerCase()
}

/** Returns the data that the file must contain after `branch` is added. */
function withBranch(plain: Json | undefined, branch: Branch): Json {
  const mapping: Record<string, Json> = { ...(isMapping(plain) ? plain : {}) }
  for (const [key, value] of branch) {
    if (typeof value !== 'string') mapping[key] = withBranch(mapping[key], value)
    else mapping[key] = plainOf(value)
  }
  return mapping
}

function plainOf(written: string): Json {
  if (written === external(undefined)) return { external: true }
  return /^["{]/.test(written) ? (parseText(written).document.toJS() as Json) : written
}

/** Checks whether the text contains only comments and blank lines. */
function isBlank(text: string): boolean {
  return text
    .replace(/^\uFEFF/, '')
    .split(/\r?\n/)
    .every((line) => /^\s*(?:#|$)/.test(line))
}

const GUESS = '# This is a guess. Check the versions with `airflow version` and `airflow providers list`.\n'

function newHubText(above: string, { name, airflow, provider, isGuess = false }: DeclareOptions['hub']): string {
  const head = above === '' || above.endsWith('\n') ? above : `${above}\n`
  return `${head}# The secrets of this hub: where they come from and who reads them. Run \`plenum plan\` to preview changes,
# \`plenum apply\` to apply them, and \`plenum verify\` to check that Airflow can read every entry.
version: 1
hub: ${quotedText(name)}

# The versions of Airflow and apache-airflow-providers-hashicorp that read the secrets.
${isGuess ? GUESS : ''}airflow:
  version: ${JSON.stringify(airflow)}
  provider: ${JSON.stringify(provider)}
  backend: plenum # while Vault is unavailable, tasks fail instead of getting an old value or a default

# Each environment's Vault, selected with -e. Plenum runs \`embedded\` and \`service\` for you. For another Vault:
#   prod: { vault: { address: https://vault.example.com:8200 } }
environments:
  dev: { vault: embedded }

# \`external: true\` means that the value is stored only in Vault. To specify its source here, declare the
# fields instead, for example  { conn_type: http, host: api.example.com, password: { env: API_PASSWORD } }
projects: {}
`
}
