/**
 * Ensures that a task with its own Python can still import Airflow. Such a task inherits AIRFLOW__SECRETS__BACKEND, so
 * it needs the HashiCorp provider if it has Airflow. Pure.
 */
import { posix } from 'node:path'
import type { TaskPython } from '../../../../sources/dags/index.ts'
import { splice } from '../../../../base/text/edit.ts'
import type { Draft } from '../../model/draft.ts'
import { bringsAirflow, isProvider, PROVIDER, requirementsIn, requireProvider } from '../../model/provider.ts'
import { NotWirable, rerunAdopt } from '../../model/step.ts'

export interface TaskOptions {
  /** The paths of the project's files. */
  readonly paths: readonly string[]
  readonly editsCode: boolean
}

/** The provider is not pinned, because the task's Airflow may have another version than the hub's. @throws {NotEditable} */
export function provideTasks(draft: Draft, tasks: readonly TaskPython[], { paths, editsCode }: TaskOptions): void {
  const ends = new Map<string, NonNullable<TaskPython['listEnd']>>()
  for (const { file, line, kind, requirements, listEnd } of tasks) {
    const where = `${file}:${line}`
    const lists = requirements.flatMap((one) => (one.is === 'file' ? [findList(one.path, file, paths)] : []))
    const found = lists.filter((path) => path !== undefined)
    const packages = [
      ...requirements.flatMap((one) => (one.is === 'package' ? one.name : [])),
      ...found.flatMap((path) => requirementsIn(draft, path)),
    ]
    const hasAirflow = packages.some(bringsAirflow)
    const isOpen = found.length < lists.length || requirements.some(({ is }) => is === 'unknown')
    if (packages.some(isProvider) || (!hasAirflow && kind !== 'external' && !(isOpen && kind === 'isolated'))) continue
    const list = found.find((path) => requirementsIn(draft, path).some(bringsAirflow))
    if (list !== undefined) requireProvider(draft, list, undefined)
    else if (hasAirflow && listEnd !== undefined && editsCode) ends.set(`${listEnd.file}:${listEnd.at}`, listEnd)
    else if (kind === 'isolated')
      throw new NotWirable(
        `the task at ${where} has its own virtualenv, which ${hasAirflow ? 'has' : 'may have'} Airflow and would inherit the Vault backend. Add "${PROVIDER}" to its requirements. If it looks up no connections or variables, you can pass env_vars={"AIRFLOW__SECRETS__BACKEND": ""} instead`,
        [rerunAdopt()],
      )
    else
      draft.remarks.push({
        where,
        text: `if this task's Python has Airflow, it also needs ${PROVIDER}, or the task will fail`,
      })
  }
  // Insert from the end, so that the offsets stay valid. No line is added, because findings refer to line numbers.
  for (const { file, at } of [...ends.values()].sort((a, b) => b.at - a.at)) {
    const text = draft.read(file)
    const quote = text[at - 1] === "'" ? "'" : '"'
    draft.write(file, splice(text, at, at, `, ${quote}${PROVIDER}${quote}`))
    draft.remarks.push({ where: file, text: `a task's virtualenv has Airflow, so it also gets ${PROVIDER}` })
  }
}

/** Airflow looks for the file next to the DAG, then in `template_searchpath`. An absolute path is in the container. */
function findList(path: string, dag: string, paths: readonly string[]): string | undefined {
  const beside = posix.join(posix.dirname(dag), path)
  if (paths.includes(beside)) return beside
  const matches = paths.filter((one) =>
    path.startsWith('/') ? path.endsWith(`/${one}`) : `/${one}`.endsWith(`/${path}`),
  )
  // For /opt/airflow/dags/requirements.txt, prefer dags/requirements.txt to requirements.txt.
  if (path.startsWith('/')) return matches.sort((a, b) => b.length - a.length).find((one) => one.includes('/'))
  return matches.length === 1 ? matches[0] : undefined
}
