/**
 * Checks connections that have a `uri`. Airflow must be able to parse the URI, and the URI must not contain a plaintext
 * secret. Fields such as `host` are rejected, because Airflow would not combine them with the URI. If the URI comes
 * from a reference, `references.ts` checks it.
 */
import { findSecrets } from '../../airflow/detect/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { plaintextSecretError } from '../plaintext-secret.ts'
import { INVALID_URI, readUri, URI_FIELD, URI_HINT } from '../connection-uri.ts'
import type { RuleContext } from './rule.ts'

/**
 * The fields that a URI connection may have. A URI has no place for a description, so `description` is allowed as a
 * separate field.
 */
const FIELDS_ALLOWED_WITH_URI: readonly string[] = [URI_FIELD, 'description']

export function checkUris({ draft, findings }: RuleContext): void {
  for (const { entry, path, fields } of draft.entries) {
    const uri = entry.kind === 'connection' ? fields.find(({ name }) => name === URI_FIELD) : undefined
    if (uri === undefined) continue
    const beside = fields.find(({ name }) => !FIELDS_ALLOWED_WITH_URI.includes(name))
    if (beside !== undefined) {
      const text = 'uri can only be combined with description, not with other connection fields'
      const hint = 'move this field into the URI, or replace the URI with separate fields'
      findings.error({ path: beside.path, on: 'key' }, { code: 'hub-uri', text, hint })
    }
    if (typeof uri.literal !== 'string') continue
    const spot = { path: [...path, URI_FIELD], on: 'value' } as const
    const reading = readUri(entry.id, sensitive(uri.literal))
    if (reading.kind === 'unreadable') {
      findings.error(spot, { code: 'hub-uri', text: `this value ${INVALID_URI}`, hint: reading.hint ?? URI_HINT })
    } else if ([...reading.fields].some(isSecret)) {
      findings.error(spot, plaintextSecretError(spot.path))
    }
  }
}

function isSecret([name, value]: readonly [string, Sensitive<Json>]): boolean {
  return name === 'password' || value.map((clear) => findSecrets(name, clear).length > 0).reveal()
}
