/** Collects the ids to look up. Airflow's interface for secrets backends has no way to list them. */
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { isCodeFile } from '../../../sources/dags/index.ts'
import { type Finding, isSelected } from '../../../sources/read/index.ts'
import { isExact, splitPattern } from '../../../sources/read/patterns.ts'
import { gatherFacts, projectFiles } from '../../doctor/index.ts'
import type { ImportOptions } from '../options.ts'

const KINDS = ['connection', 'variable'] as const

interface WantedId {
  readonly kind: (typeof KINDS)[number]
  readonly id: string
}

export interface WantedIds {
  readonly ids: readonly WantedId[]
  /** The user's arguments: `ID`, `connection:ID` or `variable:ID`. */
  readonly named: readonly string[]
  /** Warnings about code whose ids are unknown. */
  readonly gaps: readonly Finding[]
}

export const NAME_IDS = 'pass further ids as arguments, such as connection:warehouse or variable:region'

/** @throws {CommandError} */
export async function wantedIds(
  { hub, env }: OpenHub,
  named: readonly string[],
  { dags, compose, only = [], except = [] }: ImportOptions,
): Promise<WantedIds> {
  const given = named.flatMap(parseId)
  const files = projectFiles(dags ?? compose ?? hub.folder, env.all())
  const code = (await gatherFacts(files)).dags
  const uses = code.uses.flatMap(({ kind, ...use }) => (kind === 'environment' ? [] : { ...use, kind }))
  const declared = hub.entries.flatMap(({ kind, id, external }) => (external && kind !== 'secret' ? { kind, id } : []))
  const ids = [...given, ...uses.filter(({ id }) => !id.includes('*')), ...declared]
  if (ids.length === 0)
    throw usageError(
      `no connection or variable ids found in the DAG code in ${files.folder}`,
      `specify the DAG folder with --dags, or ${NAME_IDS}`,
    )
  const gaps = [
    ...(code.files.length + uses.length > 0 ? [] : [gap(shown(files.folder), 'no DAG code found (see --dags)')]),
    ...uses
      .filter(({ id }) => id.includes('*'))
      .map(({ kind, id, file, line }) => gap(`${file}:${line}`, `the ${kind} id ${id} is computed at run time`)),
    ...code.unparsed.map(({ file, line }) => gap(`${file}:${line}`, 'a syntax error may hide ids')),
    ...[...files.unread].flatMap(([path, why]) =>
      isCodeFile(path) || !files.paths.includes(path) ? gap(path, `not searched for ids: ${why}`) : [],
    ),
  ]
  return { ids: ids.filter(({ kind, id }) => isSelected([id], kind, { only, except })), named, gaps }
}

function gap(where: string, text: string): Finding {
  return { severity: 'warning', code: 'import-backend-unseen', where, id: undefined, text, hint: NAME_IDS }
}

function parseId(argument: string): WantedId[] {
  const { only, text: id } = splitPattern(argument)
  const kinds = KINDS.filter((kind) => kind === (only ?? kind))
  if (kinds.length > 0 && isExact(id) && /^[^:\p{Cc}]+$/u.test(id)) return kinds.map((kind) => ({ kind, id }))
  throw usageError(
    `invalid id "${visible(argument)}": expected ID, connection:ID or variable:ID`,
    "write each id in full, without the backend's prefix: a secrets backend cannot be searched",
  )
}
