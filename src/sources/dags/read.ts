/**
 * Finds how a project's DAG code uses connections, variables and secrets, file by file. When Airflow loads a file, the
 * file's top level runs at parse time. Any code that the top level reaches through calls and imports also counts as
 * running at parse time.
 */
import type { AlertUse, CodeFile, CodeMount, DagFacts, ReadCodeOptions, Use } from './facts.ts'
import { placeLaunches } from './launches.ts'
import { IN_DAG_FOLDER, mountedPath } from './mounts.ts'
import { placesIn } from './positions.ts'
import { readPython } from './read-python.ts'
import { listing, SELECTS_VARIABLES } from './references.ts'
import { reachable } from './survey.ts'
import { isYamlDag, mentionsInJinja, readYamlDag } from './templates.ts'
import type { FilePosition } from '../../base/findings/index.ts'

export function isCodeFile(path: string): boolean {
  return /\.(?:py|ya?ml|sql|hql|sh|json|html|j2|jinja2?)$/.test(path)
}

export async function readDagCode(given: Iterable<CodeFile>, options: ReadCodeOptions = {}): Promise<DagFacts> {
  const { mounts = [] } = options
  const files = [...given].filter(({ path, isExcerpt }) => isCodeFile(path) && !isExcerpt)
  const python = files.filter(({ path }) => path.endsWith('.py'))
  const { project, read } = await readPython(python, options)
  const others = files.filter(({ path }) => !path.endsWith('.py')).map((file) => readOther(file, mounts))
  const all = [...read].flatMap(([path, file]) => (project.scripts.has(path) ? [] : file))
  const tops = [...read].flatMap(([path, { top }]) => (project.loaded.has(path) ? top : []))
  const calls = new Map(all.flatMap(({ runs }) => [...runs]))
  const parseTime = reachable(tops, calls)
  const tasks = new Set(all.flatMap((one) => one.tasks))
  const timed = <T extends { scope: string }>({ scope, ...fact }: T) =>
    Object.assign(fact, { atParseTime: parseTime.has(scope) })
  const uses = [...read].flatMap(([path, file]): Use[] => {
    if (project.scripts.has(path))
      return file.uses.filter(({ id }) => id !== '*').map((use) => ({ ...timed(use), dags: [], isInScript: true }))
    const owners = file.dags.length > 0 || file.uses.length === 0 ? [path] : [...reachable([path], project.importers)]
    const dags = [...new Set(owners.flatMap((owner) => read.get(owner)?.dags ?? []))]
    return file.uses
      .map((use) => Object.assign(timed(use), { dags }))
      .sort((a, b) => a.line - b.line || a.column - b.column)
  })
  return {
    files: [...project.code],
    uses: [...uses, ...others.flatMap((one) => one.uses)],
    alerts: [...all, ...others].flatMap(({ alerts = [] }) => alerts),
    leaks: all.flatMap(({ leaks }) =>
      leaks.filter((one) => one.through !== 'return' || tasks.has(one.scope)).map(timed),
    ),
    clients: all.flatMap(({ clients }) => clients.map(timed)),
    taskPythons: all.flatMap(({ taskPythons }) => taskPythons),
    launches: placeLaunches(read, project.loaded, calls),
    unparsed: [...all, ...others].flatMap(({ error }) => error ?? []),
    mounts,
  }
}

function readOther(
  file: CodeFile,
  mounts: readonly CodeMount[],
): { readonly uses: Use[]; readonly alerts?: AlertUse[]; readonly error?: FilePosition | undefined } {
  const { path } = file
  const isYaml = /\.ya?ml$/.test(path)
  const isTemplate = IN_DAG_FOLDER.test(mountedPath(path, mounts)) || /(?:^|\/)include\/|\.sql$/.test(path)
  if ((!isYaml && !isTemplate) || /^tests?\//.test(path)) return { uses: [] }
  const { text } = file
  const placeOf = placesIn(path, text)
  const { mentions, dags, errorAt } =
    isYaml && isYamlDag(text)
      ? readYamlDag(text)
      : { mentions: isTemplate ? [...mentionsInJinja(text)] : [], dags: [], errorAt: undefined }
  const query = path.endsWith('.sql') ? text.search(SELECTS_VARIABLES) : -1
  const all = query < 0 ? mentions : [...mentions, { ...listing('SQL'), at: query }]
  const callbacks = dags.length === 0 ? [] : [...text.matchAll(/^[ \t]*on_(?:failure|retry)_callback\w*:/gm)]
  return {
    alerts: callbacks.map(({ index }) => ({ kind: 'connection', id: '*', ...placeOf(index) })),
    uses: all.map(({ at, ...one }) => ({ ...one, ...placeOf(at), atParseTime: one.how === 'read', dags })),
    error: errorAt === undefined ? undefined : placeOf(errorAt),
  }
}
