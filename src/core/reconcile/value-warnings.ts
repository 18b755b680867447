/**
 * Warns if a plan writes malformed values. This is only a warning, because an error would stop a pipeline or leave an
 * import incomplete.
 */
import { SNOWFLAKE_PASSWORD, snowflakeKeyAdvice } from '../../airflow/snowflake.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import {
  assembleData,
  type DeclaredEntry,
  type Hub,
  problemsOfResolved,
  type ResolvedEntry,
  type ValueProblem,
} from '../../hub/index.ts'
import { hasSnowflakePassword } from '../../hub/value-problems.ts'
import { addressOf, type Plan } from '../plan/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'

export function warnOfMalformedValues(
  { airflow }: Hub,
  { changes }: Plan,
  resolved: readonly ResolvedEntry[],
  observer: Observer,
): void {
  const written = new Set(
    changes.flatMap(({ action, address }) => (['create', 'update'].includes(action) ? address : [])),
  )
  for (const one of resolved.filter(({ entry }) => written.has(addressOf(entry.kind, entry.id)))) {
    for (const problem of problemsOfResolved(one, undefined, airflow)) warnOfValue(observer, one.entry, problem)
    const values = [...one.fields].map(
      ([name, field]) => [name, field.kind === 'value' ? field.value : sensitive('unknown')] as const,
    )
    const id = visible(one.entry.id)
    if (
      one.entry.rotate?.by !== 'snowflake' &&
      hasSnowflakePassword(one.entry, assembleData(one.entry.kind, new Map(values)))
    )
      warn(observer, `connection ${id} ${SNOWFLAKE_PASSWORD}`, snowflakeKeyAdvice(id), 'snowflake-password-login')
  }
}

export function warnOfValue(observer: Observer, { kind, id }: DeclaredEntry, { text, hint }: ValueProblem): void {
  warn(observer, `${kind} ${visible(id)}: ${text}`, hint, 'value-malformed')
}
