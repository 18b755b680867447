/**
 * Rule for connections with a `uri`: Airflow can read the URI, no secret stands in it in clear, and the connection has
 * no other field, because Airflow would not combine the two. The URIs that references lead to are checked in
 * `references.ts`.
 */
import { findSecrets } from '../../airflow/detect/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { clearSecret } from '../clear-secret.ts'
import { NO_URI, readUri, URI_FIELD, URI_HINT } from '../connection-uri.ts'
import type { RuleContext } from './rule.ts'

/** The fields that are allowed. A description is one of them, because a URI has no place for it. */
const BESIDE: readonly string[] = [URI_FIELD, 'description']

export function checkUris({ draft, findings }: RuleContext): void {
  for (const { entry, path, fields } of draft.entries) {
    const uri = entry.kind === 'connection' ? fields.find(({ name }) => name === URI_FIELD) : undefined
    if (uri === undefined) continue
    const beside = fields.find(({ name }) => !BESIDE.includes(name))
    if (beside !== undefined) {
      const text = 'a uri allows no other field except a description'
      const hint = 'put it into the URI, or write all parts as fields'
      findings.error({ path: beside.path, on: 'key' }, { code: 'hub-uri', text, hint })
    }
    if (typeof uri.literal !== 'string') continue
    const spot = { path: [...path, URI_FIELD], on: 'value' } as const
    const reading = readUri(entry.id, sensitive(uri.literal))
    if (reading.kind === 'unreadable') {
      findings.error(spot, { code: 'hub-uri', text: `this ${NO_URI}`, hint: reading.hint ?? URI_HINT })
    } else if ([...reading.fields].some(isSecret)) {
      findings.error(spot, clearSecret(spot.path))
    }
  }
}

function isSecret([name, value]: readonly [string, Sensitive<Json>]): boolean {
  return name === 'password' || value.map((clear) => findSecrets(name, clear).length > 0).reveal()
}
