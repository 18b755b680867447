/**
 * Records how the compose files built a variable that moved, so that a clone can build its own value. Pure.
 *
 *   # plenum: AIRFLOW_CONN_PG was "postgres://etl:${PG_PASSWORD}@db"
 *
 * The rest of plenum.yaml has each variable's entry and field. For a key file, the text is its path in the project.
 */
import { parseRecord } from '../../../base/json/record.ts'
import { lineEndOf } from '../../../base/text/edit.ts'

/** By variable name. */
export type MoveRecord = ReadonlyMap<string, string>

/** The record has the value of this flag too, so that later commands agree on which services run Airflow. */
export const SERVICES_FLAG = '--airflow-service'

const LINE = /^# plenum: (\S+) was (".*")[ \t\r]*$/gm
const HEADING = '# `plenum up` uses these lines to fill a clone from its own variables.'

export function readMoveRecord(hubText: string): MoveRecord {
  return new Map(
    [...hubText.matchAll(LINE)].flatMap(([, name = '', quoted]) => {
      const text = parseRecord(`{"text":${quoted}}`)?.['text']
      return typeof text === 'string' ? [[name, text] as const] : []
    }),
  )
}

/** Returns the services that the user named as Airflow's, in this run (`given`) or an earlier one. */
export function namedServices(given: readonly string[] | undefined, hubText: string): string[] | undefined {
  return given?.length ? [...new Set(given)] : readMoveRecord(hubText).get(SERVICES_FLAG)?.split(',')
}

/** Keeps the variables' lines, which are true for every clone. JSON has no comments, and is returned unchanged. */
export function withMoveRecord(original: string, record: MoveRecord): string {
  const services = record.get(SERVICES_FLAG)
  const hubText = original.replaceAll(LINE, (line, name: string) =>
    name === SERVICES_FLAG && services ? line.replace(/".*"/, () => JSON.stringify(services)) : line,
  )
  const known = readMoveRecord(hubText)
  const lines = [...record].flatMap(([name, text]) =>
    known.has(name) || /\s/.test(name) ? [] : `# plenum: ${name} was ${JSON.stringify(text)}`,
  )
  if (lines.length === 0) return hubText
  return hubText.replace(/^version:/m, (key) =>
    [...(known.size === 0 ? [HEADING] : []), ...lines, key].join(lineEndOf(hubText)),
  )
}
