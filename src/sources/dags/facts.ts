/** What DAG code does with connections, variables and secrets, as plain data. It holds names and places, never values. */
import type { FilePlace } from '../../base/findings/index.ts'

export interface CodeFile {
  /** Relative to the project, with `/`. */
  readonly path: string
  /** It is not kept, so it may be a getter that reads the file. */
  readonly text: string
}

/** Offsets in the text of a file. */
export interface TextSpan {
  readonly file: string
  readonly start: number
  readonly end: number
}

export interface Step extends FilePlace {
  /** Whether it runs each time that Airflow loads a DAG file. */
  readonly atParseTime: boolean
}

/** One place that needs a connection, a variable or a name of the environment. */
export interface Use extends Step {
  readonly kind: 'connection' | 'variable' | 'environment'
  /** What is only known at run time is `*`, as in `*_key`. */
  readonly id: string
  /** `read` asks for the value here; `named` hands the id to an operator or hook; `template` is Jinja. */
  readonly how: 'read' | 'named' | 'template' | 'written'
  /** The function, operator or hook. */
  readonly by: string
  readonly hasDefault: boolean
  /** The name or keyword that takes the value. */
  readonly into?: string | undefined
  /** The keys that the code takes from a variable of JSON. */
  readonly keys?: readonly string[] | undefined
  /** The read happens inside `by`, a function of the project that gets the id here. `how` is then `named`. */
  readonly isWrapped?: boolean | undefined
  /** The id is computed in a function with parameters, so its callers may know it. */
  readonly isOpen?: boolean | undefined
  /** The place is in a script that creates connections or variables. Airflow does not load such a file. */
  readonly isInScript?: boolean | undefined
  /** For a write: the string literal that gives the password, the URI or the value of a secret variable. */
  readonly literal?: TextSpan | undefined
  /** The DAGs of this file, or else of the files that import it. */
  readonly dags: readonly string[]
}

/** A secret that reaches a place where it is kept in clear. */
export interface Leak extends Step {
  readonly to: 'templated-argument' | 'xcom' | 'log' | 'environment'
  /** For people: `the variable kiln_token`. */
  readonly secret: string
  /** The argument, function or name of the environment. */
  readonly through: string
}

/** A client of a secret store that the project drives itself. */
export interface OwnClient extends Step {
  readonly store: string
}

export interface DagFacts {
  /** The paths of DAG files, plugins and the modules that they import. The lists below are about these and templates, and `uses` also about scripts. */
  readonly files: readonly string[]
  readonly uses: readonly Use[]
  readonly leaks: readonly Leak[]
  readonly clients: readonly OwnClient[]
  /** The first syntax error of each file that has one. The rest of such a file is read as far as possible. */
  readonly unparsed: readonly FilePlace[]
}
