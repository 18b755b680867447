/**
 * Plain data that describes how DAG code uses connections, variables and secrets. It contains names and locations,
 * never values.
 */
import type { FilePosition } from '../../base/findings/index.ts'
import type { Cache } from '../../base/system/cache.ts'

export interface CodeFile {
  /** The path relative to the project, with `/` separators. */
  readonly path: string
  /**
   * The file's content. This can be a getter that reads the file on demand: the analysis does not keep the text in
   * memory.
   */
  readonly text: string
  /** Set if the file cannot be parsed, and `text` only lists some of its words. See `excerpt.ts`. */
  readonly isExcerpt?: boolean
}

/** A file or folder that is mounted or copied to where Airflow imports code from. */
export interface CodeMount {
  /** The path relative to the project. Empty for the project itself. */
  readonly source: string
  /** The DAG folder, the plugins folder, or any other folder on Python's path. */
  readonly root: 'dags' | 'plugins' | 'path'
  /** The path relative to the root. Empty for the root itself. */
  readonly target: string
}

export interface ReadCodeOptions {
  readonly mounts?: readonly CodeMount[] | undefined
  /** Saves parsing the files that are unchanged since an earlier run. */
  readonly cache?: Cache | undefined
  /** Counts the files that are parsed. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
}

/** A range of offsets in a file. */
export interface TextSpan {
  readonly file: string
  readonly start: number
  readonly end: number
}

export interface Step extends FilePosition {
  /** Whether the code runs every time Airflow parses a DAG file. */
  readonly atParseTime: boolean
}

/** A location in the code that uses a connection, a variable or an environment variable. */
export interface Use extends Step {
  readonly kind: 'connection' | 'variable' | 'environment'
  /** The id, with `*` for any part that is only known at run time, as in `*_key`. */
  readonly id: string
  /**
   * How the code uses the id. `read` fetches the value directly, `named` passes the id to an operator or hook,
   * `template` is a Jinja reference, and `written` changes the value. `listed` finds the variable among the rows of
   * Airflow's database, where no secrets backend is asked.
   */
  readonly how: 'read' | 'named' | 'template' | 'written' | 'listed'
  /** The name of the function, operator or hook that uses the id. */
  readonly by: string
  readonly hasDefault: boolean
  /** The Python variable or keyword argument that receives the value. */
  readonly into?: string | undefined
  /** The keys that the code reads from a JSON variable. */
  readonly keys?: readonly string[] | undefined
  /**
   * Set if the id is passed to one of the project's helper functions, which does the lookup. In that case, the `by`
   * field is the helper's name and the `how` field is `'named'`.
   */
  readonly isWrapped?: boolean | undefined
  /**
   * Set if the id is computed inside a function that has parameters. The calls to that function may reveal the actual
   * id.
   */
  readonly isOpen?: boolean | undefined
  /** Set if this code is in a script that creates connections or variables. Airflow does not load such scripts. */
  readonly isInScript?: boolean | undefined
  /**
   * If the code writes a hard-coded secret, the location of that string literal. The secret is a password, a URI or a
   * variable's value.
   */
  readonly literal?: TextSpan | undefined
  /**
   * The ids of the DAGs defined in this file. If the file defines no DAGs, the ids of the DAGs in the files that import
   * it.
   */
  readonly dags: readonly string[]
}

/** What a failure handler looks up. The position is where the handler is set. */
export interface AlertUse extends FilePosition {
  /** `email` stands for Airflow's own e-mail, whose connection is a setting. */
  readonly kind: 'connection' | 'variable' | 'email'
  /** With `*` for any part that is only known at run time. */
  readonly id: string
}

/** A location where a secret ends up stored in plaintext. */
export interface Leak extends Step {
  readonly to: 'templated-argument' | 'xcom' | 'log' | 'environment'
  /** A description of the secret, such as `the variable kiln_token`. */
  readonly secret: string
  /** The argument, function or environment variable through which the secret leaks. */
  readonly through: string
}

/** A location where the project calls a secret store's client directly. */
export interface OwnClient extends Step {
  readonly store: string
}

/** A task that runs in a Python of its own, and inherits Airflow's settings from the environment. */
export interface TaskPython extends FilePosition {
  /** An `isolated` virtualenv has only its requirements. A plain `virtualenv` also sees the system's packages. */
  readonly kind: 'isolated' | 'virtualenv' | 'external'
  readonly requirements: readonly TaskRequirement[]
  /** If the requirements are a list in the code, the offset after its last item. */
  readonly listEnd?: { readonly file: string; readonly at: number } | undefined
}

export type TaskRequirement =
  /** The name includes any extras, but no version. */
  | { readonly is: 'package'; readonly name: string }
  | { readonly is: 'file'; readonly path: string }
  | { readonly is: 'unknown' }

/** A task that calls the Kubernetes API, such as a KubernetesPodOperator. */
export interface Launch extends FilePosition {
  readonly kind: 'pods' | 'jobs' | 'other'
  /** The file whose DAG gets the task. Undefined if no file was seen to run this code when it is loaded. */
  readonly dagFile: string | undefined
  readonly given: LaunchArguments
}

/** Some of a task's arguments: a name, `True`, `False`, or `*` for anything else. The key `**` stands for unknown ones. */
export type LaunchArguments = Readonly<Record<string, string>>

export interface DagFacts {
  /**
   * The paths of the DAG files, the plugins, and the modules that they import. The lists below describe what was found
   * in these files and in template files. `uses` also covers scripts.
   */
  readonly files: readonly string[]
  readonly uses: readonly Use[]
  readonly alerts: readonly AlertUse[]
  readonly leaks: readonly Leak[]
  readonly clients: readonly OwnClient[]
  readonly taskPythons: readonly TaskPython[]
  readonly launches: readonly Launch[]
  /** The first syntax error in each invalid file. The rest of such a file is still analyzed as far as possible. */
  readonly unparsed: readonly FilePosition[]
  /** The mounts that imports were resolved with. */
  readonly mounts: readonly CodeMount[]
}
