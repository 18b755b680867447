/** Finds what needs a key of a chart's values, other than Airflow's own processes. Pure. */
import { SKIP_VARIABLE } from '../../../../airflow/env-vars.ts'
import type { Json } from '../../../../base/sensitive/index.ts'
import { isMapping, valueAt, withValue } from '../../../../hub/value.ts'
import { podFilesIn, withoutComments } from '../../../../sources/clean-up/index.ts'
import { keyUser } from '../../../../sources/clean-up/other-uses.ts'
import type { CodeFile } from '../../../../sources/dags/index.ts'
import type { Part } from '../../../../sources/read/found.ts'
import { hasWord } from '../other-readers.ts'

/** The values that define the variables of the containers in which tasks run. */
const DEFINITIONS = [
  ...['env', 'secret', 'extraEnv', 'extraEnvFrom', 'extraSecrets', 'extraConfigMaps'].map((key) => [key]),
  ...[[], ['celery'], ['kubernetes']].map((level) => ['workers', ...level, 'env']),
]

const OF_DATABASE_CLIENTS = ['PGPASSWORD', 'PGPASSFILE', 'PGSSLKEY', 'MYSQL_PWD']

/** `parts` are the variable's definitions, and the keys of Secrets that they refer to. */
export function otherKeyUser(
  name: string,
  parts: readonly Pick<Part, 'holder' | 'name'>[],
  values: Json,
  code: readonly CodeFile[],
): string | undefined {
  if (JSON.stringify(values).includes(SKIP_VARIABLE)) return `some pods set ${SKIP_VARIABLE}`
  if (OF_DATABASE_CLIENTS.includes(name)) return "the liveness probes may need it to reach Airflow's database"
  // Airflow expands `$NAME` in its options before it reads Vault.
  const expanding = textsIn(values, []).find(({ text }) =>
    [...text.matchAll(/\$\{?(\w+)/g)].some(([, word]) => word === name),
  )
  if (expanding !== undefined) return `the chart value ${expanding.path} names it`
  const rest = textsIn(
    DEFINITIONS.reduce(
      (all, keys) => (valueAt(all, keys) === undefined ? all : withValue(all, keys, undefined)),
      values,
    ),
    [],
  )
  const naming = rest.find(({ text }) => hasWord(text, name))
  if (naming !== undefined) return `the chart value ${naming.path} names it`
  const bare = (text: string): string => text.replaceAll(/\s+/g, '')
  for (const holder of parts.flatMap((part) => part.holder ?? [])) {
    const user = rest.find(
      ({ text }) =>
        bare(text)
          .replaceAll(/["']/g, '')
          .includes(`:${bare(holder)}`) || bare(text) === bare(holder),
    )
    if (user !== undefined) return `the chart value ${user.path} names ${holder}, which holds it`
  }
  const starter = code.find(
    ({ path, text }) => /dockerfile|entrypoint/i.test(path) && hasWord(withoutComments(path, text), name),
  )
  return starter ? `${starter.path} names it, and runs before Airflow` : keyUser(parts, podFilesIn(code))
}

function textsIn(value: Json, keys: readonly string[]): CodeFile[] {
  if (typeof value === 'string') return [{ path: keys.join('.'), text: value }]
  if (Array.isArray(value)) return (value as readonly Json[]).flatMap((item) => textsIn(item, keys))
  return isMapping(value) ? Object.entries(value).flatMap(([key, one]) => textsIn(one, [...keys, key])) : []
}
