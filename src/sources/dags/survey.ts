/**
 * Decides, without parsing, which Python files are DAG code and which of those are worth parsing. A file is DAG code if
 * it defines a DAG, task, hook or operator, or if it is under `dags` or `plugins`. Everything that such a file imports
 * is DAG code too.
 */
import { posix } from 'node:path'
import type { CodeFile, CodeMount } from './facts.ts'
import { submodule } from './follow.ts'
import { IN_DAG_FOLDER, modulePathOf, mountedModules } from './mounts.ts'
import { append } from '../../base/collections/groups.ts'

export interface Survey {
  readonly code: ReadonlySet<string>
  /** The files that Airflow loads directly. */
  readonly loaded: ReadonlySet<string>
  /** Scripts that create connections or variables. They are not included in `code`. */
  readonly scripts: ReadonlySet<string>
  /** The files that are worth parsing: each matches `RELEVANT_KEYWORD`, or imports a file that does. */
  readonly telling: ReadonlySet<string>
  /** The modules that read variables or connections, anywhere in the project. */
  readonly airflowModules: readonly string[]
  readonly importers: ReadonlyMap<string, readonly string[]>
  readonly find: FindModule
}

/** Returns the path of the file that the file `from` gets when it imports `module`. */
export type FindModule = (module: string, from: string) => string | undefined

const SETTINGS =
  /(?:^|\/)(?:webserver_config|airflow_local_settings|(?:log|logging|celery)_?config|conftest|setup)\.py$/
const TEST = /(?:^|\/)(?:tests\/|test_[^/]*$)|_test\.py$/
const HAS_DAG = /\bDAG\((?<=^[^#\n"']*)|^[ \t]*@(?:\w+\.)?dag\b|\bimport (?:DAG|dag) as |\b(?:from|import) dagfactory/m
const HAS_PART = /^class \w+\([^)]*(?:Hook|Operator|Sensor|Trigger|AirflowPlugin)\b|^[ \t]*@task\b/m
const READS = /\b(?:Variable\.a?get|Hook\.get_connection|Connection\.get)\(/
const CREATES = /\b(?:Connection|Variable\.a?set)\(/
const IMPORTS_AIRFLOW = /(?:import|from) airflow\b/
const RELEVANT_KEYWORD =
  /Variable|variables set|(?:FROM|from) \S*variable\b|[Cc]onn|Hook|environ|getenv|dotenv|decouple|BaseSettings|\bvar\b|hvac|consul|[Ss]ecret|password|token|api_key|v1\/auth|kafka_config_id|ObjectStoragePath|[Kk]ubernetes|[Vv]irtualenv|email["']?\s*[:=]|xternal_?[Pp]ython|providers\.(?!standard)/
const IMPORT = /^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+(\([^()]*\)|(?:\\\r?\n|.)*)/gm

/**
 * Returns a function that resolves a module name to its file. Any folder may be on Python's path, so the match nearest
 * to the importing file wins. Only a name that a mount gives to a file takes precedence.
 *
 * To support monorepos, the files in `airflowModules` are found wherever they are in the project. Doing that for every
 * file would give too many matches for a name such as `config`.
 */
export function moduleFinder(
  paths: Iterable<string>,
  airflowModules: Iterable<string>,
  mounts: readonly CodeMount[],
): FindModule {
  const renamed = new Map<string, string>()
  const byEnding = new Map<string, string[]>()
  const byStem = new Map<string, string>()
  for (const path of paths) byStem.set(modulePathOf(path), path)
  for (const [stem, path] of byStem) {
    for (const name of mountedModules(path, mounts))
      if (`/${stem}`.endsWith(`/${name}`)) append(byEnding, name, path)
      else renamed.set(name, path)
  }
  for (const [stem, path] of byStem) {
    for (const { 0: folder, index } of stem.matchAll(/(?<=^|\/)(?:dags|plugins|include|src|config)\//g))
      append(byEnding, stem.slice(index + folder.length), path)
  }
  for (const path of airflowModules) {
    const parts = modulePathOf(path).split('/')
    for (const index of parts.keys()) append(byEnding, parts.slice(index).join('/'), path)
  }
  const lastNames = new Set([...byStem.keys(), ...renamed.keys()].map((stem) => stem.slice(stem.lastIndexOf('/') + 1)))
  return (module, from) => {
    // Most imports are of installed packages. Rule those out before searching.
    if (!lastNames.has(module.slice(module.lastIndexOf('.') + 1)) && !module.startsWith('.')) return undefined
    const dots = module.search(/[^.]|$/)
    const stem = module.slice(dots).replaceAll('.', '/')
    if (dots > 0) return byStem.get(posix.join(from, ...Array.from({ length: dots }, () => '..'), stem))
    if (renamed.has(stem)) return renamed.get(stem)
    for (let end = from.length; end > 0;) {
      end = from.lastIndexOf('/', end - 1)
      const found = byStem.get(from.slice(0, end + 1) + stem)
      if (found !== undefined && found !== from) return found
    }
    return byEnding.get(stem)?.find((path) => path !== from)
  }
}

/**
 * Returns the modules that an import may execute: each parent package, and the imported name, which may itself be a
 * module.
 */
export function modulesOf(module: string, name?: string): string[] {
  const whole = name === undefined ? module : submodule(module, name)
  const dots = whole.search(/[^.]|$/)
  const modules = dots === 0 ? [whole] : [whole, whole.slice(0, dots)]
  for (let end = whole.indexOf('.', dots); end >= 0; end = whole.indexOf('.', end + 1))
    modules.push(whole.slice(0, end))
  return modules
}

/** What the survey needs to know about one file. It depends on no other file. */
export interface Outline {
  readonly role: Role | undefined
  readonly isTelling: boolean
  readonly reads: boolean
  readonly creates: boolean
  /** The names of the modules that the file may import. */
  readonly modules: readonly string[]
}

export function outlineOf({ path, text }: CodeFile): Outline {
  const usesAirflow = IMPORTS_AIRFLOW.test(text) && !TEST.test(path) && !SETTINGS.test(path)
  return {
    role: roleOf(path, text),
    isTelling: RELEVANT_KEYWORD.test(text),
    reads: usesAirflow && READS.test(text),
    creates: usesAirflow && CREATES.test(text),
    modules: [...new Set(importsIn(text))],
  }
}

export function survey(outlines: ReadonlyMap<string, Outline>, mounts: readonly CodeMount[]): Survey {
  const pathsWith = (trait: 'isTelling' | 'reads' | 'creates'): string[] =>
    [...outlines.keys()].filter((path) => outlines.get(path)?.[trait])
  const airflowModules = pathsWith('reads')
  const find = moduleFinder(outlines.keys(), airflowModules, mounts)
  const imports = new Map<string, string[]>()
  const importers = new Map<string, string[]>()
  const roles = new Map<string, Role>()
  for (const [path, { role, modules }] of outlines) {
    if (role !== undefined) roles.set(path, role)
    imports.set(path, [...new Set(modules.flatMap((module) => find(module, path) ?? []))])
  }
  const code = reachable(roles.keys(), imports)
  for (const path of code)
    for (const other of imports.get(path) ?? []) if (other !== path) append(importers, other, path)
  const loaded = [...roles].filter(([path, role]) => role === 'loaded' || !importers.has(path))
  return {
    code,
    importers,
    airflowModules,
    find,
    scripts: new Set(pathsWith('creates').filter((path) => !code.has(path))),
    loaded: new Set(loaded.map(([path]) => path)),
    telling: reachable(pathsWith('isTelling'), importers),
  }
}

type Role = 'loaded' | 'module'

/** The import alone does not decide, because editors add one to DAG files by mistake. */
function isTestCode(path: string, text: string): boolean {
  if (!/^(?:import|from) (?:pytest|unittest)\b/m.test(text)) return false
  return TEST.test(path) || /\bdef test|TestCase\)|@pytest\.|["']plenum_check/.test(text)
}

function roleOf(path: string, text: string): Role | undefined {
  if (SETTINGS.test(path) || isTestCode(path, text)) return undefined
  const isInFolder = IN_DAG_FOLDER.test(path)
  const isTestFolder = /(?:^|\/)tests?\//.test(path.split(IN_DAG_FOLDER)[0]?.concat('/') ?? '')
  if (isTestFolder) return undefined
  if (HAS_DAG.test(text)) return 'loaded'
  if (TEST.test(path)) return undefined
  const knowsAirflow = IMPORTS_AIRFLOW.test(text)
  if (!isInFolder) return knowsAirflow && HAS_PART.test(text) ? 'module' : undefined
  // Skip standalone programs that a task launches, possibly in another image.
  const isProgram =
    text.includes('__main__') || /\/(?:docker|images?|scripts)\//.test(path.slice(path.search(IN_DAG_FOLDER)))
  if (!knowsAirflow && isProgram) return undefined
  return /(?:^|\/)plugins\//.test(path) ? 'loaded' : 'module'
}

function importsIn(text: string): string[] {
  return [...text.matchAll(IMPORT)].flatMap(([, from, list = '']) => {
    const names = list.replaceAll(/#.*|\bas\s+\w+/g, '').match(/[\w.*]+/g) ?? []
    return names.flatMap((name) => (from === undefined ? modulesOf(name) : modulesOf(from, name)))
  })
}

export function reachable(starts: Iterable<string>, edges: ReadonlyMap<string, readonly string[]>): Set<string> {
  const found = new Set(starts)
  for (const one of found) for (const next of edges.get(one) ?? []) found.add(next)
  return found
}
