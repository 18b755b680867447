/** Decides which tests `npm run check` runs for a set of changed files. Pure. */
import { posix } from 'node:path'

/** A change to one of these can change the result of any test. */
const GLOBAL =
  /^(?:package(?:-lock)?\.json|tsconfig.*|vitest\.config\.ts|bin\/.*|scripts\/(?:setup|build.*|write-bundle)\.mjs|test\/(?:build|cpu-time|restore|seed)\.helper\.ts)$/

/** A quoted path: in an import, or of a script, fixture or folder that the file opens. */
const PATH = /'(\.\.?\/[^'\n]*[^'./\n]|[\w-][\w./-]*\.(?:py|mjs|sh|json|md))\/?'/g

/** The modules of this package import each other, so a change to one counts as a change to the file that reads them. */
const PYTHON_MODULE = /^python\/airflow-plugin\/src\/.*\.py$/
const PYTHON_READER = 'src/base/system/python-package.ts'

/**
 * Returns the test files that depend on a changed file, directly or through others. `sources` maps the path of each
 * script in the project to its text.
 */
export function affectedTests(changed, sources) {
  const tests = [...sources.keys()].filter(isTest)
  if (changed.some((file) => GLOBAL.test(file))) return tests
  const users = usersByPath(sources)
  const reached = new Set(changed.flatMap(withFolders))
  if (changed.some((file) => PYTHON_MODULE.test(file))) reached.add(PYTHON_READER)
  for (const file of reached) for (const user of users.get(file) ?? []) reached.add(user)
  const folders = [...new Set([...[...reached].flatMap(foldersThatRun), ...changed.flatMap(foldersThatRead)])]
  return tests.filter((file) => reached.has(file) || folders.some((folder) => file.startsWith(folder)))
}

const isTest = (file) => /^(?:src|test)\/.*\.test\.ts$/.test(file)

function usersByPath(sources) {
  const users = new Map()
  for (const [file, text] of sources)
    for (const [, path] of text.matchAll(PATH)) {
      const target = posix.join(posix.dirname(file), path)
      users.set(target, (users.get(target) ?? new Set()).add(file))
    }
  return users
}

/** A test may copy a whole folder, such as an example. A folder of `src` is only scanned, by tests that always run. */
function withFolders(file) {
  return file.startsWith('src/') ? [file] : file.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/'))
}

/** Tests that run the command or open the web UI import none of its code, so they are found by their folder. */
function foldersThatRun(file) {
  if (/\.(?:test|helper|case)\.ts$/.test(file)) return []
  if (['Dockerfile', '.dockerignore'].includes(file)) return ['test/containers/']
  if (file.startsWith('src/cli/')) return ['test/cli/', 'test/containers/']
  const [, folder] = /^(?:src\/)?(features\/[^/]+|web|python)\//.exec(file) ?? []
  return folder === undefined ? [] : [`test/${folder}/`]
}

/** The path of a fixture is often computed, so a changed one selects the suite that it is stored in. */
function foldersThatRead(file) {
  return file.endsWith('.ts') ? [] : (/^test\/(?:features\/)?[^/]+\//.exec(file) ?? [])
}
