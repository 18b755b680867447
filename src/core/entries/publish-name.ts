/** Brings one environment variable's line in Vault's lists in line with plenum.yaml, after a command has changed it. */
import { plenum } from '../../base/findings/command-line.ts'
import { declaredLists, listChanges } from '../env-files/list-lines.ts'
import type { Hub } from '../../hub/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { compareLists, publishLists } from '../apply/env-var-lists.ts'
import type { Session } from './find.ts'

interface ChangedName {
  /** The hub after the command's edits. */
  readonly hub: Hub
  readonly project: string | undefined
  /** The variable's name, and its new one after a rename. */
  readonly names: readonly string[]
  readonly isEdited: boolean
}

/** Returns what the user must know before a restart helps. @throws {CommandError | VaultError} */
export async function publishName(session: Session, { hub, project, names, isEdited }: ChangedName): Promise<string[]> {
  const at = { ...session, hub }
  const scope = (line: { name: string; project: string }): boolean =>
    line.project === project && names.includes(line.name)
  const order = { project, scope, isPending: true }
  const lists = await unlessDenied(() => compareLists(at, order))
  const isDue =
    lists === 'hidden' ? isEdited : lists.some(({ stored = [], next }) => listChanges(stored, next).length > 0)
  if (!isDue) return []
  const isFirst = await unlessDenied(() => publishLists(at, order))
  const [name = ''] = names.slice(-1)
  if (isFirst === 'hidden')
    return [`your login may not publish names, so ${name} waits for the next ${plenum('apply')}: commit plenum.yaml`]
  if (!isFirst || session.target.kind !== 'remote' || declaredLists(hub, project).size === 0) return []
  return [
    `Airflow cannot learn names from this Vault yet: run ${plenum('apply')}, and give Airflow its new files once, unless its host has joined (docs/reference/environment-variables.md#the-first-variable)`,
  ]
}
