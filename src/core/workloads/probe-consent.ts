/** The consent to run the probe at a location. It names all that the location decides, so any change asks again. */
import { shellQuote } from '../../base/text/shell-quote.ts'
import type { AirflowLocation } from '../../hub/index.ts'
import type { ConsentRequest } from '../runtime/consent.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { interpreterOf } from './location.ts'

export function probeRequest(open: OpenHub, location: AirflowLocation): ConsentRequest {
  return { folder: open.hub.folder, kind: 'probe', target: describe(open, location), sends: [] }
}

function describe(open: OpenHub, { python, home, compose, kubernetes, command }: AirflowLocation): string {
  if (command !== undefined) return `the command \`${command.map(shellQuote).join(' ')}\``
  if (python !== undefined)
    return `Airflow with ${shellQuote(interpreterOf(open, python) ?? python)}${details({ home })}`
  return compose === undefined
    ? `kubectl in the Airflow pods of ${open.environment}${details({ ...kubernetes })}`
    : `docker exec in the Airflow containers of ${open.environment}${details({ ...compose })}`
}

function details(keys: Readonly<Record<string, string | readonly string[] | undefined>>): string {
  const given = Object.entries(keys).flatMap(([key, value]) =>
    value === undefined ? [] : `${key} ${[value].flat().map(shellQuote).join(' ')}`,
  )
  return given.length === 0 ? '' : ` (${given.sort().join('; ')})`
}
