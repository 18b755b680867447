/**
 * Plain data that describes how DAG code uses connections, variables and secrets. It contains names and locations,
 * never values.
 */
import type { FilePosition } from '../../base/findings/index.ts'

export interface CodeFile {
  /** The path relative to the project, with `/` separators. */
  readonly path: string
  /** The file's content. It is not retained after use, so it may be a getter that reads the file. */
  readonly text: string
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
   * `read` fetches the value directly, `named` passes the id to an operator or hook, and `template` is a Jinja
   * reference.
   */
  readonly how: 'read' | 'named' | 'template' | 'written'
  /** The name of the function, operator or hook that uses the id. */
  readonly by: string
  readonly hasDefault: boolean
  /** The Python variable or keyword argument that receives the value. */
  readonly into?: string | undefined
  /** The keys that the code reads from a JSON variable. */
  readonly keys?: readonly string[] | undefined
  /**
   * Set if this code passes the id to a wrapper, which is a project function that performs the read. `by` is then the
   * wrapper's name, and `how` is `named`.
   */
  readonly isWrapped?: boolean | undefined
  /** Set if the id is computed in a function with parameters, so the actual id may be known at its call sites. */
  readonly isOpen?: boolean | undefined
  /** Set if the use is in a script that creates connections or variables. Airflow does not load such scripts. */
  readonly isInScript?: boolean | undefined
  /** For a write, the location of the string literal that contains the password, URI or secret variable's value. */
  readonly literal?: TextSpan | undefined
  /**
   * The ids of the DAGs defined in this file. If the file defines no DAGs, the ids of the DAGs in the files that import
   * it.
   */
  readonly dags: readonly string[]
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

export interface DagFacts {
  /**
   * The paths of the DAG files, the plugins, and the modules that they import. The other lists in this type cover these
   * files and any template files. `uses` also covers scripts.
   */
  readonly files: readonly string[]
  readonly uses: readonly Use[]
  readonly leaks: readonly Leak[]
  readonly clients: readonly OwnClient[]
  /** The first syntax error in each invalid file. The rest of such a file is still analyzed as far as possible. */
  readonly unparsed: readonly FilePosition[]
}
