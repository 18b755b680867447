/** What a repository says about a Helm release, whichever tool deploys it. */
import type { InlinePath } from './inline-values.ts'

export interface RepositoryFiles {
  readonly paths: readonly string[]
  read(path: string): string | undefined
}

/** A values file or, with `at`, values that are written inside another file. */
export interface ValuesSource {
  readonly file: string
  readonly at?: InlinePath
  /** Whether the tool renders `{{ … }}` in these values before Helm gets them. */
  readonly isTemplate?: boolean
}

/** Values that are not in the repository's plain YAML. `pattern` matches the files that a templated path may mean. */
export interface UnreadValues {
  readonly unread: string
  readonly pattern?: string
}

export type Layer = ValuesSource | UnreadValues

/** A single value, as `helm --set` takes it. `value` is undefined if it is computed. It may be a secret. */
export interface Parameter {
  readonly path: string
  readonly value: string | undefined
}

export interface Declaration {
  readonly tool: 'helm' | 'argo' | 'flux' | 'helmfile' | 'kustomize'
  /** The file that the tool starts from, such as the outermost kustomization. */
  readonly file: string
  /** Undefined if the name is missing, computed or given twice in different ways. */
  readonly release: string | undefined
  readonly namespace: string | undefined
  /** The chart's name, or its folder in the repository prefixed with `./`. */
  readonly chart: string
  /** The URL or name of the chart's repository. */
  readonly repository: string
  readonly version: string
  /** A later layer overrides an earlier one, and parameters override all layers. */
  readonly layers: readonly Layer[]
  readonly parameters: readonly Parameter[]
  /** Whether the last values file is the one that Plenum generates, which `layers` omits. */
  readonly listsGenerated?: boolean
}

export const GENERATED: RegExp = /\.plenum\.yaml$/

/** Returns the path of the values that Plenum generates for a release whose own values end with `file`. */
export function generatedBeside(file: string): string {
  return `${file.replace(/\.(?:ya?ml|json)$/, '')}.plenum.yaml`
}

/** Helm allows 53 characters in a release name. Flux shortens a longer name with a hash. */
export function literalName(text: string | undefined, maxLength: number = 53): string | undefined {
  return text !== undefined && text.length <= maxLength && /^[a-z\d](?:[a-z\d.-]*[a-z\d])?$/.test(text)
    ? text
    : undefined
}

export function literalNamespace(text: string | undefined): string | undefined {
  return literalName(text, 63)
}

/** Returns the value that all items have. */
export function agreed<T>(values: readonly T[]): T | undefined {
  return new Set(values).size === 1 ? values[0] : undefined
}

export function isComputed(text: string): boolean {
  return /\$|\{\{/.test(text)
}

export function fileLayer({ paths }: RepositoryFiles, path: string): Layer {
  if (paths.includes(path)) return { file: path }
  // A URL may contain a password.
  if (path.includes(':/')) return { unread: 'a values file that is given as a URL' }
  const pattern = path.replaceAll(/\$\{[^{}]*\}|\$+\w*/g, '*')
  return { unread: pattern, ...(pattern !== path && { pattern }) }
}
