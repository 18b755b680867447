/**
 * Parses an env file in the `raw` format, as `docker run --env-file` does: `NAME=value`, where the value is the rest of
 * the line. Quotes, trailing comments and interpolation are not supported. A name without a value gets its value from
 * the environment.
 */
import { sensitive } from '../../../base/sensitive/index.ts'
import { isRestOfValue, REST_OF_VALUE } from '../rest-of-value.ts'
import { NO_TRACE, passedThrough, type TraceOf } from '../variable-trace.ts'
import type { EnvFileContent, EnvFileProblem, EnvFileValue } from './env-file.ts'
import type { Lookup } from './interpolation.ts'

export function parseRawEnvFile(text: string, lookup: Lookup, traceOf: TraceOf): EnvFileContent {
  const values = new Map<string, EnvFileValue>()
  const problems: EnvFileProblem[] = []
  let brokenLine = -1
  const lines = text.split('\n')
  for (const [index, whole] of lines.entries()) {
    const line = index + 1
    const statement = whole.replace(/\r$/, '').trimStart()
    if (statement === '' || statement.startsWith('#')) continue
    const equals = statement.indexOf('=')
    const name = equals === -1 ? statement : statement.slice(0, equals)
    const value = equals === -1 ? lookup(name) : statement.slice(equals + 1)
    if (name === '' || /\s/.test(name)) {
      problems.push({ line, name: undefined, text: 'line skipped: expected NAME=value' })
      brokenLine = line
    } else if (value === undefined) {
      brokenLine = line
    } else if (isRestOfValue(name, value, { isBroken: brokenLine === line - 1, text: lines[index - 1] })) {
      problems.push({ line, name: undefined, text: REST_OF_VALUE })
    } else {
      const trace = equals === -1 ? passedThrough(traceOf(name), value) : NO_TRACE
      values.set(name, { value: sensitive(value), line, lastLine: line, hasUnset: false, trace })
    }
  }
  return { values, problems }
}
