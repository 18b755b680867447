/**
 * Assigns each imported entry to a project. The first of these that matches wins: a rule on the command line, the
 * project map, a project name in the id, the DAGs that mention the id. All other entries go to the fallback project,
 * `holding`.
 *
 * Invariant: if an id or its DAGs suggest two projects, Plenum does not guess between them. A wrong guess would expose
 * a secret to the wrong project. Entries in the fallback project are reported and can be moved later.
 *
 * Project names match as whole words: `trading` matches `project_trading_api` and `Trading-API`, but not `tradings`. If
 * both `trading` and `trading-eu` match, the longer name wins.
 */
import { isProjectName, PROJECT_NAME_FORM } from '../../hub/index.ts'
import { ImportError } from './found.ts'
import { type FoundKind, isExact, matches, splitPattern } from './patterns.ts'

export interface ProjectRule {
  readonly pattern: string
  readonly project: string
}

export interface ProjectRules {
  /** The rules from the command line. The first match wins. */
  readonly rules: readonly ProjectRule[]
  /** The rules from `--project-map`. An exact id takes precedence over patterns, which are tried in order. */
  readonly map: readonly ProjectRule[]
  /** The projects declared in plenum.yaml. */
  readonly projects: readonly string[]
  /** For each id that appears in only one DAG folder, that folder. Built by `mentionsOf`. */
  readonly mentions: ReadonlyMap<string, string>
  /** The fallback project for entries that match nothing. */
  readonly holding: string
}

export type Assignment = { readonly project: string } & (
  | { readonly because: 'rule' | 'map'; readonly pattern: string }
  | { readonly because: 'name' }
  | { readonly because: 'dags'; readonly folder: string }
  /**
   * No single project matched, so the entry goes to the fallback project. If the id contains several project names,
   * `candidates` lists them.
   */
  | { readonly because: 'holding'; readonly candidates: readonly string[] }
)

/** Assigns an id to a project. `aliases` are other spellings of the id that rules may also match. */
export type Assigner = (id: string, kind: FoundKind, ...aliases: readonly string[]) => Assignment

/**
 * Compiles the rules into a function that can be called for many ids.
 * @throws {ImportError} 'import-project-name' if a project name is invalid.
 */
export function projectAssigner({ rules, map, projects, mentions, holding }: ProjectRules): Assigner {
  for (const { project } of [...rules, ...map]) requireProjectName(project)
  requireProjectName(holding)
  const mapped = ruleIndex(map)
  const named = projects.map((name) => ({ name, words: wordsOf(name) }))
  return (id, kind, ...aliases) => {
    const names = [id, ...aliases]
    const rule = rules.find(({ pattern }) => names.some((name) => matches(pattern, name, kind)))
    if (rule !== undefined) return { ...rule, because: 'rule' }
    const entry = names.map((name) => mapped(name, kind)).find((one) => one !== undefined)
    if (entry !== undefined) return { ...entry, because: 'map' }
    const candidates = projectsIn(id, named)
    const [only] = candidates
    if (only !== undefined && candidates.length === 1) return { project: only, because: 'name' }
    const folder = mentions.get(id)
    const project = folder === undefined ? undefined : projectOfFolder(folder, named)
    if (folder !== undefined && project !== undefined) return { project, because: 'dags', folder }
    return { project: holding, because: 'holding', candidates }
  }
}

export function requireProjectName(project: string): void {
  if (isProjectName(project)) return
  const lower = project.toLowerCase()
  throw new ImportError('import-project-name', `${JSON.stringify(project)} is not a valid project name`, {
    hint: isProjectName(lower) ? `use lower case: ${lower}` : `use ${PROJECT_NAME_FORM}`,
  })
}

/**
 * Returns a function that finds an id's rule in the project map. Exact ids are indexed, so lookups stay fast even with
 * thousands of rules.
 */
function ruleIndex(map: readonly ProjectRule[]): (id: string, kind: FoundKind) => ProjectRule | undefined {
  const patterns = map.filter(({ pattern }) => !isExact(pattern))
  const exact = new Map<string, ProjectRule>()
  for (const rule of map) {
    const { only, text } = splitPattern(rule.pattern)
    const key = `${only ?? ''}:${text}`
    if (isExact(rule.pattern) && !exact.has(key)) exact.set(key, rule)
  }
  return (id, kind) =>
    exact.get(`${kind}:${id}`) ?? exact.get(`:${id}`) ?? patterns.find(({ pattern }) => matches(pattern, id, kind))
}

interface NamedProject {
  readonly name: string
  readonly words: string
}

/** Lowercases a string and surrounds each word with `_`, so that `Trading-EU` becomes `_trading_eu_`. */
function wordsOf(text: string): string {
  return `_${text.toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, '_')}_`.replaceAll(/_{2,}/g, '_')
}

/**
 * Returns the projects whose names appear in `text`. If both `trading` and `trading-eu` match, returns only the longer
 * one.
 */
function projectsIn(text: string, projects: readonly NamedProject[]): string[] {
  const words = wordsOf(text)
  const found = projects.filter((project) => words.includes(project.words))
  if (found.length < 2) return found.map(({ name }) => name)
  const longest = found.filter(
    ({ words: own }) => !found.some((other) => other.words.length > own.length && other.words.includes(own)),
  )
  return longest.map(({ name }) => name)
}

/**
 * Chooses a project for a DAG folder. If the folder's name contains the name of a declared project, returns that
 * project. Otherwise, names a new project after the folder. Returns undefined if several projects match or the new name
 * is invalid.
 */
function projectOfFolder(folder: string, projects: readonly NamedProject[]): string | undefined {
  const candidates = projectsIn(folder, projects)
  if (candidates.length > 0) return candidates.length === 1 ? candidates[0] : undefined
  const name = folder.toLowerCase()
  return isProjectName(name) ? name : undefined
}
