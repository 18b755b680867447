/** Tells code that reads a name from text that only mentions it: comments, tests and files of other deployments. Pure. */
import type { CodeFile } from '../dags/index.ts'

const TEST =
  /(?:^|\/)(?:tests?\/|(?:test_[^/]*|[^/]*_test|conftest)\.py$|(?:pytest|tox)\.ini$|pyproject\.toml$|setup\.cfg$)/
/** Files of CI, of editors and of other ways to deploy. */
const DEPLOYS: readonly RegExp[] = [
  /(?:^|\/)\.(?:github|gitlab|circleci|devcontainer|vscode|idea)\//,
  /(?:^|\/)(?:k8s|kubernetes|helm|charts?|manifests|terraform|ansible)\/.*\.(?:ya?ml|json|tpl)$/,
  /(?:^|\/)(?:\.gitlab-ci|bitbucket-pipelines|azure-pipelines|cloudbuild|buildspec|Jenkinsfile)[^/]*$/,
  /(?:compose|values)[^/]*\.ya?ml$|\.(?:tf|tfvars|md|rst)$/,
  /env[^/]*[._-](?:example|sample|template|tpl|dist)$/,
]
const IN_CODE_FOLDER = /(?:^|\/)(?:dags|plugins|include)\//

/** Airflow parses a file in its DAG folder whatever its name is. */
export function isTest({ path, text }: CodeFile): boolean {
  return TEST.test(path) && !/\bDAG\(|@dag\b/.test(IN_CODE_FOLDER.test(path) ? text : '')
}

function isOtherDeployment({ path, text }: CodeFile): boolean {
  if (IN_CODE_FOLDER.test(path) || path.endsWith('.py')) return false
  return DEPLOYS.some((pattern) => pattern.test(path)) || (/\.ya?ml$/.test(path) && /^apiVersion:/m.test(text))
}

/** The files that may read Airflow's environment, without their comments. */
export function readingCode(files: readonly CodeFile[]): CodeFile[] {
  return files
    .filter((file) => !isTest(file) && !isOtherDeployment(file))
    .map(({ path, text }) => ({ path, text: withoutComments(path, text) }))
}

/** The files that may describe pods: code, and Kubernetes manifests. */
export function podFilesIn(files: readonly CodeFile[]): CodeFile[] {
  const isManifest = (file: CodeFile): boolean =>
    /\.(?:ya?ml|json)$/.test(file.path) && /^\s*"?apiVersion"?:/m.test(file.text) && !isTest(file)
  return [...readingCode(files.filter((file) => !isManifest(file))), ...files.filter(isManifest)]
}

const STRING = String.raw`"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`
const LONG_STRING = String.raw`"""[^]*?"""|'''[^]*?'''`
/** A long string at the start of a file, or on the line after `def …:` or `class …:`. */
const DOCSTRING = String.raw`(?:^|(?<=\)(?: *->[^\n]+)?:|\bclass \w+:)[ \t\r]*\n)\s*(?:${LONG_STRING})`
/** The first group is what stays. */
const PYTHON = new RegExp(`${DOCSTRING}|(${LONG_STRING}|${STRING})|#.*`, 'g')
const SQL = new RegExp(String.raw`(${STRING})|--.*`, 'g')
const OTHER = new RegExp(String.raw`(${STRING})|(?<!\S)#.*`, 'g')

export function withoutComments(path: string, text: string): string {
  return text.replaceAll(path.endsWith('.py') ? PYTHON : path.endsWith('.sql') ? SQL : OTHER, '$1')
}
