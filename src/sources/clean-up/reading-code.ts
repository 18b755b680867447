/**
 * Distinguishes code that may read a variable from text that only mentions it, such as comments, tests and files for
 * other deployments. Pure.
 */
import { F_STRING } from '../dags/f-strings.ts'
import type { CodeFile } from '../dags/index.ts'

const TEST =
  /(?:^|\/)(?:tests?\/|(?:test_[^/]*|[^/]*_test|conftest)\.py$|(?:pytest|tox)\.ini$|pyproject\.toml$|setup\.cfg$)/
/** Path patterns for files that belong to CI, editors or other deployment methods. */
const DEPLOYS: readonly RegExp[] = [
  /(?:^|\/)\.(?:github|gitlab|circleci|devcontainer|vscode|idea)\//,
  /(?:^|\/)(?:k8s|kubernetes|helm|charts?|manifests|terraform|ansible)\/.*\.(?:ya?ml|json|tpl)$/,
  /(?:^|\/)(?:\.gitlab-ci|bitbucket-pipelines|azure-pipelines|cloudbuild|buildspec|Jenkinsfile)[^/]*$/,
  /(?:compose|values)[^/]*\.ya?ml$|\.(?:tf|tfvars|md|rst)$/,
  /env[^/]*[._-](?:example|sample|template|tpl|dist)$/,
]
const IGNORE_FILE = /(?:^|\/)\.\w+ignore$|\.dockerignore$/
const IN_CODE_FOLDER = /(?:^|\/)(?:dags|plugins|include)\//

/**
 * Checks whether a file is a test. A file under `dags/`, `plugins/` or `include/` that defines a DAG never counts as a
 * test, because Airflow parses it regardless of its name.
 */
export function isTest({ path, text }: CodeFile): boolean {
  return TEST.test(path) && !/\bDAG\(|@dag\b/.test(IN_CODE_FOLDER.test(path) ? text : '')
}

function isOtherDeployment({ path, text }: CodeFile): boolean {
  if (IN_CODE_FOLDER.test(path) || path.endsWith('.py')) return false
  return DEPLOYS.some((pattern) => pattern.test(path)) || (/\.ya?ml$/.test(path) && /^apiVersion:/m.test(text))
}

/** Returns the files that may read Airflow's environment, with comments stripped. */
export function readingCode(files: readonly CodeFile[]): CodeFile[] {
  return files
    .filter((file) => !isTest(file) && !isOtherDeployment(file) && !IGNORE_FILE.test(file.path))
    .map(({ path, text }) => ({ path, text: withoutComments(path, text) }))
}

/** Returns the files that may define pods: code and Kubernetes manifests. */
export function podFilesIn(files: readonly CodeFile[]): CodeFile[] {
  const isManifest = (file: CodeFile): boolean =>
    /\.(?:ya?ml|json)$/.test(file.path) && /^\s*"?apiVersion"?:/m.test(file.text) && !isTest(file)
  return [...readingCode(files.filter((file) => !isManifest(file))), ...files.filter(isManifest)]
}

const STRING = String.raw`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`
const LONG_STRING = String.raw`"""[^]*?"""|'''[^]*?'''`
/** Matches a triple-quoted string at the start of a file, or on the line after `def …:` or `class …:`. */
const DOCSTRING = String.raw`(?:^|(?<=\)(?: *->[^\n]+)?:|\bclass \w+:)[ \t\r]*\n)\s*(?:${LONG_STRING})`
/**
 * Patterns for stripping comments. They also match string literals, in the first group, so that the text of a string is
 * never mistaken for a comment.
 */
const PYTHON = new RegExp(`${DOCSTRING}|(${F_STRING}|${LONG_STRING}|${STRING})|#.*`, 'g')
const SQL = new RegExp(String.raw`(${STRING})|--.*`, 'g')
const OTHER = new RegExp(String.raw`(${STRING})|(?<!\S)#.*`, 'g')

export function withoutComments(path: string, text: string): string {
  return text.replaceAll(path.endsWith('.py') ? PYTHON : path.endsWith('.sql') ? SQL : OTHER, '$1')
}
