/**
 * Decides which project an imported object goes to. The first of these that gives an answer counts: the rules of the
 * call, the map file, a project's name in the id, the DAGs that mention the id. Everything else goes to the holding
 * project.
 *
 * Invariant: evidence that points at two projects decides nothing. A wrong project would hand a secret to a wrong
 * reader; what goes to the holding project is reported and can be moved later.
 *
 * Names count as whole words: `trading` is in `project_trading_api` and `Trading-API`, not in `tradings`. Where one
 * name is part of another (`trading` in `trading-eu`) the longer one is meant.
 */
import { isProjectName, PROJECT_NAME_FORM } from '../../hub/index.ts'
import { ImportError } from './found.ts'
import { type FoundKind, isExact, matches, splitPattern } from './patterns.ts'

export interface ProjectRule {
  readonly pattern: string
  readonly project: string
}

export interface ProjectRules {
  /** Rules of the call. The first that matches decides. */
  readonly rules: readonly ProjectRule[]
  /** Rules of the map file. One with the exact id decides before patterns, and patterns decide in their order. */
  readonly map: readonly ProjectRule[]
  /** Declared in plenum.yaml. */
  readonly projects: readonly string[]
  /** By id: the only folder of DAGs that mentions it. `mentionsOf` finds them. */
  readonly mentions: ReadonlyMap<string, string>
  /** The project for objects for which nothing decides. */
  readonly holding: string
}

export type Assignment = { readonly project: string } & (
  | { readonly because: 'rule' | 'map'; readonly pattern: string }
  | { readonly because: 'name' }
  | { readonly because: 'dags'; readonly folder: string }
  /** `candidates`: projects whose names are in the id, when there are several. */
  | { readonly because: 'holding'; readonly candidates: readonly string[] }
)

/** Whether the user has named this id or a pattern for it. A rule for everything is only a default. */
export function isExplicitRule(assignment: Assignment): boolean {
  return 'pattern' in assignment && assignment.pattern !== '*'
}

/** `aliases`: other spellings of the id, which rules may name as well. */
export type Assigner = (id: string, kind: FoundKind, ...aliases: readonly string[]) => Assignment

/**
 * Prepares the rules once, for many ids.
 * @throws {ImportError} 'import-project-name' for a project that no hub can declare.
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
  throw new ImportError('import-project-name', `${JSON.stringify(project)} cannot be the name of a project`, {
    hint: isProjectName(lower) ? `write ${lower}` : PROJECT_NAME_FORM,
  })
}

/** Ids are looked up, so that a map of thousands of lines costs no more than one of ten. */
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

/** The words of a text in lower case, with `_` on both sides of each: `Trading-EU` gives `_trading_eu_`. */
function wordsOf(text: string): string {
  return `_${text.toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, '_')}_`.replaceAll(/_{2,}/g, '_')
}

/** Finds the projects that a text names. A name that is only part of another name found there does not count. */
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
 * The project of a folder of DAGs: the declared one that the folder's name contains, else a new one with the folder's
 * name. Undefined where the name contains several projects, or cannot be a project's name.
 */
function projectOfFolder(folder: string, projects: readonly NamedProject[]): string | undefined {
  const candidates = projectsIn(folder, projects)
  if (candidates.length > 0) return candidates.length === 1 ? candidates[0] : undefined
  const name = folder.toLowerCase()
  return isProjectName(name) ? name : undefined
}
